//! Calls that a voter of the presence group answers.

use crate::ClusterView;
use crate::calls::{CallRoute, role_calls};
use crate::cluster::VoterClient;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{NodeId, SiteId};
use frontdesk_core::presence::{
    AgentDelta, AgentKey, AgentView, ClusterNode, PresenceAction, PresenceReply, RequestId,
    RoleShard, ShardPlacement,
};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use std::time::Duration;

/// Founding voters have fixed ids. An id is never reused.
pub type VoterId = u64;

/// A change of the group's members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MembershipChange {
    /// Adds the process at this address as a learner, which has no vote. An address that is already
    /// a member keeps its id.
    AddLearner {
        /// `host:port` of its internal listener.
        address: String,
    },
    /// Gives a learner a vote.
    Promote {
        /// Must be a learner.
        voter: VoterId,
    },
    /// Removes a member from the group.
    Remove {
        /// A voter or a learner.
        voter: VoterId,
    },
    /// Makes a voter the leader.
    TransferLeadership {
        /// Must be a voter.
        voter: VoterId,
    },
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VoterStatus {
    pub id: VoterId,
    pub address: String,
    /// False for a learner.
    pub can_vote: bool,
    /// Number of log entries it lacks; only the leader knows this.
    pub lag_entries: Option<u64>,
    /// Milliseconds since its last answer to the leader; only the leader knows this.
    pub silent_ms: Option<u64>,
}

/// The presence group as one voter sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PresenceGroupStatus {
    /// The voter that reports this status.
    pub reported_by: VoterId,
    pub leader: Option<VoterId>,
    pub term: u64,
    /// Index of the last log entry on this voter.
    pub last_log_index: u64,
    /// Index of the last applied entry on this voter.
    pub applied_index: u64,
    /// Index of the last entry in this voter's snapshot.
    pub snapshot_index: u64,
    /// Whether a membership change is in progress.
    pub membership_changing: bool,
    /// Voters and learners.
    pub voters: Vec<VoterStatus>,
    /// The reporting voter's current time.
    pub now: Timestamp,
}

/// An update from the presence group. The first one is complete, later ones contain only changes.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ClusterUpdate {
    /// All members, if any of them changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nodes: Option<Vec<ClusterNode>>,
    /// Shards that have a new owner or are about to get one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub placements: Vec<(RoleShard, ShardPlacement)>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub agents: Vec<AgentDelta>,
    /// Set in every update.
    pub active_format: DataFormat,
}

pub type PresenceProposal = (RequestId, PresenceAction);

/// Covers all attempts of a proposal: an election takes about a second.
const PROPOSE_DEADLINE: Duration = Duration::from_secs(5);
/// A list may contain 100,000 agents.
const LIST_AGENTS_DEADLINE: Duration = Duration::from_secs(5);
/// A learner may have to load a snapshot first.
const CHANGE_VOTERS_DEADLINE: Duration = Duration::from_secs(15);
const HEARTBEAT_DEADLINE: Duration = Duration::from_secs(2);

role_calls! {
    "frontdesk.internal.v1.Voter", VoterClient;
    /// A voter of the presence group. Any voter can be asked; it forwards to the leader where
    /// needed.
    pub trait Voter {
        /// Asks the group to carry out an action. Repeating it with the same request id has no
        /// further effect.
        async fn propose_action(request: RequestId, action: PresenceAction) -> PresenceReply
            => CallRoute::to_connected_process().with_deadline(PROPOSE_DEADLINE);

        /// Like `propose_action`, with one write to the log for all actions.
        async fn propose_actions(proposals: Vec<PresenceProposal>) -> Vec<PresenceReply>
            => CallRoute::to_connected_process().with_deadline(PROPOSE_DEADLINE);

        /// Linearizable.
        async fn find_agent_view(&key: AgentKey) -> Option<AgentView>
            => CallRoute::to_connected_process();

        /// The agents of a site; `None` selects all sites. Linearizable.
        async fn list_agent_views(site: Option<SiteId>) -> Vec<Arc<AgentView>>
            => CallRoute::to_connected_process().with_deadline(LIST_AGENTS_DEADLINE);

        /// Reports that a node is alive. Returns false if the group does not know the node.
        async fn report_heartbeat(&node: NodeId) -> bool
            => CallRoute::to_connected_process().with_deadline(HEARTBEAT_DEADLINE);

        /// Nodes and the placement of shards. Linearizable.
        async fn read_cluster_view() -> ClusterView
            => CallRoute::to_connected_process();

        async fn read_group_status() -> PresenceGroupStatus
            => CallRoute::to_connected_process();

        /// The clock of the voter's own machine.
        async fn read_system_time() -> Timestamp
            => CallRoute::to_connected_process();

        /// Changes the group's members. Returns the id of the affected voter.
        async fn change_voters(change: MembershipChange) -> VoterId
            => CallRoute::to_connected_process().with_deadline(CHANGE_VOTERS_DEADLINE);
    }
}
