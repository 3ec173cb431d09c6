//! Converts errors to HTTP responses: a `v1.Error` as JSON with the matching status.

use crate::admission::token_refusal::TokenRefusal;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use frontdesk_core::ids::InvalidId;
use frontdesk_core::limits::LimitExceeded;
use frontdesk_proto::client_errors;
use frontdesk_proto::convert::duration_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde::Serialize;
use std::collections::BTreeMap;
use std::time::Duration;
use tonic::Code;

#[derive(Debug)]
pub(crate) struct HttpError {
    status: StatusCode,
    error: ApiError,
    /// `Error.reason` of the schema.
    reason: Option<&'static str>,
    details: BTreeMap<String, String>,
}

impl HttpError {
    /// An error with a more specific status than its code implies.
    pub(crate) fn with_status(status: StatusCode, error: ApiError) -> Self {
        Self { status, error, reason: None, details: BTreeMap::new() }
    }
}

impl From<ApiError> for HttpError {
    fn from(error: ApiError) -> Self {
        let status = StatusCode::from_u16(client_errors::client_status_codes(&error).2)
            .unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        Self { status, error, reason: None, details: BTreeMap::new() }
    }
}

impl From<TokenRefusal> for HttpError {
    fn from(TokenRefusal { error, reason, details }: TokenRefusal) -> Self {
        Self { reason, details, ..Self::from(error) }
    }
}

impl From<LimitExceeded> for HttpError {
    fn from(refusal: LimitExceeded) -> Self {
        ApiError::from(refusal).into()
    }
}

impl From<InvalidId> for HttpError {
    fn from(error: InvalidId) -> Self {
        ApiError::from(error).into()
    }
}

impl IntoResponse for HttpError {
    fn into_response(self) -> Response {
        if let ApiError::Internal(_) = self.error {
            tracing::error!(
                event = "gateway.http_request_failed",
                error = %self.error,
                "HTTP request failed with an internal error"
            );
        }
        let reason = self.reason.unwrap_or_default().to_owned();
        let details = self.details.into_iter().collect();
        let body =
            v1::Error { reason, details, ..client_errors::error_to_client_error(&self.error) };
        error_response(self.status, &body, self.error.retry_after())
    }
}

/// The answer to a call that failed with a gRPC status.
pub(crate) fn grpc_status_to_response(status: &tonic::Status) -> Response {
    let (code, http_status) = match status.code() {
        Code::InvalidArgument => (v1::ErrorCode::InvalidArgument, StatusCode::BAD_REQUEST),
        Code::Unauthenticated => (v1::ErrorCode::Unauthenticated, StatusCode::UNAUTHORIZED),
        Code::PermissionDenied => (v1::ErrorCode::PermissionDenied, StatusCode::FORBIDDEN),
        Code::NotFound => (v1::ErrorCode::NotFound, StatusCode::NOT_FOUND),
        Code::FailedPrecondition => (v1::ErrorCode::FailedPrecondition, StatusCode::CONFLICT),
        Code::ResourceExhausted => (v1::ErrorCode::RateLimited, StatusCode::TOO_MANY_REQUESTS),
        Code::Unavailable => (v1::ErrorCode::Unavailable, StatusCode::SERVICE_UNAVAILABLE),
        Code::Unimplemented => (v1::ErrorCode::Unimplemented, StatusCode::NOT_IMPLEMENTED),
        _ => (v1::ErrorCode::Internal, StatusCode::INTERNAL_SERVER_ERROR),
    };
    let retry_after = client_errors::grpc_retry_delay(status);
    let body = v1::Error {
        code: code.into(),
        message: status.message().to_owned(),
        retryable: retry_after.is_some(),
        retry_after: retry_after.map(duration_to_proto),
        ..v1::Error::default()
    };
    error_response(http_status, &body, retry_after)
}

fn error_response(status: StatusCode, body: &v1::Error, retry_after: Option<Duration>) -> Response {
    let mut response = json_response(status, body);
    if let Some(wait) = retry_after {
        // Whole seconds, rounded up. An earlier retry would be refused again.
        let seconds = wait.as_millis().div_ceil(1_000);
        if let Ok(value) = HeaderValue::from_str(&seconds.to_string()) {
            response.headers_mut().insert(header::RETRY_AFTER, value);
        }
    }
    if status == StatusCode::UNAUTHORIZED {
        let bearer = HeaderValue::from_static("Bearer");
        response.headers_mut().insert(header::WWW_AUTHENTICATE, bearer);
    }
    response
}

/// The answer to a request that is refused before it reaches a route. Any page may read it.
pub(crate) fn build_refusal_response(refusal: LimitExceeded) -> Response {
    let headers = [
        (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*"),
        (header::ACCESS_CONTROL_EXPOSE_HEADERS, "retry-after"),
        (header::CACHE_CONTROL, "no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (headers, HttpError::from(ApiError::from(refusal))).into_response()
}

pub(crate) fn json_response(status: StatusCode, body: &impl Serialize) -> Response {
    match serde_json::to_vec(body) {
        Ok(bytes) => (status, [(header::CONTENT_TYPE, "application/json")], bytes).into_response(),
        Err(error) => {
            tracing::error!(
                event = "gateway.response_encoding_failed",
                %error,
                "failed to encode response as JSON, answering with status 500"
            );
            StatusCode::INTERNAL_SERVER_ERROR.into_response()
        }
    }
}
