//! A clock that a test can set.

use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_runtime::clock::Clock;
use parking_lot::Mutex;
use std::sync::Arc;
use tokio::time::Instant;

/// The time to which it was set, and since when it runs.
pub struct TestClock(Mutex<(Timestamp, Option<Instant>)>);

impl TestClock {
    /// Moves only when it is set.
    pub fn stopped_at(time: Timestamp) -> Arc<Self> {
        Arc::new(Self(Mutex::new((time, None))))
    }

    /// Follows the time of tokio, which a test may pause.
    pub fn running_from(time: Timestamp) -> Arc<Self> {
        Arc::new(Self(Mutex::new((time, Some(Instant::now())))))
    }

    pub fn set(&self, time: Timestamp) {
        let mut state = self.0.lock();
        *state = (time, state.1.map(|_| Instant::now()));
    }
}

impl Clock for TestClock {
    fn now(&self) -> Timestamp {
        let (time, running_since) = *self.0.lock();
        time + running_since.map_or(Millis::ZERO, |since| since.elapsed().into())
    }
}
