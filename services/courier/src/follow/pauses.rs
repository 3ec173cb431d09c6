//! The pauses of tasks that retry.

use frontdesk_rpc::ApiError;
use frontdesk_runtime::Backoff;
use std::time::Duration;

/// The roles of a cluster start in any order, so the first failures are no news.
const FAILURES_BEFORE_WARNING: u32 = 12;
const STREAK_BACKOFF: Backoff =
    Backoff::doubling(Duration::from_millis(500), Duration::from_secs(8)).with_jitter(0.8..1.0);
/// For the retries of a subscriber, whose cursor counts the failures.
pub(crate) const SUBSCRIBER_BACKOFF: Backoff =
    Backoff::doubling(Duration::from_secs(1), Duration::from_secs(64)).with_jitter(0.5..1.0);

/// Counts the failures of one step in a row.
#[derive(Default)]
pub(crate) struct FailureStreak(u32);

impl FailureStreak {
    pub(crate) fn reset(&mut self) {
        self.0 = 0;
    }

    /// Logs the failure. Returns the pause before the next attempt: about 0.5 to 8 s.
    pub(crate) fn record_failure(&mut self, step: &'static str, error: &ApiError) -> Duration {
        self.0 = self.0.saturating_add(1);
        if self.0 == FAILURES_BEFORE_WARNING {
            tracing::warn!(
                event = "courier.following_failed",
                step,
                %error,
                "failed to follow conversations, lists, email and webhooks may be late; retrying"
            );
        } else {
            tracing::debug!(step, %error, "failed to follow conversations, retrying");
        }
        STREAK_BACKOFF.pause(self.0 - 1)
    }
}

/// Shortens a pause by up to a fifth, so that sites do not act at the same time.
pub(super) fn with_jitter(pause: Duration) -> Duration {
    Backoff::constant(pause).with_jitter(0.8..1.0).pause(0)
}
