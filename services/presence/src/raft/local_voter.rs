//! The work of one voter. If it is the leader, it carries out requests itself. Otherwise it
//! forwards them to the leader. It also answers the other voters.

use super::applied_state::AppliedState;
use super::network::{self, decode_json, encode_json};
use super::types::{Raft, TypeConfig};
use super::{
    GroupError, GroupSettings, RaftTransport, VoterAddress, VoterRequest, VoterRequestKind, storage,
};
use crate::raft::node_liveness::NodeLiveness;
use frontdesk_core::ids::NodeId;
use frontdesk_core::presence::{PresenceCommand, PresenceReply};
use frontdesk_rpc::{Clock, MembershipChange, PresenceProposal, VoterId};
use futures::TryStreamExt as _;
use openraft::ReadPolicy;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{
    ClientWriteError, Fatal, ForwardToLeader, LinearizableReadError, RaftError,
};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep};

/// Pause before searching for a leader again. An election takes at least 600 ms.
const LEADER_SEARCH_PAUSE: Duration = Duration::from_millis(50);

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
enum AnswerOrNotLeader<T> {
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
            match self.propose_if_leader(proposals.to_vec()).await? {
                AnswerOrNotLeader::Answered(reply) => return Ok(reply),
                AnswerOrNotLeader::NotLeader(Some(leader)) => {
                    let body = encode_json(&proposals).map_err(malformed_to_group_error)?;
                    let kind = VoterRequestKind::Propose;
                    let answer = self.ask_leader_or_default::<Option<_>>(&leader, kind, &body);
                    if let Some(reply) = answer.await? {
                        return Ok(reply);
                    }
                }
                AnswerOrNotLeader::NotLeader(None) => {}
            }
            sleep(LEADER_SEARCH_PAUSE).await;
        }
    }

    async fn propose_if_leader(
        &self,
        proposals: Vec<PresenceProposal>,
    ) -> Result<AnswerOrNotLeader<Vec<PresenceReply>>, GroupError> {
        let proposed_at = self.clock.now();
        let to_command = |(request, action)| PresenceCommand { request, proposed_at, action };
        let commands: Vec<_> = proposals.into_iter().map(to_command).collect();
        let results = self.raft.client_write_many(commands).await.map_err(fatal_to_group_error)?;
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
            match self.read_index_if_leader().await? {
                AnswerOrNotLeader::Answered(index) => break index,
                AnswerOrNotLeader::NotLeader(Some(leader)) => {
                    let answer = self.ask_leader_or_default::<Option<u64>>(
                        &leader,
                        VoterRequestKind::ReadIndex,
                        &[],
                    );
                    if let Some(index) = answer.await? {
                        break index;
                    }
                }
                AnswerOrNotLeader::NotLeader(None) => {}
            }
            sleep(LEADER_SEARCH_PAUSE).await;
        };
        let wait = self.raft.wait(Some(deadline));
        let applied = wait.applied_index_at_least(Some(index), "linearizable read").await;
        applied.map(|_| ()).map_err(|_| GroupError::Timeout(deadline))
    }

    async fn read_index_if_leader(&self) -> Result<AnswerOrNotLeader<u64>, GroupError> {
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
            match self.record_heartbeat_if_leader(node) {
                AnswerOrNotLeader::Answered(is_member) => return Ok(is_member),
                AnswerOrNotLeader::NotLeader(Some(leader)) => {
                    let body = encode_json(node).map_err(malformed_to_group_error)?;
                    let answer = self.ask_leader_or_default::<Option<bool>>(
                        &leader,
                        VoterRequestKind::NodeHeartbeat,
                        &body,
                    );
                    if let Some(is_member) = answer.await? {
                        return Ok(is_member);
                    }
                }
                AnswerOrNotLeader::NotLeader(None) => {}
            }
            sleep(LEADER_SEARCH_PAUSE).await;
        }
    }

    fn record_heartbeat_if_leader(&self, node: &NodeId) -> AnswerOrNotLeader<bool> {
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

    /// Asks the leader to change the group's members.
    pub(crate) async fn change_voters(
        &self,
        change: MembershipChange,
    ) -> Result<VoterId, GroupError> {
        loop {
            let result = match self.change_voters_if_leader(change.clone()).await? {
                None => match self.known_leader().filter(|leader| leader.id != self.id) {
                    Some(leader) => {
                        let body = encode_json(&change).map_err(malformed_to_group_error)?;
                        self.ask_leader_or_default::<Option<_>>(
                            &leader,
                            VoterRequestKind::ChangeMembership,
                            &body,
                        )
                        .await?
                    }
                    None => None,
                },
                result => result,
            };
            match result {
                Some(Ok(voter)) => return Ok(voter),
                Some(Err(reason)) => return Err(GroupError::Refused(reason)),
                None => sleep(LEADER_SEARCH_PAUSE).await,
            }
        }
    }

    /// The current leader, as far as this voter knows.
    fn known_leader(&self) -> Option<VoterAddress> {
        let raft_metrics = self.raft.metrics();
        let raft_metrics = raft_metrics.borrow_watched();
        let id = raft_metrics.current_leader?;
        let nodes = raft_metrics.membership_config.membership();
        let (_, node) = nodes.nodes().find(|(known, _)| **known == id)?;
        Some(VoterAddress { id, address: node.addr.clone() })
    }

    /// Asks the leader. Returns the default value if the leader is unreachable, or if another voter
    /// becomes the leader before it answers. Requests must therefore be safe to repeat.
    async fn ask_leader_or_default<T: serde::de::DeserializeOwned + Default>(
        &self,
        leader: &VoterAddress,
        kind: VoterRequestKind,
        body: &[u8],
    ) -> Result<T, GroupError> {
        let request = VoterRequest { kind, body: body.to_vec() };
        let answer = tokio::select! {
            biased;
            answer = self.transport.call_voter(leader, request, self.settings.request_timeout) => answer,
            () = self.wait_for_other_leader(leader.id) => return Ok(T::default()),
        };
        match answer {
            Ok(answer) => decode_json(&answer).map_err(malformed_to_group_error),
            // The caller searches for a leader again until its own deadline.
            Err(_) => Ok(T::default()),
        }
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

    /// Answers a request of another voter.
    pub(crate) async fn handle_voter_request(
        &self,
        request: VoterRequest,
    ) -> Result<Vec<u8>, GroupError> {
        let body = &request.body;
        let answer = match request.kind {
            VoterRequestKind::AppendEntries => {
                let rpc = decode_json(body).map_err(malformed_to_group_error)?;
                encode_json(
                    &self.raft.append_entries(rpc).await.map_err(raft_error_to_group_error)?,
                )
            }
            VoterRequestKind::Vote => {
                let rpc = decode_json(body).map_err(malformed_to_group_error)?;
                encode_json(&self.raft.vote(rpc).await.map_err(raft_error_to_group_error)?)
            }
            VoterRequestKind::PreVote => {
                let rpc = decode_json(body).map_err(malformed_to_group_error)?;
                encode_json(&self.raft.pre_vote(rpc).await.map_err(raft_error_to_group_error)?)
            }
            VoterRequestKind::Snapshot => {
                let (vote, snapshot) =
                    network::decode_snapshot(body).map_err(malformed_to_group_error)?;
                encode_json(
                    &self
                        .raft
                        .install_full_snapshot(vote, snapshot)
                        .await
                        .map_err(fatal_to_group_error)?,
                )
            }
            VoterRequestKind::TransferLeader => {
                let rpc = decode_json(body).map_err(malformed_to_group_error)?;
                encode_json(
                    &self.raft.handle_transfer_leader(rpc).await.map_err(fatal_to_group_error)?,
                )
            }
            VoterRequestKind::Propose => {
                let proposals = decode_json(body).map_err(malformed_to_group_error)?;
                encode_json(&answer_to_option(self.propose_if_leader(proposals).await?))
            }
            VoterRequestKind::ReadIndex => {
                encode_json(&answer_to_option(self.read_index_if_leader().await?))
            }
            VoterRequestKind::NodeHeartbeat => {
                let node: NodeId = decode_json(body).map_err(malformed_to_group_error)?;
                encode_json(&answer_to_option(self.record_heartbeat_if_leader(&node)))
            }
            VoterRequestKind::ChangeMembership => {
                let change: MembershipChange =
                    decode_json(body).map_err(malformed_to_group_error)?;
                encode_json(&self.change_voters_if_leader(change).await?)
            }
        };
        answer.map_err(malformed_to_group_error)
    }
}

fn answer_to_option<T>(attempt: AnswerOrNotLeader<T>) -> Option<T> {
    match attempt {
        AnswerOrNotLeader::Answered(answer) => Some(answer),
        AnswerOrNotLeader::NotLeader(_) => None,
    }
}

fn not_leader_from_forward<T>(forward: ForwardToLeader<TypeConfig>) -> AnswerOrNotLeader<T> {
    let leader = forward.leader_id.zip(forward.leader_node);
    AnswerOrNotLeader::NotLeader(leader.map(|(id, node)| VoterAddress { id, address: node.addr }))
}

pub(crate) fn fatal_to_group_error(_: Fatal<TypeConfig>) -> GroupError {
    GroupError::Stopped
}

fn raft_error_to_group_error(_: RaftError<TypeConfig>) -> GroupError {
    GroupError::Stopped
}

fn malformed_to_group_error(error: std::io::Error) -> GroupError {
    GroupError::Malformed(error.to_string())
}
