//! Assigns conversations and sites to shards.
//!
//! The number of shards and the hash are fixed for the life of a cluster. Changing either would
//! send conversations to owners without their journal.

use crate::ids::{ConversationId, SiteId, VisitorId};
use serde::{Deserialize, Serialize};

/// The number of shards of a cluster. Fixed when the cluster is founded.
pub const SHARD_COUNT: u16 = 256;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
#[serde(transparent)]
pub struct ShardId(u16);

impl ShardId {
    /// `None` if there is no such shard.
    pub const fn new(n: u16) -> Option<Self> {
        if n < SHARD_COUNT { Some(Self(n)) } else { None }
    }

    /// Always below `SHARD_COUNT`.
    pub const fn get(self) -> u16 {
        self.0
    }

    pub fn all() -> impl Iterator<Item = Self> {
        (0..SHARD_COUNT).map(Self)
    }

    /// 64-bit FNV-1a of the 16 bytes of the id, modulo `SHARD_COUNT`.
    pub fn of_conversation(id: ConversationId) -> Self {
        Self::hash_to_shard(id.as_bytes())
    }

    /// The owner of this shard counts the visitor's open conversations.
    pub fn of_visitor(id: VisitorId) -> Self {
        Self::hash_to_shard(id.as_bytes())
    }

    /// For roles whose shards contain sites. Uses the same hash of the site's name.
    pub fn of_site(site: &SiteId) -> Self {
        Self::hash_to_shard(site.as_str().as_bytes())
    }

    fn hash_to_shard(bytes: &[u8]) -> Self {
        const OFFSET: u64 = 0xcbf2_9ce4_8422_2325;
        const PRIME: u64 = 0x0100_0000_01b3;
        let hash = bytes.iter().fold(OFFSET, |h, b| (h ^ u64::from(*b)).wrapping_mul(PRIME));
        Self((hash % u64::from(SHARD_COUNT)) as u16)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use uuid::Uuid;

    /// The mapping is part of the stored format, so these values must never change.
    #[test]
    fn shard_mapping_never_changes() {
        let shard =
            |n: u128| ShardId::of_conversation(ConversationId::from_uuid(Uuid::from_u128(n))).get();
        assert_eq!(
            [shard(1), shard(2), shard(0x0192_0000_0000_7000_8000_0000_0000_0001)],
            [178, 255, 13]
        );
    }

    #[test]
    fn conversations_spread_evenly_over_shards() {
        let mut count = [0u32; SHARD_COUNT as usize];
        for n in 0..25_600u128 {
            let id = ConversationId::from_uuid(Uuid::from_u128(0x0192_0000_0000_7000 << 64 | n));
            count[usize::from(ShardId::of_conversation(id).get())] += 1;
        }
        assert!(count.iter().all(|c| (50..200).contains(c)), "{count:?}");
    }
}
