//! Reads request bodies that are small enough to be held in memory.

use super::http_error::HttpError;
use axum::body::Body;
use axum::http::StatusCode;
use bytes::Bytes;
use frontdesk_rpc::ApiError;
use http_body_util::{BodyExt as _, LengthLimitError, Limited};

pub(crate) async fn read_limited_body(body: Body, max_bytes: usize) -> Result<Bytes, HttpError> {
    let collected = Limited::new(body, max_bytes).collect().await.map_err(|error| {
        let (status, problem) = if error.is::<LengthLimitError>() {
            (StatusCode::PAYLOAD_TOO_LARGE, "the body is too large")
        } else {
            (StatusCode::REQUEST_TIMEOUT, "the body is incomplete")
        };
        HttpError::with_status(status, ApiError::InvalidArgument(problem.into()))
    })?;
    Ok(collected.to_bytes())
}
