//! The relay's frames: a type, a side of a pair, a number and text. Numbers are little-endian.

use frontdesk_loadtest::message_payload::ChatSide;

const JOIN_TYPE: u8 = 0;
const MESSAGE_TYPE: u8 = 1;
const ACKNOWLEDGED_TYPE: u8 = 2;

/// One side of a pair.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PairSideId {
    pub pair: u32,
    pub side: ChatSide,
}

impl PairSideId {
    pub fn opposite_side(self) -> Self {
        Self { side: self.side.opposite_side(), ..self }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RelayFrame<'a> {
    /// Registers the connection for one side of a pair. The relay answers with the same frame.
    Join(PairSideId),
    /// A message; the relay forwards it unchanged to the opposite side.
    Message {
        sender: PairSideId,
        /// The sender's number for the message.
        message_number: u32,
        text: &'a [u8],
    },
    /// The relay has forwarded a message.
    Acknowledged {
        pair: u32,
        /// The number that the sender gave the message.
        message_number: u32,
    },
}

impl<'a> RelayFrame<'a> {
    pub fn encode_frame(&self) -> Vec<u8> {
        let (frame_type, side, pair, number, text) = match *self {
            Self::Join(sender) => (JOIN_TYPE, sender.side, sender.pair, 0, &[][..]),
            Self::Message { sender: from, message_number: number, text } => {
                (MESSAGE_TYPE, from.side, from.pair, number, text)
            }
            // The side is not part of this frame.
            Self::Acknowledged { pair, message_number: number } => {
                (ACKNOWLEDGED_TYPE, ChatSide::Visitor, pair, number, &[][..])
            }
        };

        let mut bytes = Vec::with_capacity(10 + text.len());
        bytes.push(frame_type);
        bytes.push(u8::from(side == ChatSide::Agent));
        bytes.extend_from_slice(&pair.to_le_bytes());
        bytes.extend_from_slice(&number.to_le_bytes());
        bytes.extend_from_slice(text);
        bytes
    }

    /// `None` when the bytes are not a frame.
    pub fn parse_frame(bytes: &'a [u8]) -> Option<Self> {
        let (&[frame_type, side], rest) = bytes.split_first_chunk()?;
        let (pair, rest) = rest.split_first_chunk()?;
        let (number, text) = rest.split_first_chunk()?;
        let pair = u32::from_le_bytes(*pair);
        let number = u32::from_le_bytes(*number);
        let side = match side {
            0 => ChatSide::Visitor,
            1 => ChatSide::Agent,
            _ => return None,
        };
        let sender = PairSideId { pair, side };
        match frame_type {
            JOIN_TYPE => Some(Self::Join(sender)),
            MESSAGE_TYPE => Some(Self::Message { sender, message_number: number, text }),
            ACKNOWLEDGED_TYPE => Some(Self::Acknowledged { pair, message_number: number }),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_survive_encoding() {
        let pair_side = PairSideId { pair: 70_000, side: ChatSide::Agent };
        for frame in [
            RelayFrame::Join(pair_side),
            RelayFrame::Message {
                sender: pair_side.opposite_side(),
                message_number: 3,
                text: b"hello",
            },
            RelayFrame::Acknowledged { pair: 1, message_number: u32::MAX },
        ] {
            assert_eq!(RelayFrame::parse_frame(&frame.encode_frame()), Some(frame));
        }
    }

    #[test]
    fn invalid_frames_are_rejected() {
        let whole =
            RelayFrame::Join(PairSideId { pair: 1, side: ChatSide::Visitor }).encode_frame();
        for wrong in
            [&[][..], &whole[..9], &[9, 0, 0, 0, 0, 0, 0, 0, 0, 0], &[0, 2, 0, 0, 0, 0, 0, 0, 0, 0]]
        {
            assert_eq!(RelayFrame::parse_frame(wrong), None, "{wrong:?}");
        }
    }
}
