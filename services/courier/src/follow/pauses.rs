//! The pauses of tasks that retry.

use frontdesk_rpc::ApiError;
use rand::RngExt as _;
use std::time::Duration;

/// The roles of a cluster start in any order, so the failures of the first minute are no news.
const FAILURES_BEFORE_WARNING: u32 = 16;
const RETRY_PAUSE_STEP: Duration = Duration::from_millis(500);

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
        with_jitter(RETRY_PAUSE_STEP * self.0.min(FAILURES_BEFORE_WARNING))
    }
}

/// Shortens a pause by up to a fifth, so that sites do not act at the same time.
pub(super) fn with_jitter(pause: Duration) -> Duration {
    pause.mul_f64(rand::rng().random_range(0.8..1.0))
}
