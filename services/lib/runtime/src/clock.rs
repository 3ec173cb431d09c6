//! The current time for the roles. The rules never read a clock: each command carries its time.

use crate::supervision::Job;
use async_trait::async_trait;
use frontdesk_core::cluster::steady_time::{ClockAdjustment, MAX_CLOCK_DRIFT, SteadyTime};
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_telemetry::metric_catalog;
use parking_lot::RwLock;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::time::Instant;

/// Time between two comparisons of a steady clock with its reference.
pub const COMPARISON_INTERVAL: Duration = Duration::from_secs(5);
/// Longest sleep before the clock is read again, because it may have jumped.
const MAX_SLEEP: Duration = Duration::from_secs(60);

#[async_trait]
pub trait Clock: Send + Sync + 'static {
    fn now(&self) -> Timestamp;

    /// For the timers that measure somebody's silence. Only a clock that a `ReachabilityWatch` is
    /// attached to knows of outages, and every role gets such a clock.
    fn reachability_at(&self, _now: Timestamp) -> Reachability {
        Reachability::ALWAYS
    }

    /// Returns when `now` reaches `at`. Dropping the future is harmless.
    async fn sleep_until(&self, at: Timestamp) {
        loop {
            let left = at.since(self.now()).to_duration();
            if left.is_zero() {
                return;
            }
            tokio::time::sleep(left.min(MAX_SLEEP)).await;
        }
    }
}

/// Lets a function serve as a clock, for example in tests.
impl<F: Fn() -> Timestamp + Send + Sync + 'static> Clock for F {
    fn now(&self) -> Timestamp {
        self()
    }
}

/// The operating system's clock, which may jump. Servers use [`SteadyClock`] instead.
#[derive(Debug)]
pub struct SystemClock;

impl Clock for SystemClock {
    fn now(&self) -> Timestamp {
        to_timestamp(read_system_time())
    }
}

/// The time since the Unix epoch. A time before 1970 counts as 1970.
pub fn read_system_time() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

fn to_timestamp(since_epoch: Duration) -> Timestamp {
    Timestamp::ZERO + Millis::from(since_epoch)
}

/// The clock of a server process. It follows the system's clock on one machine, and the voters'
/// clocks in a cluster. [`SteadyTime`] decides when it follows a jump.
#[derive(Debug)]
pub struct SteadyClock {
    started: Instant,
    time: RwLock<SteadyTime>,
    /// Whether the system's clock was wrong at the last comparison. That is logged once.
    system_clock_differs: AtomicBool,
}

impl Default for SteadyClock {
    fn default() -> Self {
        let time = RwLock::new(SteadyTime::new(read_system_time()));
        Self { started: Instant::now(), time, system_clock_differs: AtomicBool::new(false) }
    }
}

impl Clock for SteadyClock {
    fn now(&self) -> Timestamp {
        to_timestamp(self.time_since_epoch())
    }
}

impl SteadyClock {
    pub fn follow_system_clock(self: Arc<Self>) -> Job {
        Job::every("server.clock", COMPARISON_INTERVAL, move || {
            self.follow_reference(read_system_time());
            std::future::ready(())
        })
    }

    pub fn time_since_epoch(&self) -> Duration {
        self.time.read().time_at(self.started.elapsed())
    }

    pub fn has_seen_reference(&self) -> bool {
        self.time.read().has_seen_reference()
    }

    /// `reference` is the reference clock's current time since the Unix epoch.
    pub fn follow_reference(&self, reference: Duration) {
        let before = self.time_since_epoch();
        let adjustment = self.time.write().follow_reference(self.started.elapsed(), reference);
        if adjustment == ClockAdjustment::JumpFollowed {
            tracing::warn!(
                event = "clock.jumped",
                seconds = (reference.as_secs_f64() - before.as_secs_f64()).round(),
                "the time of this process has jumped, open offers may end early"
            );
        }

        let offset = read_system_time().as_secs_f64() - self.time_since_epoch().as_secs_f64();
        metric_catalog::CLOCK_OFFSET_SECONDS.set(offset);
        let differs = offset.abs() > MAX_CLOCK_DRIFT.as_secs_f64();
        if !self.system_clock_differs.swap(differs, Ordering::Relaxed) && differs {
            tracing::warn!(
                event = "clock.system_time_ignored",
                seconds_ahead = offset.round(),
                "this machine's clock differs from Frontdesk's time, ignoring it: check NTP"
            );
        }
    }
}
