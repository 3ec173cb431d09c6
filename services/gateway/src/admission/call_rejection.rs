//! A rejected request, with the reason by which clients tell its causes apart.

use frontdesk_desk_rpc::people::WEAK_PASSWORD_PROBLEM;
use frontdesk_desk_rpc::sign_in::RECENT_SIGN_IN_PROBLEM;
use frontdesk_proto::client_errors::{error_to_client_error, grpc_status_with_body};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::collections::BTreeMap;
use tonic::Status;

pub(crate) const RECENT_SIGN_IN_REASON: &str = "recent_sign_in_required";

pub(crate) const GENERATED_PASSWORD_PROBLEM: &str = "this password was generated, so you must \
    replace it first: sign in with a browser and choose your own, or call ChangeOwnPassword";

/// An `ApiError`, such as that of another role, has only its text.
const REASONS_OF_TEXTS: [(&str, &str); 3] = [
    (WEAK_PASSWORD_PROBLEM, "weak_password"),
    (RECENT_SIGN_IN_PROBLEM, RECENT_SIGN_IN_REASON),
    (GENERATED_PASSWORD_PROBLEM, "own_password_required"),
];

pub(crate) fn find_reason(error: &ApiError) -> Option<&'static str> {
    let text = error.to_string();
    let known = REASONS_OF_TEXTS.iter().find(|(problem, _)| text.ends_with(*problem));
    known.map(|(_, reason)| *reason)
}

#[derive(Debug)]
pub(crate) struct CallRejection {
    pub(crate) error: ApiError,
    /// `Error.reason` of the schema.
    pub(crate) reason: Option<&'static str>,
    /// `Error.details` of the schema.
    pub(crate) details: BTreeMap<String, String>,
}

impl CallRejection {
    pub(crate) fn with_reason(reason: &'static str, error: ApiError) -> Self {
        Self { reason: Some(reason), ..error.into() }
    }

    pub(crate) fn to_client_error(&self) -> v1::Error {
        if let ApiError::Internal(_) = self.error {
            tracing::error!(
                event = "gateway.http_request_failed",
                error = %self.error,
                "request failed with an internal error"
            );
        }
        let mut error = error_to_client_error(&self.error);
        error.reason = self.reason.map_or(error.reason, str::to_owned);
        error.details.extend(self.details.clone());
        error
    }
}

impl<E: Into<ApiError>> From<E> for CallRejection {
    fn from(error: E) -> Self {
        let error = error.into();
        Self { reason: find_reason(&error), error, details: BTreeMap::new() }
    }
}

impl From<CallRejection> for Status {
    fn from(rejection: CallRejection) -> Self {
        grpc_status_with_body(&rejection.error, rejection.to_client_error())
    }
}
