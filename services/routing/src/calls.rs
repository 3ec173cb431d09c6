//! Calls to other roles. Each has a deadline, and is repeated a few times after a temporary error.
//! Every step of routing must therefore be safe to repeat.

use backon::{ExponentialBuilder, Retryable as _};
use frontdesk_rpc::{ApiError, with_deadline};
use std::future::Future;
use std::hash::{BuildHasher as _, RandomState};
use std::time::Duration;

/// Limit for one attempt at a step.
const ATTEMPT_DEADLINE: Duration = Duration::from_secs(2);

/// Attempts at a step. After that the reconciler completes the work.
const MAX_ATTEMPTS: usize = 3;
/// Pause before the second attempt. It doubles before each further one, and jitter is added.
const FIRST_RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Carries out one step, and repeats it after temporary errors. Three attempts take at most 11 s.
pub(crate) async fn call_with_retries<T, F>(
    call_name: &'static str,
    mut call: impl FnMut() -> F,
) -> Result<T, ApiError>
where
    F: Future<Output = Result<T, ApiError>>,
{
    let pauses = ExponentialBuilder::new()
        .with_min_delay(FIRST_RETRY_PAUSE)
        .with_max_times(MAX_ATTEMPTS - 1)
        .with_jitter()
        // The default seed comes from the real clock, so a simulation could not repeat it.
        .with_jitter_seed(RandomState::new().hash_one(call_name));
    (|| with_deadline(ATTEMPT_DEADLINE, call_name, call()))
        .retry(pauses)
        .when(ApiError::is_retryable)
        // The role that rejected may ask for a longer pause.
        .adjust(|error, pause| pause.map(|pause| pause + retry_pause_of_error(error)))
        .await
}

fn retry_pause_of_error(error: &ApiError) -> Duration {
    error.retry_after().unwrap_or_default().min(ATTEMPT_DEADLINE)
}
