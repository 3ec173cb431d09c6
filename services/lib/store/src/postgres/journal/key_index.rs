//! The keys of the messages of active conversations, in memory. This replaces an index in the
//! database, which would cost more than the rest of an append. This module does no I/O.
//!
//! An entry is valid for one head and one epoch. Only this process appends under that epoch, and the
//! database checks the head. A valid entry therefore has exactly the stored early keys.

use super::event_rows::KeyHash;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use hashlink::LinkedHashMap;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;

/// Keys up to this `seq` are called early and are checked in memory. Later keys are checked in the
/// table `late_keys`, so no search for keys reads more rows than this. Part of the stored format.
pub const LAST_EARLY_SEQ: Seq = Seq::new(2_048);
/// Keys of one append worker: about 40 MiB.
const MAX_KEYS: usize = 2 * 1024 * 1024;
/// How much a conversation counts besides its keys.
const CONVERSATION_OVERHEAD_KEYS: usize = 8;
/// The next commit forgets a conversation without appends for this time. Its next message then costs
/// one more query.
const MAX_IDLE_TIME: Duration = Duration::from_secs(300);

/// The point of a conversation at which an owner appends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct AppendPosition {
    pub(super) conversation: ConversationId,
    pub(super) epoch: Epoch,
    pub(super) head: Seq,
}

/// The reason why records must not be appended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum KeyConflict {
    /// The record with this `seq` has the same key.
    Duplicate(Seq),
    /// The keys up to the expected head could not be read.
    KeysUnknown,
}

#[derive(Default)]
pub(super) struct KeyIndex {
    /// In the order of their last use.
    conversations: LinkedHashMap<ConversationId, ConversationKeys>,
    key_count: usize,
}

struct ConversationKeys {
    position: AppendPosition,
    seqs: HashMap<KeyHash, Seq>,
    used_at: Instant,
}

impl KeyIndex {
    /// Whether the index has all early keys before `position`.
    pub(super) fn has_keys_before(&self, position: AppendPosition) -> bool {
        position.head == Seq::ZERO || self.valid_entry(position).is_some()
    }

    /// `keys` must be all early keys that are stored up to `position`.
    pub(super) fn insert_entry(&mut self, position: AppendPosition, keys: HashMap<KeyHash, Seq>) {
        self.remove_entry(position.conversation);
        self.key_count += keys.len() + CONVERSATION_OVERHEAD_KEYS;
        let entry = ConversationKeys { position, seqs: keys, used_at: Instant::now() };
        self.conversations.insert(position.conversation, entry);
    }

    /// Checks the keys of new records against the stored early keys and against each other.
    pub(super) fn find_conflict(
        &self,
        position: AppendPosition,
        new_keys: &[(KeyHash, Seq)],
    ) -> Option<KeyConflict> {
        let stored = self.valid_entry(position);
        new_keys.iter().enumerate().find_map(|(n, (hash, _))| {
            if stored.is_none() && position.head != Seq::ZERO {
                return Some(KeyConflict::KeysUnknown);
            }
            let earlier = || new_keys[..n].iter().find(|(other, _)| other == hash);
            let seq = stored.and_then(|entry| entry.seqs.get(hash).copied());
            seq.or_else(|| earlier().map(|(_, seq)| *seq)).map(KeyConflict::Duplicate)
        })
    }

    /// Called when the records after `position` up to `new_head` are committed.
    pub(super) fn add_committed_keys(
        &mut self,
        position: AppendPosition,
        new_head: Seq,
        new_keys: &[(KeyHash, Seq)],
    ) {
        if position.head == Seq::ZERO {
            self.insert_entry(position, HashMap::new());
        }
        let entry = self.conversations.to_back(&position.conversation);
        let Some(entry) = entry.filter(|entry| entry.position == position) else {
            return self.remove_entry(position.conversation);
        };
        for &(hash, seq) in new_keys.iter().filter(|(_, seq)| *seq <= LAST_EARLY_SEQ) {
            self.key_count += usize::from(entry.seqs.insert(hash, seq).is_none());
        }
        (entry.position.head, entry.used_at) = (new_head, Instant::now());
    }

    pub(super) fn forget_unused_conversations(&mut self) {
        while let Some((&conversation, oldest)) = self.conversations.front()
            && (self.key_count > MAX_KEYS || oldest.used_at.elapsed() > MAX_IDLE_TIME)
        {
            self.remove_entry(conversation);
        }
    }

    fn valid_entry(&self, position: AppendPosition) -> Option<&ConversationKeys> {
        self.conversations.get(&position.conversation).filter(|entry| entry.position == position)
    }

    /// Must be called when an append's outcome is unknown. Otherwise a failover could return the
    /// conversation to the entry's head with other keys.
    pub(super) fn remove_entry(&mut self, conversation: ConversationId) {
        if let Some(entry) = self.conversations.remove(&conversation) {
            self.key_count -= entry.seqs.len() + CONVERSATION_OVERHEAD_KEYS;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::DedupKey;
    use uuid::Uuid;

    fn position(epoch: u64, head: u32) -> AppendPosition {
        let conversation = ConversationId::from_uuid(Uuid::max());
        AppendPosition { conversation, epoch: Epoch::new(epoch), head: Seq::new(head) }
    }

    fn key(id: &str, seq: u32) -> (KeyHash, Seq) {
        let key = DedupKey { sender: Uuid::nil(), client_msg_id: id.into() };
        (KeyHash::of_key(&key), Seq::new(seq))
    }

    fn index_with_first_message() -> KeyIndex {
        let mut index = KeyIndex::default();
        index.add_committed_keys(position(1, 0), Seq::new(1), &[key("a", 1)]);
        index
    }

    #[test]
    fn stored_and_repeated_keys_are_duplicates() {
        let index = index_with_first_message();
        let conflict = |keys: &[_]| index.find_conflict(position(1, 1), keys);
        assert_eq!(conflict(&[key("b", 2)]), None);
        assert_eq!(conflict(&[key("a", 2)]), Some(KeyConflict::Duplicate(Seq::new(1))));
        assert_eq!(
            conflict(&[key("b", 2), key("b", 3)]),
            Some(KeyConflict::Duplicate(Seq::new(2)))
        );
    }

    #[test]
    fn entry_survives_rejected_appends_but_no_commit_at_another_position() {
        for other in [position(2, 1), position(1, 2)] {
            let mut index = index_with_first_message();
            assert_eq!(index.find_conflict(other, &[key("b", 9)]), Some(KeyConflict::KeysUnknown));
            assert!(!index.has_keys_before(other) && index.has_keys_before(position(1, 1)));
            index.add_committed_keys(other, Seq::new(9), &[]);
            assert!(!index.has_keys_before(position(1, 1)));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn idle_conversations_are_forgotten() {
        let mut index = index_with_first_message();
        index.forget_unused_conversations();
        assert!(index.has_keys_before(position(1, 1)));
        tokio::time::advance(MAX_IDLE_TIME * 2).await;
        index.forget_unused_conversations();
        assert_eq!((index.conversations.len(), index.key_count), (0, 0));
    }
}
