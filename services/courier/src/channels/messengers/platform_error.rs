//! The ways in which a call to a platform fails. They decide whether a message waits.

use frontdesk_core::time::Millis;
use frontdesk_rpc::ApiError;

pub(crate) type PlatformResult<T> = Result<T, PlatformError>;

/// Each has the platform's own words. The engine removes secrets from them.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum PlatformError {
    /// With the pause that the platform has asked for.
    #[error("{0}")]
    Later(String, Option<Millis>),
    /// The engine renews the token and tries once more. Then the channel is broken.
    #[error("{0}")]
    RenewToken(String),
    /// The window is closed, or the allowance is used up. Final.
    #[error("{0}")]
    WindowClosed(String),
    /// Final for this message or file.
    #[error("{0}")]
    Never(String),
    /// Raises the alarm. Messages wait for the repair.
    #[error("{0}")]
    Broken(String),
}

impl From<ApiError> for PlatformError {
    fn from(error: ApiError) -> Self {
        if error.is_retryable() {
            Self::Later(error.to_string(), None)
        } else {
            Self::Never(error.to_string())
        }
    }
}
