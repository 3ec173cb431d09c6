//! Repeats a change that lost against another writer of the same record.

use std::time::Duration;

/// The pauses between them add up to 4 s at most.
const MAX_ATTEMPTS: u32 = 16;
const MAX_PAUSE_MS: u64 = 500;

/// The pauses are random. Without them, writers stay in step, and only one wins each round.
#[derive(Debug, Default)]
pub struct ChangeAttempts(u32);

impl ChangeAttempts {
    /// Returns false if no attempt is left. The first one begins at once.
    pub async fn wait_for_next(&mut self) -> bool {
        if (1..MAX_ATTEMPTS).contains(&self.0) {
            let pause = rand::random_range(0..MAX_PAUSE_MS.min(1 << self.0));
            tokio::time::sleep(Duration::from_millis(pause)).await;
        }
        self.0 += 1;
        self.0 <= MAX_ATTEMPTS
    }

    pub fn is_first(&self) -> bool {
        self.0 == 1
    }
}
