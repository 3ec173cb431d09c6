//! What the role gets from the process that starts it.

use frontdesk_bus::Bus;
use frontdesk_rpc::{Desk, Presence, Queueing, Sessions, ShardOwnership};
use frontdesk_runtime::clock::Clock;
use std::sync::Arc;

/// The other roles and parts that this role needs.
#[derive(Clone)]
pub struct RoutingDeps {
    pub sessions: Arc<dyn Sessions>,
    pub presence: Arc<dyn Presence>,
    pub queueing: Arc<dyn Queueing>,
    pub desk: Arc<dyn Desk>,
    /// Connects to the agents' gateways.
    pub bus: Arc<dyn Bus>,
    /// The shards of sites that this node matches.
    pub owned_shards: ShardOwnership,
    pub clock: Arc<dyn Clock>,
}
