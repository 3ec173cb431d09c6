//! The epoch under which this node owns each shard. It is read for every command.

use frontdesk_core::cluster::shard::{SHARD_COUNT, ShardId};
use frontdesk_core::ids::Epoch;
use std::sync::atomic::{AtomicU64, Ordering};

/// One epoch per shard; 0 when this node does not own it.
pub(crate) struct ShardEpochs([AtomicU64; SHARD_COUNT as usize]);

impl Default for ShardEpochs {
    fn default() -> Self {
        Self([const { AtomicU64::new(0) }; SHARD_COUNT as usize])
    }
}

impl ShardEpochs {
    /// Stores the epoch. The default epoch (0) means that the shard is not owned.
    pub(crate) fn set_epoch(&self, shard: ShardId, epoch: Epoch) {
        self.0[usize::from(shard.get())].store(epoch.get(), Ordering::Release);
    }

    /// Returns `None` when the shard is not owned.
    pub(crate) fn owned_epoch(&self, shard: ShardId) -> Option<Epoch> {
        match self.0[usize::from(shard.get())].load(Ordering::Acquire) {
            0 => None,
            epoch => Some(Epoch::new(epoch)),
        }
    }
}
