//! Repeats a change that lost against another writer of the same record.

use frontdesk_runtime::Backoff;
use std::time::Duration;

/// The pauses between the 16 attempts add up to at most 4 s.
const BACKOFF: Backoff = Backoff::doubling(Duration::from_millis(2), Duration::from_millis(500))
    .with_jitter(0.0..1.0)
    .with_max_retries(15);

/// The pauses are random. Without them, writers stay in step, and only one wins each round.
#[derive(Debug, Default)]
pub struct ChangeAttempts(usize);

impl ChangeAttempts {
    /// Returns false if no attempt is left. The first one begins at once.
    pub async fn wait_for_next(&mut self) -> bool {
        if let Some(earlier_pauses) = self.0.checked_sub(1) {
            let Some(pause) = BACKOFF.pauses().nth(earlier_pauses) else { return false };
            tokio::time::sleep(pause).await;
        }
        self.0 += 1;
        true
    }

    pub fn is_first(&self) -> bool {
        self.0 == 1
    }
}
