//! Wakes the tasks of `delivery::loss_recovery` when deliveries are lost.

use frontdesk_core::cluster::shard::ShardId;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use tokio::sync::Notify;

/// All losses during a round cause one further round. Each task begins with a whole round, because a
/// restart may have interrupted one.
#[derive(Default)]
pub(crate) struct LossRecovery {
    shards_to_check: Mutex<BTreeSet<ShardId>>,
    pub(crate) head_check_due: Notify,
    pub(crate) resend_due: Notify,
}

impl LossRecovery {
    pub(crate) fn request_head_check(&self, shards: impl IntoIterator<Item = ShardId>) {
        self.shards_to_check.lock().extend(shards);
        self.head_check_due.notify_one();
    }

    pub(crate) fn take_shards_to_check(&self) -> BTreeSet<ShardId> {
        std::mem::take(&mut *self.shards_to_check.lock())
    }
}
