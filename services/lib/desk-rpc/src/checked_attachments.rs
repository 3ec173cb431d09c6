//! A file with the verdict of the virus scanner, and the errors that keep it from its readers.

use frontdesk_core::problem;
use frontdesk_desk_core::conversations::virus_scans::FileVerdict;
use frontdesk_desk_core::sites::configuration::AttachmentRecord;
use frontdesk_proto::client_errors::SCAN_PENDING_REASON;
use frontdesk_rpc::ApiError;
use serde::{Deserialize, Serialize};
use std::time::Duration;

const SCAN_RETRY_DELAY: Duration = Duration::from_secs(2);

/// Every role needs one before it lets the bytes of a file leave.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct CheckedAttachment {
    pub record: AttachmentRecord,
    pub verdict: FileVerdict,
}

/// The error of a file that waits may be retried. That of a blocked file is final.
pub fn require_allowed_file(verdict: FileVerdict) -> Result<(), ApiError> {
    match verdict {
        FileVerdict::Allowed => Ok(()),
        FileVerdict::Waiting => Err(ApiError::Unavailable {
            reason: SCAN_PENDING_REASON.into(),
            retry_after: SCAN_RETRY_DELAY,
        }),
        FileVerdict::Infected => Err(ApiError::Conflict(problem::file_infected().into())),
        FileVerdict::Unscannable => Err(ApiError::Conflict(problem::file_unscannable().into())),
    }
}

pub fn is_scan_pending(error: &ApiError) -> bool {
    matches!(error, ApiError::Unavailable { reason, .. } if reason == SCAN_PENDING_REASON)
}

/// Whether the error is one of `require_allowed_file`.
pub fn is_file_withheld(error: &ApiError) -> bool {
    [FileVerdict::Waiting, FileVerdict::Infected, FileVerdict::Unscannable]
        .into_iter()
        .any(|verdict| require_allowed_file(verdict).as_ref() == Err(error))
}
