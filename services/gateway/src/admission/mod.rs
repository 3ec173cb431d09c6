//! The lowest layer: the listener, the budgets, and the form of rejections.

pub(crate) mod busy_time;
pub(crate) mod call_rejection;
pub(crate) mod call_traces;
pub(crate) mod client_json;
pub(crate) mod file_transfers;
pub(crate) mod health;
pub(crate) mod http_error;
pub(crate) mod limiter;
pub(crate) mod listener;
pub(crate) mod login_throttle;
pub(crate) mod media_types;
pub(crate) mod overload;
pub(crate) mod peer_address;
pub(crate) mod read_turns;
pub(crate) mod response_headers;
pub(crate) mod route_list;
pub(crate) mod small_bodies;
#[cfg(test)]
mod tls_tests;

use crate::deps::GatewayDeps;
use crate::settings::GatewaySettings;
use frontdesk_core::time::Timestamp;
use frontdesk_runtime::Supervisor;
use limiter::Limiter;
use login_throttle::NetworkLoginThrottle;
use overload::OverloadGuard;
use read_turns::ReadTurns;
use route_list::RouteList;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio_util::sync::CancellationToken;

pub(crate) struct AdmissionState {
    pub(crate) settings: GatewaySettings,
    pub(crate) deps: GatewayDeps,
    pub(crate) limiter: Limiter,
    pub(crate) overload: OverloadGuard,
    pub(crate) read_turns: ReadTurns,
    pub(crate) login_throttle: NetworkLoginThrottle,
    /// Owns all tasks of the gateway.
    pub(crate) tasks: Supervisor,
    /// Cancelled when the gateway stops.
    pub(crate) stopping: CancellationToken,
    /// Set when a planned stop has begun.
    draining: AtomicBool,
}

impl AdmissionState {
    pub(crate) fn new(settings: GatewaySettings, deps: GatewayDeps) -> Arc<Self> {
        let tasks = Supervisor::with_grace(Duration::from_secs(settings.stop_grace_seconds));
        Arc::new(Self {
            limiter: Limiter::new(&settings),
            overload: OverloadGuard::new(settings.overload_delay_ms),
            read_turns: ReadTurns::default(),
            login_throttle: NetworkLoginThrottle::default(),
            settings,
            deps,
            stopping: tasks.stop_token(),
            tasks,
            draining: AtomicBool::new(false),
        })
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.deps.clock.now()
    }

    /// Rejects new clients from now on.
    pub(crate) fn begin_draining(&self) {
        self.draining.store(true, Ordering::Relaxed);
    }

    /// Whether new clients are rejected.
    pub(crate) fn is_draining(&self) -> bool {
        self.draining.load(Ordering::Relaxed) || self.stopping.is_cancelled()
    }
}

pub(crate) fn routes(shared: Arc<AdmissionState>) -> RouteList {
    RouteList::untraced()
        .add_get_route("/livez", health::serve_liveness)
        .add_get_route("/readyz", health::serve_readiness)
        .with_state(shared)
}
