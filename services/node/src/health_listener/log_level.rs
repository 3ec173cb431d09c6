//! `/admin/log`: shows the log levels, and changes them for a limited time.

use super::state::HealthListenerState;
use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use frontdesk_telemetry::LogLevelStatus;
use serde::Deserialize;
use std::time::Duration;

/// Duration of a change if the request does not specify one.
const DEFAULT_CHANGE_SECONDS: u64 = 600;

/// The request's parameters.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct LogLevelRequest {
    /// Directives, as in the settings.
    level: String,
    #[serde(default = "default_change_seconds")]
    seconds: u64,
}

fn default_change_seconds() -> u64 {
    DEFAULT_CHANGE_SECONDS
}

pub(super) async fn show_log_level(
    State(state): State<HealthListenerState>,
) -> Json<LogLevelStatus> {
    Json(state.logs.current_level())
}

pub(super) async fn change_log_level(
    State(state): State<HealthListenerState>,
    Json(request): Json<LogLevelRequest>,
) -> Result<Json<LogLevelStatus>, (StatusCode, String)> {
    let duration = Duration::from_secs(request.seconds);
    match state.logs.change_level_temporarily(&request.level, duration) {
        Ok(()) => Ok(Json(state.logs.current_level())),
        Err(error) => Err((StatusCode::BAD_REQUEST, format!("{error}\n"))),
    }
}

pub(super) async fn restore_log_level(
    State(state): State<HealthListenerState>,
) -> Json<LogLevelStatus> {
    state.logs.restore_level();
    Json(state.logs.current_level())
}
