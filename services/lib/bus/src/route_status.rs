//! The state of a process's bus, for the debug page `bus`. Contains numbers and gateway names,
//! never the content of deliveries.

use serde::Serialize;

/// The batches to or from one gateway. The field names are the columns of the debug page.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct GatewayRouteStatus {
    /// `outgoing` or `incoming`, seen from this process.
    pub direction: &'static str,
    pub gateway: String,
    /// Whether batches arrive, as far as this process knows.
    pub connected: bool,
    pub waiting_batches: usize,
    pub waiting_bytes: usize,
    /// Age of the latest probe that came back. Only for subscriptions.
    pub probe_age_ms: Option<u64>,
    /// Whether the gateway receives its deliveries without Redis.
    pub direct_delivery: bool,
}

impl GatewayRouteStatus {
    pub(crate) fn new_outgoing_status(
        gateway: &impl ToString,
        connected: bool,
        (waiting_batches, waiting_bytes): (usize, usize),
    ) -> Self {
        Self {
            direction: "outgoing",
            gateway: gateway.to_string(),
            connected,
            waiting_batches,
            waiting_bytes,
            probe_age_ms: None,
            direct_delivery: false,
        }
    }

    pub(crate) fn new_incoming_status(
        gateway: &impl ToString,
        connected: bool,
        waiting: (usize, usize),
    ) -> Self {
        Self { direction: "incoming", ..Self::new_outgoing_status(gateway, connected, waiting) }
    }
}
