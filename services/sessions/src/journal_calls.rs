//! Gives calls to the journal a time limit, and turns their errors into those of the role.

use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_store::journal::JournalError;
use futures::TryFutureExt as _;
use std::time::Duration;

/// The time limit for an answer of a shard or of the journal.
pub(crate) const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) async fn with_journal_timeout<T>(
    journal_call: impl Future<Output = Result<T, JournalError>>,
) -> Result<T, ApiError> {
    with_deadline(ANSWER_TIMEOUT, "the journal", journal_call.map_err(journal_error_to_api_error))
        .await
}

pub(crate) fn journal_error_to_api_error(error: JournalError) -> ApiError {
    match error {
        JournalError::Damaged(_) => ApiError::Internal(error.to_string()),
        JournalError::Fenced { .. } | JournalError::Unavailable(_) => {
            ApiError::unavailable(error.to_string())
        }
    }
}
