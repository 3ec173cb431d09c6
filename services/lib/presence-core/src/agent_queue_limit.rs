//! The limit of a queue for each agent. A reservation names its queue only if there is such a
//! limit.

use frontdesk_core::ids::QueueId;
use serde::{Deserialize, Serialize};

/// The queue of a reservation, and its limit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct AgentQueueLimit {
    pub queue: QueueId,
    /// How many of its conversations an agent may have at once, including those in wrap-up. The
    /// agent's own limit applies as well.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_per_agent: Option<u32>,
}
