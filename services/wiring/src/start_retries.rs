//! Repeats a call that a process makes while it starts.
//!
//! A call's deadline suits a client who waits and will try again. Nobody repeats a start, so on a very
//! busy machine a missed deadline would end the process although nothing is wrong.

use frontdesk_rpc::ApiError;
use std::time::Duration;

/// Attempts are counted instead of time, because a slow machine needs more time for each. The limit
/// lets a start still end with its cause if that lasts, as with a full disk.
const MAX_ATTEMPTS: u32 = 60;
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// The call must be safe to repeat, as every call between roles is.
pub async fn retry_during_start<T, F>(mut call: impl FnMut() -> F) -> Result<T, ApiError>
where
    F: Future<Output = Result<T, ApiError>>,
{
    for _ in 1..MAX_ATTEMPTS {
        match call().await {
            Err(error) if error.is_retryable() => {
                tracing::info!(%error, "a step of the start has failed, retrying");
            }
            result => return result,
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
    call().await
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn count_attempts(failures: u32, error: ApiError) -> (u32, bool) {
        let mut attempts = 0;
        let call = || {
            attempts += 1;
            std::future::ready(if attempts > failures { Ok(()) } else { Err(error.clone()) })
        };
        let has_succeeded = retry_during_start(call).await.is_ok();
        (attempts, has_succeeded)
    }

    #[tokio::test(start_paused = true)]
    async fn start_outlasts_late_answers_but_ends_with_a_lasting_cause() {
        let late = ApiError::unavailable("desk did not answer in time");
        assert_eq!(count_attempts(20, late.clone()).await, (21, true));
        assert_eq!(count_attempts(u32::MAX, late).await, (MAX_ATTEMPTS, false));
        assert_eq!(count_attempts(1, ApiError::NotFound("site".into())).await, (1, false));
    }
}
