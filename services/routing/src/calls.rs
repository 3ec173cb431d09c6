//! Calls to other roles. Each has a deadline, and is repeated a few times after a temporary error.
//! Every step of routing must therefore be safe to repeat.

use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::Backoff;
use std::future::Future;
use std::time::Duration;

/// Limit for one attempt at a step.
const ATTEMPT_DEADLINE: Duration = Duration::from_secs(2);

/// After the third attempt at a step, the reconciler completes the work.
const RETRY_BACKOFF: Backoff = Backoff::doubling(Duration::from_millis(50), Duration::MAX)
    .with_jitter(1.0..2.0)
    .with_max_retries(2);

/// Carries out one step, and repeats it after temporary errors. Three attempts take at most 11 s.
pub(crate) async fn call_with_retries<T, F>(
    call_name: &'static str,
    mut call: impl FnMut() -> F,
) -> Result<T, ApiError>
where
    F: Future<Output = Result<T, ApiError>>,
{
    let mut pauses = RETRY_BACKOFF.pauses();
    loop {
        let error = match with_deadline(ATTEMPT_DEADLINE, call_name, call()).await {
            Err(error) if error.is_retryable() => error,
            result => return result,
        };
        let Some(pause) = pauses.next() else { return Err(error) };

        // The role that rejected may ask for a longer pause.
        tokio::time::sleep(pause + retry_pause_of_error(&error)).await;
    }
}

fn retry_pause_of_error(error: &ApiError) -> Duration {
    error.retry_after().unwrap_or_default().min(ATTEMPT_DEADLINE)
}
