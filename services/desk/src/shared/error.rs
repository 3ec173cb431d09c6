//! Errors of the role `desk`, and their conversions. A handler needs `map_err` only to add something,
//! such as the name of a field.

use frontdesk_conversation::CommandError;
use frontdesk_core::ids::InvalidId;
use frontdesk_core::problem::{self, Problem};
use frontdesk_core::size_limits::SizeExceeded;
use frontdesk_desk_store::attachments::AttachmentError;
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_proto::convert::ConvertError;
use frontdesk_rpc::ApiError;
use tokio::task::JoinError;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DeskError {
    /// A value is invalid, for the given reason.
    #[error("{0}")]
    Invalid(String),
    /// Like `Invalid`, for a person to read.
    #[error("{0}")]
    InvalidValue(Problem),
    /// The name is already in use.
    #[error("{}", problem::in_use(.0))]
    Taken(&'static str),
    #[error("no such {0}")]
    NotFound(&'static str),
    /// The caller may not do this, for the given reason.
    #[error("{0}")]
    Forbidden(String),
    #[error("{}", problem::stale_configuration(.current, .expected))]
    StaleVersion { expected: u32, current: u32 },
    /// Another call changed the data at the same time, or the store is unavailable. Try again.
    #[error("unavailable: {0}")]
    Unavailable(String),
    /// The error of another role, or one that only clients need to tell apart.
    #[error(transparent)]
    Api(#[from] ApiError),
    /// Caused by a bug or a damaged file.
    #[error("{0}")]
    Internal(String),
}

impl From<DeskStoreError> for DeskError {
    fn from(error: DeskStoreError) -> Self {
        match error {
            DeskStoreError::Taken(object) => Self::Taken(object),
            DeskStoreError::Missing(object) => Self::NotFound(object),
            DeskStoreError::VersionConflict { .. } | DeskStoreError::Unavailable(_) => {
                Self::Unavailable(error.to_string())
            }
            DeskStoreError::Damaged(_) => Self::Internal(error.to_string()),
        }
    }
}

impl From<InvalidId> for DeskError {
    fn from(error: InvalidId) -> Self {
        Self::Invalid(error.to_string())
    }
}

impl From<CommandError> for DeskError {
    fn from(error: CommandError) -> Self {
        Self::Api(error.into())
    }
}

impl From<SizeExceeded> for DeskError {
    fn from(exceeded: SizeExceeded) -> Self {
        Self::Api(exceeded.into())
    }
}

impl From<Problem> for DeskError {
    fn from(problem: Problem) -> Self {
        Self::InvalidValue(problem)
    }
}

impl From<AttachmentError> for DeskError {
    fn from(error: AttachmentError) -> Self {
        Self::Unavailable(error.to_string())
    }
}

/// The work of `spawn_blocking` has panicked.
impl From<JoinError> for DeskError {
    fn from(error: JoinError) -> Self {
        Self::Internal(error.to_string())
    }
}

/// The desk converts only events that Frontdesk has written, so the caller is not at fault.
impl From<ConvertError> for DeskError {
    fn from(error: ConvertError) -> Self {
        Self::Internal(error.to_string())
    }
}

/// The gateway has checked the form of each request, so the bytes are Frontdesk's own.
impl From<prost::DecodeError> for DeskError {
    fn from(error: prost::DecodeError) -> Self {
        Self::Internal(error.to_string())
    }
}

impl From<DeskError> for ApiError {
    fn from(error: DeskError) -> Self {
        match error {
            DeskError::Invalid(reason) => Self::InvalidArgument(reason),
            DeskError::InvalidValue(problem) => Self::InvalidValue(problem.into()),
            DeskError::Taken(object) => Self::Conflict(problem::in_use(object).into()),
            DeskError::StaleVersion { expected, current } => {
                Self::Conflict(problem::stale_configuration(current, expected).into())
            }
            DeskError::Forbidden(reason) => Self::Forbidden(reason),
            DeskError::NotFound(object) => Self::NotFound(object.into()),
            DeskError::Unavailable(reason) => Self::unavailable(reason),
            DeskError::Api(error) => error,
            DeskError::Internal(reason) => Self::Internal(reason),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_of_the_store_reaches_a_client_alike_on_both_ways() {
        for error in [
            DeskStoreError::Taken("name"),
            DeskStoreError::Missing("site"),
            DeskStoreError::VersionConflict { entity: "site", stored_version: 2 },
            DeskStoreError::Unavailable("full".into()),
            DeskStoreError::Damaged("odd".into()),
        ] {
            assert_eq!(ApiError::from(error.clone()), ApiError::from(DeskError::from(error)));
        }
    }
}
