//! Selects the process that receives a call, and the call's deadline.

use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::presence::NodeRole;
use std::time::Duration;

/// Covers all attempts of a call.
const DEFAULT_CALL_DEADLINE: Duration = Duration::from_secs(4);

/// Selects the process that answers a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CallTarget {
    ShardOwner(NodeRole, ShardId),
    /// Any live process of a role.
    AnyNode(NodeRole),
    /// Every live process of a role. Their answers must be Protobuf lists, which are joined.
    EveryNode(NodeRole),
    /// The process that the client was created for.
    ConnectedProcess,
}

#[derive(Debug, Clone)]
pub(crate) struct CallRoute {
    pub(crate) target: CallTarget,
    pub(crate) deadline: Duration,
}

impl CallRoute {
    pub(crate) fn from_target(target: CallTarget) -> Self {
        Self { target, deadline: DEFAULT_CALL_DEADLINE }
    }

    pub(crate) fn to_connected_process() -> Self {
        Self::from_target(CallTarget::ConnectedProcess)
    }

    pub(crate) fn to_site_owner(role: NodeRole, site_id: &SiteId) -> Self {
        Self::from_target(CallTarget::ShardOwner(role, ShardId::of_site(site_id)))
    }

    pub(crate) fn to_conversation_owner(conversation_id: ConversationId) -> Self {
        Self::from_target(CallTarget::ShardOwner(
            NodeRole::Sessions,
            ShardId::of_conversation(conversation_id),
        ))
    }

    pub(crate) fn with_deadline(self, deadline: Duration) -> Self {
        Self { deadline, ..self }
    }
}
