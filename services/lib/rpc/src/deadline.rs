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
    use crate::api::courier::{Courier, HeadNotice, courier_owner_route};
    use frontdesk_core::ids::SiteId;
    use tokio::time::Instant;

    struct StuckCourier;

    #[async_trait::async_trait]
    impl Courier for StuckCourier {
        async fn notice_new_heads(&self, _: &SiteId, _: Vec<HeadNotice>) -> Result<(), ApiError> {
            std::future::pending().await
        }
    }

    #[tokio::test(start_paused = true)]
    async fn call_in_the_same_process_ends_at_its_declared_deadline() {
        let courier: Arc<dyn Courier> = Arc::new(StuckCourier);
        let courier = courier.with_deadlines();
        let site: SiteId = "shop".parse().unwrap();
        let started_at = Instant::now();

        let call = courier.notice_new_heads(&site, Vec::new());
        let result = tokio::time::timeout(Duration::from_secs(60), call).await.unwrap();

        assert_eq!(result, Err(ApiError::unavailable("notice_new_heads did not answer in time")));
        // The call declares 2 s, which is less than the default of its route.
        let declared = courier_owner_route(&site).with_deadline(Duration::from_secs(2));
        assert_eq!(started_at.elapsed(), declared.answer_deadline());
    }
}
