//! Health routes for load balancers. Metrics must not be served here, because every client could
//! read them.

use crate::admission::AdmissionState;
use crate::deps::CALL_DEADLINE;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use std::sync::Arc;

pub(super) async fn serve_liveness() -> &'static str {
    "ok\n"
}

/// Whether the process can serve. The body names the part that cannot.
pub(super) async fn serve_readiness(State(shared): State<Arc<AdmissionState>>) -> Response {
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
