//! Converts errors to HTTP responses: a `v1.Error` as JSON with the matching status.

use crate::admission::call_rejection::CallRejection;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use frontdesk_core::limits::LimitExceeded;
use frontdesk_proto::client_errors;
use frontdesk_rpc::ApiError;
use serde::Serialize;

#[derive(Debug)]
pub(crate) struct HttpError {
    status: StatusCode,
    rejection: CallRejection,
}

impl HttpError {
    /// An error with a more specific status than its code implies.
    pub(crate) fn with_status(status: StatusCode, error: ApiError) -> Self {
        Self { status, rejection: error.into() }
    }
}

impl<E: Into<CallRejection>> From<E> for HttpError {
    fn from(error: E) -> Self {
        let rejection: CallRejection = error.into();
        let status = StatusCode::from_u16(client_errors::client_status_codes(&rejection.error).2);
        Self { status: status.unwrap_or(StatusCode::INTERNAL_SERVER_ERROR), rejection }
    }
}

/// For the code that gRPC shares with an HTTP route.
impl From<HttpError> for tonic::Status {
    fn from(error: HttpError) -> Self {
        error.rejection.into()
    }
}

impl IntoResponse for HttpError {
    fn into_response(self) -> Response {
        let Self { status, rejection } = self;
        let mut response = json_response(status, &rejection.to_client_error());
        if let Some(seconds) = rejection.error.retry_after_seconds() {
            response.headers_mut().insert(header::RETRY_AFTER, seconds.into());
        }
        if status == StatusCode::UNAUTHORIZED {
            let bearer = HeaderValue::from_static("Bearer");
            response.headers_mut().insert(header::WWW_AUTHENTICATE, bearer);
        }
        response
    }
}

/// The answer to a request that is rejected before it reaches a route. Any page may read it.
pub(crate) fn build_rejection_response(rejection: LimitExceeded) -> Response {
    let headers = [
        (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*"),
        (header::ACCESS_CONTROL_EXPOSE_HEADERS, "retry-after"),
        (header::CACHE_CONTROL, "no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    (headers, HttpError::from(rejection)).into_response()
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

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn retry_after_is_rounded_up_and_never_zero() {
        for (nanos, seconds) in [(0, "1"), (1, "1"), (1_000_000_000, "1"), (1_000_000_001, "2")] {
            let error = ApiError::RateLimited { retry_after: Duration::from_nanos(nanos) };
            let response = HttpError::from(error).into_response();
            assert_eq!(response.headers()[header::RETRY_AFTER], seconds, "{nanos} ns");
        }
    }
}
