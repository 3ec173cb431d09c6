//! Lets any part of a courier tell the follower that a site has work, because a site rests otherwise.

use frontdesk_core::ids::SiteId;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use tokio::sync::Notify;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum WakeupReason {
    /// Somebody uses the site, so its jobs must run.
    InUse,
    /// Its owner must also look at its replays and its delays now.
    NeedsCheck,
}

/// Has at most one entry for each site.
#[derive(Default)]
pub(crate) struct SiteWakeups {
    waiting: Mutex<BTreeMap<SiteId, WakeupReason>>,
    added: Notify,
}

impl SiteWakeups {
    pub(crate) fn wake_site(&self, site: &SiteId, reason: WakeupReason) {
        let mut waiting = self.waiting.lock();
        let earlier = waiting.entry(site.clone()).or_insert(reason);
        *earlier = reason.max(*earlier);
        self.added.notify_one();
    }

    /// Safe to cancel.
    pub(crate) async fn wait_for_wakeups(&self) -> BTreeMap<SiteId, WakeupReason> {
        self.added.notified().await;
        std::mem::take(&mut *self.waiting.lock())
    }
}
