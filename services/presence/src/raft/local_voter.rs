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
use frontdesk_core::silence::Reachability;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{
    GracePlan, GraceRenewal, PresenceAction, PresenceCommand, PresenceReply, RequestId,
};
use frontdesk_rpc::api::voter::{PresenceProposal, VoterId};
use frontdesk_runtime::clock::Clock;
use futures::TryStreamExt as _;
use openraft::async_runtime::WatchReceiver as _;
use openraft::errors::{
    ClientWriteError, Fatal, ForwardToLeader, LinearizableReadError, RaftError,
};
use openraft::raft::WriteOption;
use openraft::{LogIdOptionExt as _, RaftMetrics, ReadPolicy};
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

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
    pub(crate) grace_renewal: Mutex<GraceRenewal>,
    /// Allows one write with past times at once. If such a write followed a later one, the voters
    /// would take it for a clock that was set back.
    pub(crate) renewal_permit: Semaphore,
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
        let now = self.clock.now();
        if self.may_end_interrupted_grace(now) {
            return self.propose_after_outage(proposals).await;
        }
        self.write_commands(date_proposals(proposals, now)).await
    }

    /// Whether a command with this time could set an agent offline for our own absence.
    fn may_end_interrupted_grace(&self, now: Timestamp) -> bool {
        let reachability = self.clock.reachability_at(now);
        let needs_whole_log = self.applied_state.read_state(|state| {
            self.grace_renewal.lock().needs_whole_log(state, reachability, now)
        });
        needs_whole_log || self.plan_renewals(reachability, now) != GracePlan::Nothing
    }

    pub(super) fn plan_renewals(&self, reachability: Reachability, now: Timestamp) -> GracePlan {
        self.applied_state
            .read_state(|state| self.grace_renewal.lock().plan_renewals(state, reachability, now))
    }

    /// Writes the proposals so that they end no interrupted grace period. `GraceRenewal` explains how.
    async fn propose_after_outage(
        &self,
        proposals: Vec<PresenceProposal>,
    ) -> Result<AnswerOrNotLeader<Vec<PresenceReply>>, GroupError> {
        let permit = self.renewal_permit.acquire().await.map_err(|_| GroupError::Stopped)?;
        // The write that had the permit before has usually done the work.
        if self.may_end_interrupted_grace(self.clock.now()) && !self.apply_whole_log().await? {
            let leader = self.known_leader().filter(|leader| leader.id != self.id);
            return Ok(AnswerOrNotLeader::NotLeader(leader));
        }

        let now = self.clock.now();
        let reachability = self.clock.reachability_at(now);
        match self.plan_renewals(reachability, now) {
            GracePlan::Nothing => {
                drop(permit);
                self.write_commands(date_proposals(proposals, now)).await
            }
            // The time cannot advance, so these would only fill the log.
            GracePlan::HoldTime(_)
                if proposals.iter().all(|(_, action)| *action == PresenceAction::Expire) =>
            {
                Ok(AnswerOrNotLeader::Answered(vec![PresenceReply::Done; proposals.len()]))
            }
            GracePlan::HoldTime(held) => self.write_commands(date_proposals(proposals, held)).await,
            GracePlan::Renew(renewals) => {
                let renewal_count = renewals.len();
                let mut commands = Vec::new();
                for (proposed_at, action) in renewals {
                    let request = RequestId::from_uuid(Uuid::now_v7());
                    commands.push(PresenceCommand { request, proposed_at, action });
                }
                commands.extend(date_proposals(proposals, now));

                let mut answer = self.write_commands(commands).await?;
                if let AnswerOrNotLeader::Answered(replies) = &mut answer {
                    replies.drain(..renewal_count);
                    self.grace_renewal.lock().record_written_plan(reachability, now);
                }
                Ok(answer)
            }
        }
    }

    /// Like Raft's own `with_raft_state`, which logs an error if its caller has given up meanwhile.
    pub(super) async fn read_raft_state<T: Send + 'static>(
        &self,
        read: impl FnOnce(&openraft::RaftState<TypeConfig>) -> T + Send + 'static,
    ) -> Result<T, GroupError> {
        let (sender, answer) = tokio::sync::oneshot::channel();
        let asking = self.raft.external_request(|state| {
            let _caller_has_left = sender.send(read(state));
        });
        asking.await.map_err(fatal_to_group_error)?;
        answer.await.map_err(|_| GroupError::Stopped)
    }

    /// Waits until the state includes every entry that this voter has been given so far. Returns
    /// false if it is not the leader.
    async fn apply_whole_log(&self) -> Result<bool, GroupError> {
        // Unlike the metrics, this request is answered only after all earlier writes were appended.
        let read = self.read_raft_state(|state| {
            (state.server_state.is_leader(), state.log_ids.last().map(|last| last.index()))
        });
        let (is_leader, last_index) = read.await?;
        if !is_leader {
            return Ok(false);
        }

        let is_applied =
            |metrics: &RaftMetrics<TypeConfig>| metrics.last_applied.index() >= last_index;
        let deadline = self.settings.request_timeout;
        let wait = self.raft.wait(Some(deadline));
        let waiting =
            wait.metrics(|metrics| is_applied(metrics) || !metrics.state.is_leader(), "whole log");
        Ok(is_applied(&waiting.await.map_err(|_| GroupError::Timeout(deadline))?))
    }

    async fn write_commands(
        &self,
        commands: Vec<PresenceCommand>,
    ) -> Result<AnswerOrNotLeader<Vec<PresenceReply>>, GroupError> {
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

fn date_proposals(
    proposals: Vec<PresenceProposal>,
    proposed_at: Timestamp,
) -> Vec<PresenceCommand> {
    let to_command = |(request, action)| PresenceCommand { request, proposed_at, action };
    proposals.into_iter().map(to_command).collect()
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
