//! The part of a lane that the other tasks of its site use: they wake it, and read its backlog.

use super::noticed_heads::NoticedHeads;
use super::{Subscriber, SubscriberProfile};
use crate::cursors::records::CursorCounts;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::site::SiteConfig;
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::{Notify, Semaphore};

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct LaneBacklog {
    /// As of the lane's last round.
    pub(super) oldest_due: Option<Timestamp>,
    /// As of the site's last check.
    pub(super) counts: CursorCounts,
}

pub(super) struct LaneHandle {
    pub(super) profile: SubscriberProfile,
    /// Fires when cursors may have become due.
    pub(super) wake: Notify,
    pub(super) noticed: Mutex<NoticedHeads>,
    current: Mutex<(Arc<dyn Subscriber>, Arc<SiteConfig>)>,
    pub(super) backlog: Mutex<LaneBacklog>,
    pub(super) call_permits: Semaphore,
    pub(super) must_settle_cursors: AtomicBool,
}

impl LaneHandle {
    pub(super) fn new(subscriber: Arc<dyn Subscriber>, config: Arc<SiteConfig>) -> Self {
        let profile = subscriber.profile();
        Self {
            call_permits: Semaphore::new(profile.max_concurrency.max(1)),
            profile,
            wake: Notify::new(),
            noticed: Mutex::default(),
            current: Mutex::new((subscriber, config)),
            backlog: Mutex::default(),
            must_settle_cursors: AtomicBool::new(false),
        }
    }

    pub(super) fn subscriber_and_config(&self) -> (Arc<dyn Subscriber>, Arc<SiteConfig>) {
        self.current.lock().clone()
    }

    /// Running calls finish with the previous subscriber.
    pub(super) fn replace_subscriber(
        &self,
        subscriber: Arc<dyn Subscriber>,
        config: Arc<SiteConfig>,
    ) {
        *self.current.lock() = (subscriber, config);
    }

    pub(super) fn backlog(&self) -> LaneBacklog {
        *self.backlog.lock()
    }

    pub(super) fn wake_and_settle_cursors(&self) {
        self.must_settle_cursors.store(true, Ordering::Relaxed);
        self.wake.notify_one();
    }

    pub(super) fn set_counts(&self, counts: CursorCounts) {
        self.backlog.lock().counts = counts;
    }
}
