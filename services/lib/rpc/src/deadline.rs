//! A deadline for any call to a role, in this process or another.

use crate::ApiError;
use std::time::Duration;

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
