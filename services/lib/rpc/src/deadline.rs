//! The deadlines of calls to other roles.
//!
//! Each call declares its deadline once, beside its route. A process reaches every role through
//! `with_deadlines`, which enforces them and measures the call, also for a role in the same process.
//! A caller therefore needs `with_deadline` only if it can wait less than that, or to limit several
//! steps together.

use crate::ApiError;
use std::sync::Arc;
use std::time::Duration;

pub(crate) struct WithDeadlines<Role: ?Sized>(pub(crate) Arc<Role>);

/// Waits for a call for at most `limit`. After that it returns `Unavailable`, with `callee` in the
/// message.
pub async fn with_deadline<T>(
    limit: Duration,
    callee: &str,
    call: impl Future<Output = Result<T, ApiError>>,
) -> Result<T, ApiError> {
    match tokio::time::timeout(limit, call).await {
        Ok(result) => result,
        Err(_) => Err(ApiError::unavailable(format!("{callee} did not answer in time"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::courier::{Courier, PUSH_DEADLINE, PushedCommit};
    use tokio::time::Instant;

    struct StuckCourier;

    #[async_trait::async_trait]
    impl Courier for StuckCourier {
        async fn observe_commits(&self, _: Vec<PushedCommit>) -> Result<(), ApiError> {
            std::future::pending().await
        }
    }

    #[tokio::test(start_paused = true)]
    async fn call_in_the_same_process_ends_at_its_declared_deadline() {
        let courier: Arc<dyn Courier> = Arc::new(StuckCourier);
        let courier = courier.with_deadlines();
        let started_at = Instant::now();

        let call = courier.observe_commits(Vec::new());
        let result = tokio::time::timeout(Duration::from_secs(60), call).await.unwrap();

        assert_eq!(result, Err(ApiError::unavailable("observe_commits did not answer in time")));
        assert_eq!(started_at.elapsed(), PUSH_DEADLINE);
    }
}
