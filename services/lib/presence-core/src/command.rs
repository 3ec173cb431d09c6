//! The commands of the presence group, and its answers.

use super::agent_queue_limit::AgentQueueLimit;
use super::agent_view::{AgentProfile, AgentStatus, AgentView};
use super::cluster_nodes::NodeRole;
use super::placement::{PlacedBy, RoleShard, ShardPlacement};
use super::rejection::PresenceRejection;
use derive_more::Display;
use frontdesk_core::cluster::delivery_key::DeliveryKey;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AgentId, ConnectionId, ConversationId, Epoch, NodeId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use strum::IntoStaticStr;
use uuid::Uuid;

/// Identifies a request and all its retries. The caller chooses it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(transparent)]
pub struct RequestId(Uuid);

impl RequestId {
    /// The UUID must be new for each request.
    pub const fn from_uuid(id: Uuid) -> Self {
        Self(id)
    }

    pub const fn as_uuid(self) -> Uuid {
        self.0
    }
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
pub struct AgentKey {
    pub site: SiteId,
    pub agent: AgentId,
}

/// One entry of the Raft log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Display, schemars::JsonSchema)]
#[display("{} {}", action.action_name(), request.0)]
pub struct PresenceCommand {
    /// The outcome is remembered under this id.
    pub request: RequestId,
    /// The leader's time at the proposal.
    pub proposed_at: Timestamp,
    pub action: PresenceAction,
}

/// The change that a command makes.
#[derive(Debug, Clone, PartialEq, Eq)]
#[derive(Serialize, Deserialize, IntoStaticStr, strum::VariantNames, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum PresenceAction {
    /// Only advances the time. Proposed when a deadline is reached or the clock was set back.
    Expire,
    /// A node begins to take part in a role. Older incarnations of the node count as dead.
    JoinNode {
        node: NodeId,
        /// A node with several roles joins once for each.
        role: NodeRole,
        /// `host:port` for other processes; empty within one process.
        address: Arc<str>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        delivery_key: Option<DeliveryKey>,
        /// Must not be older than the active format. The first node of a new group activates it.
        newest_format: DataFormat,
    },
    /// Lets all processes write this format, for good. Every node must know it. Voters are not
    /// nodes, so the proposer must ask them first.
    ActivateFormat { format: DataFormat },
    /// Prepares the takeover of another group's database. The group gets a new id, and every shard
    /// a new epoch above the offset. It needs format 2.
    RenewIdentity { epoch_offset: u64 },
    /// Changes nothing, but an older voter cannot read it.
    #[cfg(feature = "next-format")]
    NextFormat,
    /// Prepares a node for its shutdown.
    DrainNode {
        /// Gets no more shards.
        node: NodeId,
    },
    /// The node is dead or has left. Its connections to agents are removed.
    RemoveNode {
        /// Keeps its shards until they are assigned again.
        node: NodeId,
    },
    /// Assigns shards to a node at once, even if another node owns them. Each gets a new epoch.
    AssignShards {
        role: NodeRole,
        shards: Vec<ShardId>,
        /// Must be a live node of the role.
        node: NodeId,
    },
    /// Asks the owners of shards to finish their work and release them.
    MoveShards {
        role: NodeRole,
        shards: Vec<ShardId>,
        /// Must be a live node of the role. Shards that it already owns stay.
        to: NodeId,
        placed_by: PlacedBy,
    },
    /// An owner has finished its work. Each moving shard goes to its next owner with a new epoch.
    ReleaseShards {
        role: NodeRole,
        /// The current owner.
        node: NodeId,
        /// With the epochs under which the node owned them.
        shards: Vec<(ShardId, Epoch)>,
    },
    /// An agent has connected to a node that has joined.
    Connect {
        key: AgentKey,
        /// From `desk`. Replaces the previous profile.
        profile: AgentProfile,
        gateway: NodeId,
        connection: ConnectionId,
    },
    /// A connection has closed.
    Disconnect {
        key: AgentKey,
        gateway: NodeId,
        /// Harmless if it is unknown.
        connection: ConnectionId,
    },
    /// Sets the status of a connected agent.
    SetStatus {
        key: AgentKey,
        status: AgentStatus,
        /// At most `MAX_STATUS_REASON_BYTES`.
        reason: Arc<str>,
    },
    /// Chooses the grace period of a connected agent.
    SetOnCall { key: AgentKey, on_call: bool },
    /// Reserves slots for an offer, or renews the reservation.
    Reserve {
        key: AgentKey,
        conversation: ConversationId,
        /// Slots, at least 1.
        weight: u32,
        /// The slots become free at this time unless the reservation is confirmed.
        expires_at: Timestamp,
        /// The queue whose limit applies. Absent if there is no limit.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        queue_limit: Option<AgentQueueLimit>,
    },
    /// Makes a reservation permanent until its release.
    Confirm {
        key: AgentKey,
        /// Must have a reservation, or one that expired only a short time ago.
        conversation: ConversationId,
    },
    /// Frees the slots; after a chat, only when the wrap-up is over.
    Release {
        key: AgentKey,
        conversation: ConversationId,
        /// How long the slots of a chat stay taken.
        wrap_up: Millis,
        /// Set if the agent did not answer the offer: the number of missed offers in a row after
        /// which the status becomes `Away`. Absent for any other end, and if there is no such
        /// limit.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        away_after_missed: Option<u32>,
    },
    /// Forgets the agents of a deleted site.
    RemoveSite { site: SiteId },
}

impl PresenceAction {
    /// A short, fixed name for logs and metrics.
    pub fn action_name(&self) -> &'static str {
        self.into()
    }
}

/// The answer to a command. A retry is answered from the current state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Display, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum PresenceReply {
    #[display("done")]
    Done,
    /// Done; this is the agent after the change.
    #[display("agent {} r{}", _0.id, _0.revision)]
    Agent(Arc<AgentView>),
    /// Done; this is the new placement of the shards.
    #[display("{} shards", _0.len())]
    Shards(Vec<(RoleShard, ShardPlacement)>),
    #[display("rejected: {_0}")]
    Rejected(PresenceRejection),
}

/// The result of applying one command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AppliedPresenceCommand {
    pub reply: PresenceReply,
    /// Agents that changed, each once, in their new state.
    pub changed_agents: Vec<Arc<AgentView>>,
    /// Shards that changed their owner, or are about to.
    pub changed_shards: Vec<(RoleShard, ShardPlacement)>,
}
