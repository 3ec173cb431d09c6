//! The interface of a role whose shards the cluster places on nodes.

use async_trait::async_trait;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::Epoch;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AcquireError {
    /// Another process owns one of the shards under a higher epoch. A newer placement will follow,
    /// unless that epoch belongs to another presence group.
    #[error("another process owns shard {} under the higher epoch {}", shard.get(), epoch.get())]
    OutdatedEpoch {
        /// The first such shard.
        shard: ShardId,
        /// The epoch under which the other process owns it.
        epoch: Epoch,
    },
    /// A required service is unavailable. Try again.
    #[error("{0}")]
    Unavailable(String),
}

/// A role that owns shards as long as the placement says so. Its methods are never called
/// concurrently.
#[async_trait]
pub trait ShardHost: Send + Sync + 'static {
    /// Acquires shards, each under its epoch. Returns when they are served. After an error none of
    /// them is owned.
    async fn acquire_shards(&self, shards: &[(ShardId, Epoch)]) -> Result<(), AcquireError>;

    /// Finishes current work and releases shards. Returns when nothing more will be written for
    /// them. Ignores shards that are not owned. Must take at most some seconds.
    async fn release_shards(&self, shards: &[ShardId]);
}
