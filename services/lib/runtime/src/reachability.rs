//! Tells the roles of a process, through their clock, since when people can reach the service.
//! `frontdesk_core::silence` explains what follows from it.

use crate::clock::Clock;
use async_trait::async_trait;
use frontdesk_core::silence::{Reachability, ReachabilityTracker};
use frontdesk_core::time::Timestamp;
use parking_lot::RwLock;
use std::sync::Arc;
use std::time::Duration;

/// Two confirmations in a row may fail within `MAX_UNCONFIRMED_TIME`.
pub const CONFIRMATION_INTERVAL: Duration = Duration::from_secs(3);

/// No silence timer runs out before the first confirmation, or after the confirmations have stopped.
#[derive(Debug, Clone, Default)]
pub struct ReachabilityWatch(Arc<RwLock<ReachabilityTracker>>);

impl ReachabilityWatch {
    pub fn new(tracker: ReachabilityTracker) -> Self {
        Self(Arc::new(RwLock::new(tracker)))
    }

    /// Call it at each `CONFIRMATION_INTERVAL` at which a client could be served.
    pub fn confirm_service(&self, now: Timestamp) {
        self.0.write().confirm_service(now);
    }

    pub fn attach_to(&self, clock: Arc<dyn Clock>) -> Arc<dyn Clock> {
        Arc::new(WatchedClock { clock, watch: self.clone() })
    }
}

struct WatchedClock {
    clock: Arc<dyn Clock>,
    watch: ReachabilityWatch,
}

#[async_trait]
impl Clock for WatchedClock {
    fn now(&self) -> Timestamp {
        self.clock.now()
    }

    fn reachability_at(&self, now: Timestamp) -> Reachability {
        self.watch.0.read().reachability_at(now)
    }

    async fn sleep_until(&self, at: Timestamp) {
        self.clock.sleep_until(at).await;
    }
}
