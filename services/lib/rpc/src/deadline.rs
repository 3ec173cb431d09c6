//! The deadlines of calls to other roles.
//!
//! Each call declares its deadline once, beside its route. A process reaches every role through
//! `with_deadlines`, which enforces them and measures the call, also for a role in the same process.
//! A caller therefore needs `with_deadline` only if it can wait less than that, or to limit several
//! steps together.

use crate::ApiError;
use std::sync::Arc;
use std::time::Duration;

pub struct WithDeadlines<Role: ?Sized>(pub Arc<Role>);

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
