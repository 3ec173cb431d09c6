//! A refused request for a token, with the reason by which clients tell its causes apart.

use frontdesk_core::limits::LimitExceeded;
use frontdesk_proto::client_errors::error_to_client_grpc_status;
use frontdesk_rpc::ApiError;
use std::collections::BTreeMap;
use tonic::Status;
use tonic::metadata::MetadataValue;

#[derive(Debug)]
pub(crate) struct TokenRefusal {
    pub(crate) error: ApiError,
    /// `Error.reason` of the schema.
    pub(crate) reason: Option<&'static str>,
    /// `Error.details` of the schema.
    pub(crate) details: BTreeMap<String, String>,
}

impl TokenRefusal {
    pub(crate) fn with_reason(reason: &'static str, error: ApiError) -> Self {
        Self { reason: Some(reason), ..error.into() }
    }
}

impl From<ApiError> for TokenRefusal {
    fn from(error: ApiError) -> Self {
        Self { error, reason: None, details: BTreeMap::new() }
    }
}

impl From<LimitExceeded> for TokenRefusal {
    fn from(refusal: LimitExceeded) -> Self {
        ApiError::from(refusal).into()
    }
}

impl From<TokenRefusal> for Status {
    fn from(refusal: TokenRefusal) -> Self {
        let mut status = error_to_client_grpc_status(&refusal.error);
        if let Some(reason) = refusal.reason {
            status.metadata_mut().insert("frontdesk-reason", MetadataValue::from_static(reason));
        }
        status
    }
}
