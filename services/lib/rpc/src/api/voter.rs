//! Calls that a voter of the presence group answers.

use super::cluster_view::ClusterView;
use crate::ApiError;
use async_trait::async_trait;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{NodeId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{
    AgentDelta, AgentKey, AgentView, ClusterNode, GroupIdentity, PresenceAction, PresenceReply,
    RequestId, RoleShard, ShardPlacement,
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use tokio::sync::mpsc;

/// Founding voters have fixed ids. An id is never reused.
pub type VoterId = u64;

/// A change of the group's members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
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
#[derive(Debug, Default)]
pub struct ClusterUpdate {
    /// All members, if any of them changed.
    pub nodes: Option<Vec<ClusterNode>>,
    /// Shards that have a new owner or are about to get one.
    pub placements: Vec<(RoleShard, ShardPlacement)>,
    pub agents: Vec<AgentDelta>,
    /// Set in every update.
    pub active_format: DataFormat,
    /// Set in every update, once format 2 is active.
    pub identity: Option<GroupIdentity>,
}

/// Starts a stream of updates from the presence group. The first update is complete, later ones
/// contain only changes. The argument says whether they include the agents.
pub type GroupUpdateStreamFn =
    dyn Fn(bool) -> mpsc::Receiver<Result<ClusterUpdate, ApiError>> + Send + Sync;

pub type PresenceProposal = (RequestId, PresenceAction);

/// A voter of the presence group. Any voter can be asked; it forwards to the leader where
/// needed.
#[async_trait]
pub trait Voter: Send + Sync + 'static {
    /// Asks the group to carry out an action. Repeating it with the same request id has no
    /// further effect.
    async fn propose_action(
        &self,
        request: RequestId,
        action: PresenceAction,
    ) -> Result<PresenceReply, ApiError>;

    /// Like `propose_action`, with one write to the log for all actions.
    async fn propose_actions(
        &self,
        proposals: Vec<PresenceProposal>,
    ) -> Result<Vec<PresenceReply>, ApiError>;

    /// One agent; `None` if the agent has never connected. Linearizable.
    async fn find_agent_view(&self, key: &AgentKey) -> Result<Option<AgentView>, ApiError>;

    /// The agents of a site; `None` selects all sites. Linearizable.
    async fn list_agent_views(&self, site: Option<SiteId>)
    -> Result<Vec<Arc<AgentView>>, ApiError>;

    /// Reports that a node is alive. Returns false if the group does not know the node.
    async fn report_heartbeat(&self, node: &NodeId) -> Result<bool, ApiError>;

    /// Nodes and the placement of shards. Linearizable.
    async fn read_cluster_view(&self) -> Result<ClusterView, ApiError>;

    /// The leader, the voters and the progress of the log, as this voter sees them.
    async fn read_group_status(&self) -> Result<PresenceGroupStatus, ApiError>;

    /// The clock of the voter's own machine.
    async fn read_system_time(&self) -> Result<Timestamp, ApiError>;

    /// Changes the group's members. Returns the id of the affected voter.
    async fn change_voters(&self, change: MembershipChange) -> Result<VoterId, ApiError>;
}
