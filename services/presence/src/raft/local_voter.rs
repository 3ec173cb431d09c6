//! The work of one voter. If it is the leader, it carries out requests itself. Otherwise it
//! forwards them to the leader.

use super::applied_state::AppliedState;
use super::encoding::{decode_json, encode_json};
use super::types::TypeConfig;
use super::{
    GroupError, GroupSettings, RaftTransport, VoterAddress, VoterRequest, VoterRequestKind, storage,
};
use crate::raft::node_liveness::NodeLiveness;
use frontdesk_core::ids::NodeId;
use frontdesk_core::presence::{PresenceCommand, PresenceReply};
use frontdesk_rpc::api::voter::{PresenceProposal, VoterId};
use frontdesk_runtime::clock::Clock;
use futures::TryStreamExt as _;
use openraft::ReadPolicy;
use openraft::async_runtime::WatchReceiver as _;
use openraft::errors::{
    ClientWriteError, Fatal, ForwardToLeader, LinearizableReadError, RaftError,
};
use openraft::raft::WriteOption;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep};

/// Pause before searching for a leader again. An election takes at least 600 ms.
const LEADER_SEARCH_PAUSE: Duration = Duration::from_millis(50);

pub(crate) type Raft = openraft::Raft<TypeConfig, super::storage::StateMachine>;

/// The parts of a voter. Its methods have no deadlines of their own; callers must set them.
pub(crate) struct LocalVoter {
    pub(crate) id: VoterId,
    pub(crate) settings: GroupSettings,
    pub(crate) raft: Raft,
    pub(crate) applied_state: Arc<AppliedState>,
    pub(crate) writer: storage::RaftFileWriter,
    pub(crate) transport: Arc<dyn RaftTransport>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) liveness: Arc<NodeLiveness>,
    /// Allows one membership change at a time, because the same change may be requested twice at
    /// once.
    pub(crate) membership_permit: Semaphore,
}

/// The result of asking one voter.
pub(super) enum AnswerOrNotLeader<T> {
    Answered(T),
    /// This voter is not the leader. Contains the probable leader, if known.
    NotLeader(Option<VoterAddress>),
}

impl LocalVoter {
    /// Asks the leader to carry out actions. Repeats the search until there is a leader.
    pub(crate) async fn propose_actions(
        &self,
        proposals: &[PresenceProposal],
    ) -> Result<Vec<PresenceReply>, GroupError> {
        loop {
            let own = self.propose_if_leader(proposals.to_vec()).await?;
            let kind = VoterRequestKind::Propose;
            let body = || encode_json(&proposals);
            if let Some(replies) = self.answer_or_forward(own, kind, body).await? {
                return Ok(replies);
            }
        }
    }

    pub(super) async fn propose_if_leader(
        &self,
        proposals: Vec<PresenceProposal>,
    ) -> Result<AnswerOrNotLeader<Vec<PresenceReply>>, GroupError> {
        let proposed_at = self.clock.now();
        let to_command = |(request, action)| PresenceCommand { request, proposed_at, action };
        let commands: Vec<_> = proposals.into_iter().map(to_command).collect();

        let writing = self.raft.client_write_many(commands, WriteOption::default());
        let results = writing.await.map_err(fatal_to_group_error)?;
        let results: Vec<_> = results.try_collect().await.map_err(fatal_to_group_error)?;
        let replies = results.into_iter().map(|result| match result {
            Ok(written) => Ok(written.response),
            Err(ClientWriteError::ForwardToLeader(to)) => Err(not_leader_from_forward(to)),
            // For example a discarded entry. The request ids make a retry safe.
            Err(_) => Err(AnswerOrNotLeader::NotLeader(None)),
        });
        let replies: Result<_, _> = replies.collect();
        Ok(replies.map_or_else(|not_leader| not_leader, AnswerOrNotLeader::Answered))
    }

    /// Waits until this voter has applied everything that the leader had committed when it was
    /// asked.
    pub(crate) async fn catch_up_with_leader(&self, deadline: Duration) -> Result<(), GroupError> {
        let index = loop {
            let own = self.read_index_if_leader().await?;
            let kind = VoterRequestKind::ReadIndex;
            if let Some(index) = self.answer_or_forward(own, kind, || Ok(Vec::new())).await? {
                break index;
            }
        };
        let wait = self.raft.wait(Some(deadline));
        let applied = wait.applied_index_at_least(Some(index), "linearizable read").await;
        applied.map(|_| ()).map_err(|_| GroupError::Timeout(deadline))
    }

    pub(super) async fn read_index_if_leader(&self) -> Result<AnswerOrNotLeader<u64>, GroupError> {
        match self.raft.get_read_log_id(ReadPolicy::ReadIndex).await {
            Ok((read, _)) => Ok(AnswerOrNotLeader::Answered(read.index())),
            Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward))) => {
                Ok(not_leader_from_forward(forward))
            }
            Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_))) => {
                Ok(AnswerOrNotLeader::NotLeader(None))
            }
            Err(RaftError::Fatal(fatal)) => Err(fatal_to_group_error(fatal)),
        }
    }

    /// Reports to the leader that a node is alive. Returns whether the node is a member.
    pub(crate) async fn report_heartbeat(&self, node: &NodeId) -> Result<bool, GroupError> {
        loop {
            let own = self.record_heartbeat_if_leader(node);
            let kind = VoterRequestKind::NodeHeartbeat;
            let body = || encode_json(node);
            if let Some(is_member) = self.answer_or_forward(own, kind, body).await? {
                return Ok(is_member);
            }
        }
    }

    pub(super) fn record_heartbeat_if_leader(&self, node: &NodeId) -> AnswerOrNotLeader<bool> {
        match self.known_leader() {
            Some(leader) if leader.id == self.id => {
                self.liveness.record_heartbeat(node, Instant::now());
                AnswerOrNotLeader::Answered(
                    self.applied_state.read_state(|s| s.all_nodes().any(|m| m.id == *node)),
                )
            }
            leader => AnswerOrNotLeader::NotLeader(leader),
        }
    }

    /// The current leader, as far as this voter knows.
    pub(super) fn known_leader(&self) -> Option<VoterAddress> {
        let raft_metrics = self.raft.metrics();
        let raft_metrics = raft_metrics.borrow_watched();
        let id = raft_metrics.current_leader?;
        let nodes = raft_metrics.membership_config.membership();
        let (_, node) = nodes.nodes().find(|(known, _)| **known == id)?;
        Some(VoterAddress { id, address: node.addr.clone() })
    }

    /// Returns this voter's own answer, or else the leader's. Returns `None` after a pause if no
    /// leader is reachable, or if the leader changes first. Requests must be safe to repeat.
    pub(super) async fn answer_or_forward<T: serde::de::DeserializeOwned>(
        &self,
        own: AnswerOrNotLeader<T>,
        kind: VoterRequestKind,
        encode_body: impl FnOnce() -> std::io::Result<Vec<u8>>,
    ) -> Result<Option<T>, GroupError> {
        let leader = match own {
            AnswerOrNotLeader::Answered(answer) => return Ok(Some(answer)),
            AnswerOrNotLeader::NotLeader(leader) => leader,
        };
        if let Some(leader) = leader {
            let body = encode_body().map_err(malformed_to_group_error)?;
            let request = VoterRequest { kind, body };
            let deadline = self.settings.request_timeout;
            let answer = tokio::select! {
                biased;
                answer = self.transport.call_voter(&leader, request, deadline) => answer.ok(),
                () = self.wait_for_other_leader(leader.id) => None,
            };
            if let Some(answer) = answer
                && let Some(answer) = decode_body::<Option<T>>(&answer)?
            {
                return Ok(Some(answer));
            }
        }
        sleep(LEADER_SEARCH_PAUSE).await;
        Ok(None)
    }

    /// Returns when another voter is the leader.
    async fn wait_for_other_leader(&self, id: VoterId) {
        let mut raft_metrics = self.raft.metrics();
        loop {
            if raft_metrics.borrow_watched().current_leader.is_some_and(|leader| leader != id) {
                return;
            }
            if raft_metrics.changed().await.is_err() {
                // The voter has stopped. Callers have their own deadlines.
                std::future::pending::<()>().await;
            }
        }
    }
}

fn not_leader_from_forward<T>(forward: ForwardToLeader<TypeConfig>) -> AnswerOrNotLeader<T> {
    let leader = forward.leader_id.zip(forward.leader_node);
    AnswerOrNotLeader::NotLeader(leader.map(|(id, node)| VoterAddress { id, address: node.addr }))
}

pub(crate) fn fatal_to_group_error(_: Fatal<TypeConfig>) -> GroupError {
    GroupError::Stopped
}

pub(super) fn decode_body<T: serde::de::DeserializeOwned>(body: &[u8]) -> Result<T, GroupError> {
    decode_json(body).map_err(malformed_to_group_error)
}

pub(super) fn malformed_to_group_error(error: std::io::Error) -> GroupError {
    GroupError::Malformed(error.to_string())
}
