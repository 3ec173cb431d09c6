//! The latest message ids of a conversation, so that most retries are answered from memory. The
//! journal's unique index finds older ones.
//!
//! They are packed into one buffer, because every conversation in memory has them.

use frontdesk_core::ids::{ClientMsgId, Seq};
use frontdesk_core::protocol_limits::MAX_RECENT_MESSAGE_IDS;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use uuid::Uuid;
use uuid::fmt::Hyphenated;

/// The form in snapshots.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct RecentMessage {
    sender: Uuid,
    id: ClientMsgId,
    seq: Seq,
    at: Timestamp,
}

/// At most `MAX_RECENT_MESSAGE_IDS` entries, oldest first. Each consists of the length of its key,
/// the key, the seq and the time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<RecentMessage>", into = "Vec<RecentMessage>")]
pub(crate) struct RecentMessageIds(Vec<u8>);

/// Bytes of the seq and the time after a key.
const SEQ_AND_TIME_BYTES: usize = 4 + 8;

/// Formats of an id: its text, or the 16 bytes of a UUID.
const TEXT_FORMAT: u8 = 0;

const UUID_FORMAT: u8 = 1;

/// A sender and an id in packed form.
struct PackedMessageKey {
    bytes: [u8; 16 + 1 + ClientMsgId::MAX_BYTES],
    len: usize,
}

impl PackedMessageKey {
    fn new(sender: Uuid, id: &ClientMsgId) -> Self {
        let mut key = Self { bytes: [0; 16 + 1 + ClientMsgId::MAX_BYTES], len: 0 };
        key.append_to_key(sender.as_bytes());
        match parse_canonical_uuid(id.as_str()) {
            Some(uuid) => {
                key.append_to_key(&[UUID_FORMAT]);
                key.append_to_key(uuid.as_bytes());
            }
            None => {
                key.append_to_key(&[TEXT_FORMAT]);
                key.append_to_key(id.as_str().as_bytes());
            }
        }
        key
    }

    fn append_to_key(&mut self, bytes: &[u8]) {
        self.bytes[self.len..self.len + bytes.len()].copy_from_slice(bytes);
        self.len += bytes.len();
    }

    fn key_bytes(&self) -> &[u8] {
        &self.bytes[..self.len]
    }
}

/// `None` unless the text is the usual form of a UUID.
fn parse_canonical_uuid(text: &str) -> Option<Uuid> {
    if text.len() != Hyphenated::LENGTH {
        return None;
    }
    let uuid = Uuid::try_parse(text).ok()?;
    let mut canonical = [0; Hyphenated::LENGTH];
    (uuid.as_hyphenated().encode_lower(&mut canonical) == text).then_some(uuid)
}

impl RecentMessageIds {
    pub(crate) fn find_seq_and_time(
        &self,
        sender: Uuid,
        id: &ClientMsgId,
    ) -> Option<(Seq, Timestamp)> {
        let key = PackedMessageKey::new(sender, id);
        self.iter()
            .find(|(known_key, ..)| *known_key == key.key_bytes())
            .map(|(_, seq, at)| (seq, at))
    }

    /// Only for a derived id, because two clients may choose the same one.
    pub(crate) fn find_of_any_sender(&self, id: &ClientMsgId) -> Option<(Seq, Timestamp)> {
        let entries = Vec::<RecentMessage>::from(self.clone());
        let found = entries.iter().find(|entry| entry.id == *id)?;
        Some((found.seq, found.at))
    }

    pub(crate) fn remember_message_id(
        &mut self,
        sender: Uuid,
        id: &ClientMsgId,
        seq: Seq,
        at: Timestamp,
    ) {
        if self.iter().count() >= MAX_RECENT_MESSAGE_IDS {
            self.0.drain(self.bytes_of_entry_to_forget());
        }
        let key = PackedMessageKey::new(sender, id);
        self.0.reserve_exact(1 + key.len + SEQ_AND_TIME_BYTES);
        self.0.push(key.len as u8);
        self.0.extend_from_slice(key.key_bytes());
        self.0.extend_from_slice(&seq.get().to_le_bytes());
        self.0.extend_from_slice(&at.as_millis().to_le_bytes());
    }

    /// The oldest entry stays while it is its sender's latest, because the next message names it.
    fn bytes_of_entry_to_forget(&self) -> std::ops::Range<usize> {
        let mut keys = self.iter().map(|(key, ..)| key);
        let (Some(first), Some(second)) = (keys.next(), keys.next()) else { return 0..0 };
        let size = |key: &[u8]| 1 + key.len() + SEQ_AND_TIME_BYTES;
        if keys.chain([second]).any(|key| key.starts_with(&first[..size_of::<Uuid>()])) {
            0..size(first)
        } else {
            size(first)..size(first) + size(second)
        }
    }

    pub(crate) fn replace_sender(&mut self, previous_sender: Uuid, sender: Uuid) {
        let mut entries = Vec::<RecentMessage>::from(std::mem::take(self));
        for entry in entries.iter_mut().filter(|entry| entry.sender == previous_sender) {
            entry.sender = sender;
        }
        *self = entries.into();
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&[u8], Seq, Timestamp)> {
        let mut rest = &self.0[..];
        std::iter::from_fn(move || {
            let (&len, after) = rest.split_first()?;
            let (key, after) = after.split_at_checked(usize::from(len))?;
            let (seq, after) = after.split_first_chunk()?;
            let (at, after) = after.split_first_chunk()?;
            rest = after;
            let at = Timestamp::from_millis(u64::from_le_bytes(*at));
            Some((key, Seq::new(u32::from_le_bytes(*seq)), at))
        })
    }
}

impl From<Vec<RecentMessage>> for RecentMessageIds {
    fn from(entries: Vec<RecentMessage>) -> Self {
        let mut recent = Self::default();
        for RecentMessage { sender, id, seq, at } in entries {
            recent.remember_message_id(sender, &id, seq, at);
        }
        recent
    }
}

impl From<RecentMessageIds> for Vec<RecentMessage> {
    fn from(recent: RecentMessageIds) -> Self {
        let unpacked = recent.iter().map(|(key, seq, at)| {
            let (sender, id) = key.split_first_chunk().expect("a key begins with its sender");
            let id = match id.split_first() {
                Some((&UUID_FORMAT, uuid)) => {
                    Uuid::from_slice(uuid).unwrap_or_default().to_string()
                }
                Some((_, text)) => String::from_utf8_lossy(text).into_owned(),
                None => String::new(),
            };
            let id = id.parse().expect("only valid ids are packed");
            RecentMessage { sender: Uuid::from_bytes(*sender), id, seq, at }
        });
        unpacked.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const UUID_MESSAGE_ID: &str = "0193a5b2-7c1e-7def-8000-00000000002a";

    fn message_id(text: &str) -> ClientMsgId {
        text.parse().unwrap()
    }

    fn sender_id(n: u128) -> Uuid {
        Uuid::from_u128(n)
    }

    fn seq_and_time(n: u32) -> (Seq, Timestamp) {
        (Seq::new(n), Timestamp::from_millis(1_763_877_600_000 + u64::from(n)))
    }

    #[test]
    fn ids_of_any_form_are_distinguished() {
        let texts = [
            UUID_MESSAGE_ID,
            &UUID_MESSAGE_ID.to_uppercase(),
            &UUID_MESSAGE_ID.replace('-', ""),
            "m1",
            "m1 ",
        ];

        let mut recent = RecentMessageIds::default();
        for (n, text) in (0..).zip(texts) {
            assert_eq!(recent.find_seq_and_time(sender_id(1), &message_id(text)), None, "{text}");
            let (seq, at) = seq_and_time(n);
            recent.remember_message_id(sender_id(1), &message_id(text), seq, at);
        }
        for (n, text) in (0..).zip(texts) {
            assert_eq!(
                recent.find_seq_and_time(sender_id(1), &message_id(text)),
                Some(seq_and_time(n)),
                "{text}"
            );
            assert_eq!(recent.find_seq_and_time(sender_id(2), &message_id(text)), None);
        }
        assert_eq!(recent.find_seq_and_time(sender_id(1), &message_id("m")), None);
    }

    #[test]
    fn oldest_ids_are_forgotten_and_buffer_stays_bounded() {
        let mut recent = RecentMessageIds::default();
        let mut capacity = 0;
        for n in 0..100 {
            let (seq, at) = seq_and_time(n);
            recent.remember_message_id(sender_id(1), &message_id(&format!("{n:064}")), seq, at);
            if n == MAX_RECENT_MESSAGE_IDS as u32 {
                capacity = recent.0.capacity();
            }
        }

        let remembered = (0..100).filter(|n| {
            recent.find_seq_and_time(sender_id(1), &message_id(&format!("{n:064}"))).is_some()
        });
        assert_eq!(
            remembered.collect::<Vec<_>>(),
            (100 - MAX_RECENT_MESSAGE_IDS as u32..100).collect::<Vec<_>>()
        );
        assert_eq!(recent.0.capacity(), capacity);
    }

    #[test]
    fn latest_id_of_a_quiet_sender_stays() {
        let mut recent = RecentMessageIds::default();
        let (seq, at) = seq_and_time(1);
        for sender in [1].into_iter().chain([2; 20]) {
            recent.remember_message_id(sender_id(sender), &message_id("m"), seq, at);
        }
        assert!(recent.find_seq_and_time(sender_id(1), &message_id("m")).is_some());
        assert_eq!(recent.iter().count(), MAX_RECENT_MESSAGE_IDS);
    }

    #[test]
    fn snapshots_keep_ids_as_text() {
        let mut recent = RecentMessageIds::default();
        for (n, text) in [(1, UUID_MESSAGE_ID), (2, "m-2")] {
            let (seq, at) = seq_and_time(n);
            recent.remember_message_id(sender_id(7), &message_id(text), seq, at);
        }
        let json = serde_json::to_string(&recent).unwrap();
        assert_eq!(
            json,
            "[{\"sender\":\"00000000-0000-0000-0000-000000000007\",\
            \"id\":\"0193a5b2-7c1e-7def-8000-00000000002a\",\"seq\":1,\"at\":1763877600001},\
            {\"sender\":\"00000000-0000-0000-0000-000000000007\",\
            \"id\":\"m-2\",\"seq\":2,\"at\":1763877600002}]"
        );
        assert_eq!(serde_json::from_str::<RecentMessageIds>(&json).unwrap(), recent);
    }
}
