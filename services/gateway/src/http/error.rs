//! Converts errors to HTTP responses: a `v1.Error` as JSON with the matching status.

use crate::token_refusal::TokenRefusal;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use frontdesk_core::ids::InvalidId;
use frontdesk_core::limits::LimitExceeded;
use frontdesk_proto::client_errors;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde::Serialize;

#[derive(Debug)]
pub(super) struct HttpError {
    status: StatusCode,
    error: ApiError,
    /// `Error.reason` of the schema.
    reason: Option<&'static str>,
}

impl HttpError {
    /// An error with a more specific status than its code implies.
    pub(super) fn with_status(status: StatusCode, error: ApiError) -> Self {
        Self { status, error, reason: None }
    }
}

impl From<ApiError> for HttpError {
    fn from(error: ApiError) -> Self {
        let status = StatusCode::from_u16(client_errors::client_status_codes(&error).2)
            .unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        Self { status, error, reason: None }
    }
}

impl From<TokenRefusal> for HttpError {
    fn from(TokenRefusal { error, reason }: TokenRefusal) -> Self {
        Self { reason, ..Self::from(error) }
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
        let body = v1::Error { reason, ..client_errors::error_to_client_error(&self.error) };
        let mut response = json_response(self.status, &body);
        if let Some(wait) = self.error.retry_after() {
            // Whole seconds, rounded up. An earlier retry would be refused again.
            let seconds = wait.as_millis().div_ceil(1_000);
            if let Ok(value) = HeaderValue::from_str(&seconds.to_string()) {
                response.headers_mut().insert(header::RETRY_AFTER, value);
            }
        }
        if self.status == StatusCode::UNAUTHORIZED {
            let bearer = HeaderValue::from_static("Bearer");
            response.headers_mut().insert(header::WWW_AUTHENTICATE, bearer);
        }
        response
    }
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

pub(super) fn json_response(status: StatusCode, body: &impl Serialize) -> Response {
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

pub(super) async fn unknown_path_error() -> HttpError {
    ApiError::NotFound("this path".into()).into()
}
