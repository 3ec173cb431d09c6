//! The text of an audited message: its run, conversation, sender, number and planned time in about
//! two dozen characters, padded to the requested length. A checksum detects damage anywhere in the
//! text.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use frontdesk_proto::v1::{Event, ParticipantKind};
use prost::encoding::{decode_varint, encode_varint};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The longest header, including the space after it.
pub const MAX_HEADER_BYTES: usize = 39;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, strum::Display, strum::IntoStaticStr)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum ChatSide {
    Visitor,
    Agent,
}

impl ChatSide {
    pub fn opposite_side(self) -> Self {
        match self {
            Self::Visitor => Self::Agent,
            Self::Agent => Self::Visitor,
        }
    }

    /// The name in results.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

/// The sender of numbered messages: one side of a conversation while the same person has it. The
/// visitor's assignment number is 0; that of the n-th assigned agent is n.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "u32", try_from = "u32")]
pub struct MessageSender {
    pub side: ChatSide,
    pub assignment_number: u16,
}

/// Twice the assignment number, plus one for an agent. A number can be a key in JSON.
impl From<MessageSender> for u32 {
    fn from(sender: MessageSender) -> Self {
        Self::from(sender.assignment_number) << 1 | Self::from(sender.side == ChatSide::Agent)
    }
}

impl TryFrom<u32> for MessageSender {
    type Error = std::num::TryFromIntError;

    fn try_from(code: u32) -> Result<Self, Self::Error> {
        let side = if code & 1 == 1 { ChatSide::Agent } else { ChatSide::Visitor };
        Ok(Self { side, assignment_number: u16::try_from(code >> 1)? })
    }
}

impl MessageSender {
    /// The only sender on the visitor's side.
    pub const VISITOR: Self = Self { side: ChatSide::Visitor, assignment_number: 0 };

    /// `assignment_number` counts the assigned agents from 1.
    pub fn nth_assigned_agent(assignment_number: u16) -> Self {
        Self { side: ChatSide::Agent, assignment_number }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MessagePayload {
    pub run_id: u32,
    /// The conversation's number within the run.
    pub conversation_number: u32,
    pub sender: MessageSender,
    /// Counts this sender's messages in this conversation from 1.
    pub message_number: u32,
    /// Planned sending time since the start of the run, in whole microseconds.
    pub planned_at: Duration,
}

impl MessagePayload {
    /// Such a message also waits for the visitor's sign-in, and for an agent.
    pub fn starts_conversation(&self) -> bool {
        self.sender == MessageSender::VISITOR && self.message_number == 1
    }

    /// Returns exactly `length` bytes, or the header alone when it is longer.
    pub fn encode_text(&self, length: usize) -> String {
        let mut header = Vec::with_capacity(32);
        header.extend_from_slice(&[0; 2]);
        header.extend_from_slice(&self.run_id.to_be_bytes());
        encode_varint(self.conversation_number.into(), &mut header);
        encode_varint(u32::from(self.sender).into(), &mut header);
        encode_varint(self.message_number.into(), &mut header);
        encode_varint(u64::try_from(self.planned_at.as_micros()).unwrap_or(u64::MAX), &mut header);
        let header_checksum = hash_to_16_bits(&header[2..]);
        header[..2].copy_from_slice(&header_checksum.to_be_bytes());

        let mut text = String::with_capacity(length.max(MAX_HEADER_BYTES));
        URL_SAFE_NO_PAD.encode_string(&header, &mut text);
        text.push(' ');
        while text.len() < length {
            text.push(padding_char(text.len()));
        }
        text
    }

    /// `None` when the text is damaged or not an audited message.
    pub fn decode_text(text: &str) -> Option<Self> {
        let (encoded_header, padding) = text.split_once(' ')?;
        let start = encoded_header.len() + 1;
        let padding_is_valid =
            padding.bytes().enumerate().all(|(n, b)| char::from(b) == padding_char(start + n));
        let header = URL_SAFE_NO_PAD
            .decode(encoded_header)
            .ok()
            .filter(|h| padding_is_valid && h.len() > 6)?;
        let (header_checksum, body) = header.split_at(2);
        if header_checksum != hash_to_16_bits(body).to_be_bytes() {
            return None;
        }

        let (run, mut numbers) = body.split_at(4);
        let mut next_number = || decode_varint(&mut numbers).ok();
        let conversation = next_number()?;
        let sender = next_number()?;
        let number = next_number()?;
        let micros = next_number()?;
        if !numbers.is_empty() {
            return None;
        }

        Some(Self {
            run_id: u32::from_be_bytes(run.try_into().ok()?),
            conversation_number: conversation.try_into().ok()?,
            sender: u32::try_from(sender).ok()?.try_into().ok()?,
            message_number: number.try_into().ok()?,
            planned_at: Duration::from_micros(micros),
        })
    }

    /// Decodes the beginning of a message, as an offer shows it.
    pub fn decode_preview(preview: &str) -> Option<Self> {
        let header = preview.split(' ').next()?;
        Self::decode_text(&format!("{header} "))
    }
}

/// The assistant's messages have no payload, and the audit skips them. No simulated user is a bot.
pub(crate) fn is_by_bot(event: &Event) -> bool {
    event.by.as_ref().is_some_and(|author| author.kind() == ParticipantKind::Bot)
}

fn padding_char(position: usize) -> char {
    char::from(b'a' + (position % 26) as u8)
}

/// FNV-1a, folded to 16 bits.
fn hash_to_16_bits(bytes: &[u8]) -> u16 {
    let hash = bytes
        .iter()
        .fold(0x811c_9dc5_u32, |hash, byte| (hash ^ u32::from(*byte)).wrapping_mul(0x0100_0193));
    (hash >> 16) as u16 ^ hash as u16
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    prop_compose! {
        fn any_payload()(run: u32, conversation: u32, agent: bool, assignment_number: u16,
            number: u32, micros in 0..1u64 << 42) -> MessagePayload
        {
            let chat_side = if agent { ChatSide::Agent } else { ChatSide::Visitor };
            let sender = MessageSender { side: chat_side, assignment_number };
            MessagePayload { run_id: run, conversation_number: conversation, sender, message_number: number, planned_at: Duration::from_micros(micros) }
        }
    }

    proptest! {
        #[test]
        fn payloads_survive_at_any_length(payload in any_payload(), bytes in 0usize..300) {
            let text = payload.encode_text(bytes);
            prop_assert_eq!(MessagePayload::decode_text(&text), Some(payload));
            prop_assert!(text.len() <= bytes.max(MAX_HEADER_BYTES));
            prop_assert!(text.len() >= bytes);
        }

        #[test]
        fn damaged_text_is_not_decoded(payload in any_payload(), at in 0usize..128, with in 0x21u8..0x7f) {
            let mut bytes = payload.encode_text(128).into_bytes();
            prop_assume!(bytes[at] != with);
            bytes[at] = with;
            prop_assert_eq!(MessagePayload::decode_text(std::str::from_utf8(&bytes).unwrap()), None);
        }
    }

    #[test]
    fn usual_header_is_short_and_other_text_is_rejected() {
        let planned_at = Duration::from_secs(60);
        let sender = MessageSender::nth_assigned_agent(1);
        let payload = MessagePayload {
            run_id: u32::MAX,
            conversation_number: 300,
            sender,
            message_number: 5,
            planned_at,
        };
        assert!(payload.encode_text(0).len() <= 25, "{}", payload.encode_text(0));

        let preview = payload.encode_text(300);
        assert_eq!(MessagePayload::decode_preview(&preview[..200]), Some(payload));
        assert_eq!(MessagePayload::decode_preview(payload.encode_text(0).trim()), Some(payload));
        for other in ["", "hello", "hello world", "AAAA ", "\u{1f600} x"] {
            assert_eq!(MessagePayload::decode_text(other), None, "{other}");
        }
    }
}
