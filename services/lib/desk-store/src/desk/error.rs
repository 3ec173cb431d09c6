//! The ways in which a call to the desk's database can fail.

use frontdesk_core::problem;
use frontdesk_proto::ApiError;
use frontdesk_telemetry::LogLimit;
use std::fmt::Display;

/// Why a call failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DeskStoreError {
    /// Somebody else changed it first. Read it again.
    #[error("the {entity} was changed meanwhile, its version is now {stored_version}")]
    VersionConflict {
        entity: &'static str,
        /// The stored version; 0 if it does not exist.
        stored_version: u64,
    },
    /// The name, key or address is already in use.
    #[error("{0} is already in use")]
    Taken(&'static str),
    /// It does not exist. A violated foreign key counts as a missing site.
    #[error("no such {0}")]
    Missing(&'static str),
    /// The database is unreachable, full or overloaded. A change may have been made. Try again.
    #[error("desk store unavailable: {0}")]
    Unavailable(String),
    /// Stored data cannot be read, because of a defect or a damaged file.
    #[error("cannot read stored desk data: {0}")]
    Damaged(String),
}

impl From<DeskStoreError> for ApiError {
    fn from(error: DeskStoreError) -> Self {
        match error {
            DeskStoreError::Missing(object) => Self::NotFound(object.into()),
            DeskStoreError::Taken(object) => Self::Conflict(problem::in_use(object).into()),
            DeskStoreError::Damaged(_) => Self::Internal(error.to_string()),
            DeskStoreError::VersionConflict { .. } | DeskStoreError::Unavailable(_) => {
                Self::unavailable(error.to_string())
            }
        }
    }
}

pub type StoreResult<T> = Result<T, DeskStoreError>;

/// For a change that the caller cannot simply repeat. If its answer was lost, `is_stored` decides
/// whether it was made.
pub async fn confirm_if_unanswered(
    result: StoreResult<()>,
    is_stored: impl Future<Output = StoreResult<bool>>,
) -> StoreResult<()> {
    match result {
        Err(DeskStoreError::Unavailable(_)) if is_stored.await? => Ok(()),
        result => result,
    }
}

/// Logs the database's own reason, because the callers only pass on that it is unavailable, and the
/// metrics only name the statement.
pub(crate) fn log_failed_statement(error: &impl Display) {
    static LOG_LIMIT: LogLimit = LogLimit::new();
    if let Some(skipped_lines) = LOG_LIMIT.admit_line() {
        tracing::warn!(
            event = "desk.statement_failed",
            %error,
            skipped_lines,
            "an SQL statement failed, so its request or job failed too: check the database"
        );
    }
}

pub fn damaged_report_error() -> DeskStoreError {
    DeskStoreError::Damaged("the sums of reports are damaged: run frontdesk ctl rebuild".into())
}
