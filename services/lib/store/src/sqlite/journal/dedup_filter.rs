//! A filter for the keys of messages, which avoids most lookups in the file. It may treat a new key
//! as a known one, but never a known key as new.

use frontdesk_core::ids::ConversationId;
use std::collections::hash_map::Entry;
use std::collections::{HashMap, HashSet};
use std::hash::{BuildHasherDefault, Hasher};

/// Keys in each of the two generations. With about 9 bytes for a key and 130 for a conversation,
/// both take up to 72 MiB. A conversation with more keys stays as long as it is written to.
const MAX_GENERATION_KEYS: usize = 4 * 1024 * 1024;
/// How much a conversation counts besides its keys.
const CONVERSATION_OVERHEAD_KEYS: usize = 64;

/// Fingerprints of all keys of one conversation.
pub(super) type KeyFingerprints = HashSet<u32, BuildHasherDefault<IdentityHasher>>;

/// Conversations with recent appends. Those in use are kept in `young_generation`. Those that
/// were not used for a whole generation are forgotten.
#[derive(Debug, Default)]
pub(super) struct DedupKeyFilter {
    young_generation: HashMap<ConversationId, KeyFingerprints>,
    old_generation: HashMap<ConversationId, KeyFingerprints>,
    young_key_count: usize,
}

impl DedupKeyFilter {
    /// The fingerprints of a conversation. If they are not remembered, `load_fingerprints` reads
    /// them. They stay at least until `rotate_full_generation`, and more can be added.
    pub(super) fn get_or_load_fingerprints<E>(
        &mut self,
        conversation: ConversationId,
        load_fingerprints: impl FnOnce() -> Result<KeyFingerprints, E>,
    ) -> Result<ConversationFingerprints<'_>, E> {
        let fingerprints = match self.young_generation.entry(conversation) {
            Entry::Occupied(young) => young.into_mut(),
            Entry::Vacant(vacant) => {
                let fingerprints =
                    self.old_generation.remove(&conversation).map_or_else(load_fingerprints, Ok)?;
                self.young_key_count += fingerprints.len() + CONVERSATION_OVERHEAD_KEYS;
                vacant.insert(fingerprints)
            }
        };
        Ok(ConversationFingerprints { fingerprints, young_key_count: &mut self.young_key_count })
    }

    /// If there are too many keys, forgets those that were not used for long. Must not be called
    /// within a group, whose new keys are nowhere else yet.
    pub(super) fn rotate_full_generation(&mut self) {
        if self.young_key_count > MAX_GENERATION_KEYS {
            self.old_generation = std::mem::take(&mut self.young_generation);
            self.young_key_count = 0;
        }
    }
}

/// The fingerprints of one conversation.
pub(super) struct ConversationFingerprints<'k> {
    fingerprints: &'k mut KeyFingerprints,
    young_key_count: &'k mut usize,
}

impl ConversationFingerprints<'_> {
    /// Whether a key with this fingerprint may be stored in the conversation.
    pub(super) fn may_contain_key(&self, fingerprint: u32) -> bool {
        self.fingerprints.contains(&fingerprint)
    }

    /// Called when a key with this fingerprint is appended.
    pub(super) fn add_fingerprint(&mut self, fingerprint: u32) {
        *self.young_key_count += usize::from(self.fingerprints.insert(fingerprint));
    }
}

/// A hasher that returns its input, because fingerprints are already hashes.
#[derive(Debug, Default)]
pub(super) struct IdentityHasher(u64);

impl Hasher for IdentityHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.0 = self.0 << 8 | u64::from(*byte));
    }

    fn write_u32(&mut self, fingerprint: u32) {
        // The hash table uses the low bits for places and the high bits for tags.
        self.0 = u64::from(fingerprint) << 32 | u64::from(fingerprint);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::convert::Infallible;
    use uuid::Uuid;

    fn id(n: usize) -> ConversationId {
        ConversationId::from_uuid(Uuid::from_u128(n as u128 + 1))
    }

    fn loaded_fingerprints(fingerprints: &[u32]) -> Result<KeyFingerprints, Infallible> {
        Ok(fingerprints.iter().copied().collect())
    }

    #[test]
    fn conversation_keys_are_loaded_once() {
        let mut filter = DedupKeyFilter::default();
        let mut first =
            filter.get_or_load_fingerprints(id(1), || loaded_fingerprints(&[1, 2])).unwrap();
        assert!(first.may_contain_key(1) && !first.may_contain_key(3));
        first.add_fingerprint(3);
        let again = filter
            .get_or_load_fingerprints(id(1), || -> Result<_, Infallible> { panic!("remembered") })
            .unwrap();
        assert!(again.may_contain_key(3));
    }

    #[test]
    fn unused_conversations_are_forgotten() {
        let mut filter = DedupKeyFilter::default();
        let mut loads = 0;
        for n in 0..4 * MAX_GENERATION_KEYS / CONVERSATION_OVERHEAD_KEYS {
            for conversation in [id(0), id(n)] {
                filter
                    .get_or_load_fingerprints(conversation, || {
                        loads += usize::from(conversation == id(0));
                        loaded_fingerprints(&[7])
                    })
                    .unwrap();
            }
            filter.rotate_full_generation();
        }
        assert_eq!(loads, 1);
        assert!(filter.young_key_count <= MAX_GENERATION_KEYS);

        let max_conversations = MAX_GENERATION_KEYS / CONVERSATION_OVERHEAD_KEYS + 1;
        assert!(
            filter.young_generation.len() <= max_conversations
                && filter.old_generation.len() <= max_conversations
        );

        let mut reloads = 0;
        let count = || {
            reloads += 1;
            loaded_fingerprints(&[])
        };
        filter.get_or_load_fingerprints(id(1), count).unwrap();
        assert_eq!(reloads, 1);
    }
}
