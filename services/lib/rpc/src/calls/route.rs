//! Selects the process that receives a call, and the call's deadline.

use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_presence_core::NodeRole;
use std::time::Duration;

/// Covers all attempts of a call.
const DEFAULT_CALL_DEADLINE: Duration = Duration::from_secs(4);
const ANSWER_MARGIN: Duration = Duration::from_secs(1);

/// Selects the process that answers a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CallTarget {
    ShardOwner(NodeRole, ShardId),
    /// Any live process of a role.
    AnyNode(NodeRole),
    /// Every live process of a role. Their answers must be lists, which are joined.
    EveryNode(NodeRole),
    /// The process that the client was created for.
    ConnectedProcess,
}

#[derive(Debug, Clone)]
pub struct CallRoute {
    pub target: CallTarget,
    pub deadline: Duration,
}

impl CallRoute {
    pub fn from_target(target: CallTarget) -> Self {
        Self { target, deadline: DEFAULT_CALL_DEADLINE }
    }

    pub fn to_connected_process() -> Self {
        Self::from_target(CallTarget::ConnectedProcess)
    }

    pub fn to_site_owner(role: NodeRole, site_id: &SiteId) -> Self {
        Self::from_target(CallTarget::ShardOwner(role, ShardId::of_site(site_id)))
    }

    pub fn to_conversation_owner(conversation_id: ConversationId) -> Self {
        Self::from_target(CallTarget::ShardOwner(
            NodeRole::Sessions,
            ShardId::of_conversation(conversation_id),
        ))
    }

    /// The longest wait for the answer, also if the role runs in this process. The margin lets a
    /// remote client give up first, because it knows the cause and may have a cached answer.
    pub fn answer_deadline(&self) -> Duration {
        self.deadline + ANSWER_MARGIN
    }

    pub fn with_deadline(self, deadline: Duration) -> Self {
        Self { deadline, ..self }
    }
}
