//! Repeats a change that lost against another writer of the same record.

use backon::{BackoffBuilder as _, ExponentialBuilder};
use std::time::Duration;

/// The longest pauses between the 16 attempts. They add up to 4 s.
const PAUSE_LIMITS: ExponentialBuilder = ExponentialBuilder::new()
    .with_min_delay(Duration::from_millis(2))
    .with_max_delay(Duration::from_millis(500))
    .with_max_times(15);

/// The pauses are random. Without them, writers stay in step, and only one wins each round.
#[derive(Debug, Default)]
pub struct ChangeAttempts(usize);

impl ChangeAttempts {
    /// Returns false if no attempt is left. The first one begins at once.
    pub async fn wait_for_next(&mut self) -> bool {
        if let Some(earlier_pauses) = self.0.checked_sub(1) {
            let Some(limit) = PAUSE_LIMITS.build().nth(earlier_pauses) else { return false };
            tokio::time::sleep(limit.mul_f64(rand::random())).await;
        }
        self.0 += 1;
        true
    }

    pub fn is_first(&self) -> bool {
        self.0 == 1
    }
}
