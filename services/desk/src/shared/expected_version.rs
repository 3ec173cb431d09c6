//! Rejects an update whose sender has not seen the present version.

use frontdesk_core::rejection;
use frontdesk_rpc::ApiError;

/// `next` is the version that the update would lead to. An update that changes nothing passes,
/// because it may be the repetition of one whose answer was lost.
pub(crate) fn check_expected_version(
    expected: &str,
    current: &str,
    next: &str,
) -> Result<(), ApiError> {
    if expected.is_empty() || expected == current || next == current {
        return Ok(());
    }
    Err(stale_version_error())
}

pub(crate) fn stale_version_error() -> ApiError {
    ApiError::InvalidState(rejection::STALE_VERSION.into())
}
