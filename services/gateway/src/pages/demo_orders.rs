//! The demo shop's server: a card with orders, and the actions that read and change them. It checks
//! no signature, because its orders are invented. A restart undoes all changes.

use super::built_pages::page_not_found;
use super::state::PagesState;
use crate::admission::http_error::{HttpError, json_response};
use crate::admission::small_bodies::read_limited_body;
use axum::body::Body;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use serde_json::{Value, json};
use std::sync::Arc;

const MAX_REQUEST_BYTES: usize = 16 * 1024;

pub(super) async fn serve_demo_orders(
    State(shared): State<Arc<PagesState>>,
    body: Body,
) -> Result<Response, HttpError> {
    if shared.settings.demo.is_none() {
        return Ok(page_not_found());
    }

    let body = read_limited_body(body, MAX_REQUEST_BYTES).await?;
    let request: Value = serde_json::from_slice(&body).unwrap_or_default();
    let answer = shared.demo_orders.lock().answer_shop_request(&request);
    Ok(match answer {
        Ok(answer) => json_response(StatusCode::OK, &answer),
        Err(error) => json_response(StatusCode::UNPROCESSABLE_ENTITY, &json!({ "error": error })),
    })
}
