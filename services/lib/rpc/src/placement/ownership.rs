//! The shards that a role with derived state owns. Such a role processes a shard's conversations as
//! soon as it owns the shard, but answers queries only when it knows all of them.

use frontdesk_core::cluster::shard::ShardId;
use parking_lot::RwLock;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Shared by the parts of a role. Only the role's `ShardHost` may change it.
#[derive(Debug, Clone)]
pub struct ShardOwnership(Arc<RwLock<OwnedShards>>);

#[derive(Debug, Default)]
struct OwnedShards {
    /// Shards whose conversations are processed.
    owned: BTreeSet<ShardId>,
    /// Shards for which queries are answered.
    ready: BTreeSet<ShardId>,
}

impl ShardOwnership {
    pub fn owning_no_shards() -> Self {
        Self(Arc::default())
    }

    /// For a single process that has all roles: it owns every shard permanently.
    pub fn owning_all_shards() -> Self {
        let all: BTreeSet<ShardId> = ShardId::all().collect();
        Self(Arc::new(RwLock::new(OwnedShards { owned: all.clone(), ready: all })))
    }

    /// Whether this process handles the conversations of a shard.
    pub fn owns_shard(&self, shard: ShardId) -> bool {
        self.0.read().owned.contains(&shard)
    }

    /// Whether this process answers queries about a shard.
    pub fn is_shard_ready(&self, shard: ShardId) -> bool {
        self.0.read().ready.contains(&shard)
    }

    /// Starts to process the conversations of shards.
    pub fn add_owned_shards(&self, shards: impl IntoIterator<Item = ShardId>) {
        self.0.write().owned.extend(shards);
    }

    /// Starts to answer queries. All conversations of these shards must be known.
    pub fn mark_shards_ready(&self, shards: impl IntoIterator<Item = ShardId>) {
        self.0.write().ready.extend(shards);
    }

    /// Removes shards that another node owns now.
    pub fn remove_shards(&self, shards: &[ShardId]) {
        let mut known = self.0.write();
        known.owned.retain(|shard| !shards.contains(shard));
        known.ready.retain(|shard| !shards.contains(shard));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shard_is_owned_before_it_is_ready() {
        let owned = ShardOwnership::owning_no_shards();
        let shard = ShardId::new(3).unwrap();
        owned.add_owned_shards([shard]);
        assert!(owned.owns_shard(shard) && !owned.is_shard_ready(shard));
        owned.mark_shards_ready([shard]);
        assert!(owned.clone().is_shard_ready(shard));
        owned.remove_shards(&[shard]);
        assert!(!owned.owns_shard(shard) && !owned.is_shard_ready(shard));
        assert!(ShardOwnership::owning_all_shards().is_shard_ready(shard));
    }
}
