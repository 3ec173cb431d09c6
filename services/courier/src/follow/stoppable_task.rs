//! Tasks that stop in order, and the pauses of tasks that retry.

use frontdesk_rpc::ApiError;
use frontdesk_telemetry::tasks;
use rand::RngExt as _;
use std::time::Duration;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

/// Time that a task gets to stop by itself. A shard must be released within some seconds.
const STOP_TIMEOUT: Duration = Duration::from_secs(4);
/// The roles of a cluster start in any order, so the failures of the first minute are no news.
const FAILURES_BEFORE_WARNING: u32 = 16;
const RETRY_PAUSE_STEP: Duration = Duration::from_millis(500);

/// Dropping it aborts the task.
pub(super) struct StoppableTask {
    stop: CancellationToken,
    handle: AbortOnDropHandle<()>,
}

impl StoppableTask {
    pub(super) fn spawn<F>(name: &'static str, run: impl FnOnce(CancellationToken) -> F) -> Self
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let stop = CancellationToken::new();
        Self { handle: AbortOnDropHandle::new(tasks::spawn(name, run(stop.clone()))), stop }
    }

    pub(super) async fn stop_all(tasks: impl IntoIterator<Item = Self>) {
        let stop_one = |task: Self| {
            task.stop.cancel();
            tokio::time::timeout(STOP_TIMEOUT, task.handle)
        };
        let stopping: Vec<_> = tasks.into_iter().map(stop_one).collect();
        // A panic is logged already, and unfinished work is safe to repeat.
        drop(futures::future::join_all(stopping).await);
    }
}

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
                "failed to follow conversations, lists, mail and webhooks may be late; retrying"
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
