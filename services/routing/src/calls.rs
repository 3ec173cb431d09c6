//! Calls to other roles. Each has a deadline, and is repeated a few times after a temporary error.
//! Every step of routing must therefore be safe to repeat.

use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::Backoff;
use std::future::Future;
use std::time::Duration;
use tokio::time::Instant;

/// Limit for one attempt at a step.
const ATTEMPT_DEADLINE: Duration = Duration::from_secs(2);
/// The same for a change of a reservation. It waits for the batch before its own, and each batch can
/// take two writes to the voters' disks. A shorter limit would fail every attempt on slow disks.
const PROPOSAL_ATTEMPT_DEADLINE: Duration = Duration::from_secs(5);
/// No attempt begins that could end later than this after the first one has begun.
const STEP_DEADLINE: Duration = Duration::from_secs(11);

/// After the third attempt at a step, the reconciler completes the work.
const RETRY_BACKOFF: Backoff = Backoff::doubling(Duration::from_millis(50), Duration::MAX)
    .with_jitter(1.0..2.0)
    .with_max_retries(2);

/// Carries out one step, and repeats it after temporary errors.
pub(crate) async fn call_with_retries<T, F>(
    call_name: &'static str,
    call: impl FnMut() -> F,
) -> Result<T, ApiError>
where
    F: Future<Output = Result<T, ApiError>>,
{
    repeat_attempts(ATTEMPT_DEADLINE, call_name, call).await
}

/// Like `call_with_retries`, for a step that the voters must store.
pub(crate) async fn propose_with_retries<T, F>(
    call_name: &'static str,
    call: impl FnMut() -> F,
) -> Result<T, ApiError>
where
    F: Future<Output = Result<T, ApiError>>,
{
    repeat_attempts(PROPOSAL_ATTEMPT_DEADLINE, call_name, call).await
}

async fn repeat_attempts<T, F>(
    attempt_deadline: Duration,
    call_name: &'static str,
    mut call: impl FnMut() -> F,
) -> Result<T, ApiError>
where
    F: Future<Output = Result<T, ApiError>>,
{
    let started_at = Instant::now();
    let mut pauses = RETRY_BACKOFF.pauses();
    loop {
        let error = match with_deadline(attempt_deadline, call_name, call()).await {
            Err(error) if error.is_retryable() => error,
            result => return result,
        };
        let Some(pause) = pauses.next() else { return Err(error) };

        // The role that rejected may ask for a longer pause.
        let pause = pause + retry_pause_of_error(&error);
        if started_at.elapsed() + pause + attempt_deadline > STEP_DEADLINE {
            return Err(error);
        }
        tokio::time::sleep(pause).await;
    }
}

fn retry_pause_of_error(error: &ApiError) -> Duration {
    error.retry_after().unwrap_or_default().min(ATTEMPT_DEADLINE)
}
