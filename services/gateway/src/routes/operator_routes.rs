//! Routes for load balancers and developers: health and the API description. Metrics must not be
//! served here, because every client could read them.

use crate::gateway_state::{CALL_DEADLINE, GatewayState};
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use std::sync::Arc;

/// The OpenAPI 3.1 description of every route.
pub(crate) const OPENAPI_JSON: &str = include_str!("../api/openapi.json");

pub(crate) async fn serve_liveness() -> &'static str {
    "ok\n"
}

/// Whether the process can serve. The body names the part that cannot.
pub(crate) async fn serve_readiness(State(shared): State<Arc<GatewayState>>) -> Response {
    if shared.is_draining() {
        return (StatusCode::SERVICE_UNAVAILABLE, "stopping\n").into_response();
    }
    match tokio::time::timeout(CALL_DEADLINE, (shared.deps.check_readiness)()).await {
        Ok(Ok(())) => "ok\n".into_response(),
        Ok(Err(part)) => {
            (StatusCode::SERVICE_UNAVAILABLE, format!("not ready: {part}\n")).into_response()
        }
        Err(_) => {
            (StatusCode::SERVICE_UNAVAILABLE, "not ready: a check timed out\n").into_response()
        }
    }
}

pub(crate) async fn serve_openapi_of_all_routes() -> Response {
    ([(header::CONTENT_TYPE, "application/json")], OPENAPI_JSON).into_response()
}
