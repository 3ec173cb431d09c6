//! The health listener: plain HTTP for probes, metrics and operators. It must never listen on the
//! address that clients reach. Everything that changes the process or shows more than numbers
//! requires the admin token.

mod admin_token;
mod debug;
mod log_level;
mod security_headers;
mod state;

pub(crate) use admin_token::{AdminToken, AdminTokenTooShort};
pub(crate) use debug::{DebugPages, GatewayInspectorCell, format_cell, ordered_field_names};

use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::IntoResponse;
use axum::routing::get;
use frontdesk_core::ids::ConversationId;
use frontdesk_runtime::{Supervisor, supervision};
use frontdesk_store::journal::Journal;
pub(crate) use state::HealthListenerState;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::net::TcpListener;
use uuid::Uuid;

/// Limit for a readiness check.
const READINESS_DEADLINE: Duration = Duration::from_secs(1);

/// Serves in a task that belongs to `tasks`. Returns the address with its real port.
pub(crate) async fn serve_health_listener(
    address: SocketAddr,
    state: HealthListenerState,
    tasks: &Supervisor,
) -> Result<SocketAddr, std::io::Error> {
    let listener = TcpListener::bind(address).await.map_err(|error| {
        let text = format!("cluster.health_listen: cannot listen on {address}: {error}");
        std::io::Error::new(error.kind(), text)
    })?;
    let router = build_health_router(state);
    let address = listener.local_addr()?;

    let stop = tasks.stop_token();
    tasks.spawn_vital("health.listener", async move {
        let served = axum::serve(listener, router).with_graceful_shutdown(stop.cancelled_owned());
        if let Err(error) = served.await {
            tracing::error!(
                event = "telemetry.listener_failed",
                %error,
                "health listener failed, health checks and metrics are unavailable"
            );
        }
    });
    Ok(address)
}

fn build_health_router(state: HealthListenerState) -> Router {
    let token_check =
        from_fn_with_state(state.admin_token.clone(), admin_token::require_admin_token);
    let guarded = Router::new()
        .route(
            "/admin/log",
            get(log_level::show_log_level)
                .put(log_level::change_log_level)
                .delete(log_level::restore_log_level),
        )
        .route("/debug", get(debug::list_debug_pages))
        .route("/debug/", get(debug::list_debug_pages))
        .route("/debug/style.css", get(debug::serve_style_sheet))
        .route("/debug/{page}", get(debug::show_debug_page));
    #[cfg(debug_assertions)]
    let guarded = guarded.route("/admin/panic/{task}", axum::routing::post(inject_panic));

    Router::new()
        .route("/livez", get(|| async { answer_liveness_request() }))
        .route("/readyz", get(answer_readiness_request))
        .route("/metrics", get(serve_metrics))
        .merge(guarded.route_layer(token_check))
        .layer(from_fn(security_headers::add_security_headers))
        .with_state(state)
}

/// A readiness check: succeeds if the journal can be read.
pub(crate) async fn check_journal_is_readable(journal: &dyn Journal) -> Result<(), String> {
    // Any id works: "not found" also proves that the journal can be read.
    let read = journal.load_conversation_summary(ConversationId::from_uuid(Uuid::max()));
    let answer = tokio::time::timeout(READINESS_DEADLINE, read).await;
    answer.map_err(|_| "the journal does not answer")?.map(drop).map_err(|error| error.to_string())
}

async fn serve_metrics(State(state): State<HealthListenerState>) -> Result<String, StatusCode> {
    // Rendering visits every series, so it must not block a thread that serves clients.
    let rendered = tokio::task::spawn_blocking(move || state.metrics.render_prometheus_text());
    rendered.await.map_err(|_| StatusCode::INTERNAL_SERVER_ERROR)
}

/// A process with a stuck task has left the cluster, and only a restart brings it back.
fn answer_liveness_request() -> (StatusCode, &'static str) {
    if supervision::find_fatal_failure().is_some() {
        return (StatusCode::SERVICE_UNAVAILABLE, "a vital task has failed\n");
    }
    match frontdesk_rpc::find_stuck_shard_task() {
        Some(_) => (StatusCode::SERVICE_UNAVAILABLE, "a shard's task is stuck\n"),
        None => (StatusCode::OK, "ok\n"),
    }
}

async fn answer_readiness_request(State(state): State<HealthListenerState>) -> impl IntoResponse {
    match supervision::check_tasks_are_running().and((state.readiness)().await) {
        Ok(()) => (StatusCode::OK, "ready\n".to_owned()),
        Err(missing) => (StatusCode::SERVICE_UNAVAILABLE, format!("{missing}\n")),
    }
}

/// For the tests of supervision. Optimised builds do not have this route.
#[cfg(debug_assertions)]
async fn inject_panic(task: axum::extract::Path<String>) -> StatusCode {
    match supervision::inject_panic(&task) {
        0 => StatusCode::NOT_FOUND,
        _ => StatusCode::ACCEPTED,
    }
}
