//! Keeps a voter with a slow disk from disturbing the election in which it has just voted.
//!
//! An election takes three writes in a row: the candidate stores its vote, the others store theirs,
//! and the winner stores that it has won. Only then does it send heartbeats. At 500 ms a write, that
//! is longer than the election timeout, so each election would be overtaken by the next one. A
//! longer timeout would make every failover slower, also on fast disks. Instead, a voter measures how
//! long its own vote took to store, and starts no election for a few times as long.

use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Two writes of other voters remain, and one of them may wait behind another.
const PAUSE_IN_WRITES: u32 = 3;
/// A write can also take hours, on a disk that was full.
const MAX_PAUSE: Duration = Duration::from_secs(5);

/// Clones share the pause.
#[derive(Clone, Default)]
pub(crate) struct ElectionPause {
    ends_at: Arc<Mutex<Option<Instant>>>,
}

impl ElectionPause {
    pub(super) fn record_vote_write(&self, write_time: Duration, now: Instant) {
        *self.ends_at.lock() = Some(now + (write_time * PAUSE_IN_WRITES).min(MAX_PAUSE));
    }

    pub(crate) fn is_paused(&self, now: Instant) -> bool {
        self.ends_at.lock().is_some_and(|ends_at| now < ends_at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pause_grows_with_the_write_up_to_a_limit() {
        let now = Instant::now();
        let pause = ElectionPause::default();
        assert!(!pause.is_paused(now));

        for (write_ms, pause_ms) in [(2, 6), (500, 1_500), (3_600_000, 5_000)] {
            pause.record_vote_write(Duration::from_millis(write_ms), now);

            assert!(pause.is_paused(now + Duration::from_millis(pause_ms - 1)));
            assert!(!pause.is_paused(now + Duration::from_millis(pause_ms)));
        }
    }
}
