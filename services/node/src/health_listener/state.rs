//! The facts about this process that the routes of the health listener share.

use super::admin_token::AdminToken;
use super::debug::DebugPages;
use axum::extract::FromRef;
use frontdesk_gateway::ReadinessCheck;
use frontdesk_telemetry::{LogControl, MetricsHandle};

/// The parts of the process that the health listener shows or changes.
#[derive(Clone)]
pub(crate) struct HealthListenerState {
    pub(crate) metrics: MetricsHandle,
    /// Whether the process can do its work. `Err` names what is missing.
    pub(crate) readiness: ReadinessCheck,
    pub(crate) logs: LogControl,
    pub(crate) admin_token: AdminToken,
    pub(crate) debug: DebugPages,
}

impl FromRef<HealthListenerState> for DebugPages {
    fn from_ref(state: &HealthListenerState) -> Self {
        state.debug.clone()
    }
}
