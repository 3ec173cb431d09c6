//! Gives calls to the journal a time limit, and turns their errors into those of the role.

use crate::service::ANSWER_TIMEOUT;
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_store::journal::JournalError;
use futures::TryFutureExt as _;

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
