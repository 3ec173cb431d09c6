//! Changes the group's members one step at a time, and rejects steps that would cost the quorum. If
//! the leader fails during a change, the next leader completes it.

use super::GroupError;
use super::local_voter::{LocalVoter, Raft, fatal_to_group_error};
use super::types::TypeConfig;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{PresenceAction, RequestId};
use frontdesk_rpc::api::voter::{MembershipChange, PresenceGroupStatus, VoterId, VoterStatus};
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::metrics::WaitError;
use openraft::{BasicNode, ChangeMembers, Instant as _, LogIdOptionExt, RaftMetrics};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use uuid::Uuid;

/// More voters would slow down every decision.
const MAX_VOTERS: usize = 5;
/// Lower ids belong to founders. A later id is this number plus a log index.
const FIRST_JOINED_VOTER_ID: VoterId = 1_000;
/// A voter that answered the leader within this time counts as available.
const AVAILABLE_WITHIN: Duration = Duration::from_secs(2);
/// Log entries that a learner may lack when it is promoted.
const MAX_LEARNER_LAG_ENTRIES: u64 = 1_000;

/// The group's status as this voter knows it.
pub(crate) fn read_group_status(raft: &Raft, now: Timestamp) -> PresenceGroupStatus {
    let raft_metrics = raft.metrics().borrow_watched().clone();
    let membership = raft_metrics.membership_config.membership();
    let voter_ids: BTreeSet<VoterId> = membership.voter_ids().collect();
    let last_log = raft_metrics.last_log_index.unwrap_or(0);
    let voters = membership.nodes().map(|(id, node)| VoterStatus {
        id: *id,
        address: node.addr.clone(),
        can_vote: voter_ids.contains(id),
        lag_entries: replication_lag(&raft_metrics, *id),
        silent_ms: time_since_heartbeat_ack(&raft_metrics, *id)
            .map(|silence| u64::try_from(silence.as_millis()).unwrap_or(u64::MAX)),
    });

    PresenceGroupStatus {
        reported_by: raft_metrics.id,
        leader: raft_metrics.current_leader,
        term: raft_metrics.current_term,
        last_log_index: last_log,
        applied_index: raft_metrics.last_applied.index().unwrap_or(0),
        snapshot_index: raft_metrics.snapshot.index().unwrap_or(0),
        membership_changing: membership.get_joint_config().len() > 1,
        voters: voters.collect(),
        now,
    }
}

fn replication_lag(raft_metrics: &RaftMetrics<TypeConfig>, id: VoterId) -> Option<u64> {
    let last = raft_metrics.last_log_index.unwrap_or(0);
    if raft_metrics.id == id {
        return raft_metrics.state.is_leader().then_some(0);
    }
    let matched = raft_metrics.replication.as_ref()?.get(&id)?;
    Some(last.saturating_sub(matched.index().unwrap_or(0)))
}

fn time_since_heartbeat_ack(
    raft_metrics: &RaftMetrics<TypeConfig>,
    id: VoterId,
) -> Option<Duration> {
    if raft_metrics.id == id {
        return raft_metrics.state.is_leader().then_some(Duration::ZERO);
    }
    let last_ack = raft_metrics.heartbeat.as_ref()?.get(&id)?.as_ref()?;
    Some(last_ack.elapsed())
}

impl LocalVoter {
    /// Carries out a change if this voter is the leader, and returns the id of the affected voter.
    /// `None` if it is not the leader.
    pub(crate) async fn change_voters_if_leader(
        &self,
        change: MembershipChange,
    ) -> Result<Option<Result<VoterId, String>>, GroupError> {
        // The checks below are valid only if no other change runs at the same time. Otherwise an
        // address that is added twice could get two ids.
        let _permit = self.membership_permit.acquire().await.map_err(|_| GroupError::Stopped)?;
        self.wait_for_current_members_in_status().await?;
        let status = read_group_status(&self.raft, self.clock.now());
        if status.leader != Some(self.id) {
            return Ok(None);
        }

        let result = match change {
            MembershipChange::AddLearner { address } => self.add_learner(&status, address).await,
            MembershipChange::Promote { voter } => self.promote_learner(&status, voter).await,
            MembershipChange::Remove { voter } => self.remove_voter(&status, voter).await,
            MembershipChange::TransferLeadership { voter } => {
                self.transfer_leadership(&status, voter).await
            }
        };

        match result {
            Ok(id) => self.wait_for_current_members_in_status().await.map(|()| Some(Ok(id))),
            Err(GroupError::Rejected(reason)) => Ok(Some(Err(reason))),
            Err(error) => Err(error),
        }
    }

    /// The group's status comes from Raft's metrics, which Raft publishes only after it has answered
    /// a change. Without this wait, the next change could be checked against the earlier members.
    async fn wait_for_current_members_in_status(&self) -> Result<(), GroupError> {
        let read = self.read_raft_state(|state| *state.membership_state.effective().log_id());
        let current = read.await?;

        let deadline = self.settings.request_timeout;
        let wait = self.raft.wait(Some(deadline));
        let published = wait.metrics(|m| *m.membership_config.log_id() >= current, "members").await;
        published.map(|_| ()).map_err(|error| match error {
            WaitError::Timeout(..) => GroupError::Timeout(deadline),
            WaitError::ShuttingDown => GroupError::Stopped,
        })
    }

    /// Completes a change that an earlier leader did not finish.
    pub(crate) async fn finish_membership_change(&self) -> Result<(), GroupError> {
        let membership =
            self.raft.metrics().borrow_watched().membership_config.membership().clone();
        let [_, .., wanted] = membership.get_joint_config().as_slice() else { return Ok(()) };
        let change = ChangeMembers::ReplaceAllVoters(wanted.clone());
        let result = self.raft.change_membership(change, true).await;
        result.map(|_| ()).map_err(write_error_to_group_error)
    }

    async fn add_learner(
        &self,
        status: &PresenceGroupStatus,
        address: String,
    ) -> Result<VoterId, GroupError> {
        if let Some(existing) = status.voters.iter().find(|v| v.address == address) {
            return Ok(existing.id);
        }

        // Writes an entry without any effect. Its index provides an id that was never used before.
        let request = RequestId::from_uuid(Uuid::now_v7());
        let now = self.clock.now();
        let entry = frontdesk_presence_core::PresenceCommand {
            request,
            proposed_at: now,
            action: PresenceAction::Expire,
        };
        let written = self.raft.client_write(entry).await.map_err(write_error_to_group_error)?;
        let id = FIRST_JOINED_VOTER_ID + written.log_id.index();
        let node = BasicNode { addr: address };
        self.raft.add_learner(id, node, false).await.map_err(write_error_to_group_error)?;
        Ok(id)
    }

    async fn promote_learner(
        &self,
        status: &PresenceGroupStatus,
        voter: VoterId,
    ) -> Result<VoterId, GroupError> {
        let member = find_voter(status, voter)?;
        if member.can_vote {
            return Ok(voter);
        }
        if count_voters(status) >= MAX_VOTERS {
            return Err(GroupError::Rejected(format!(
                "the group already has the maximum of {MAX_VOTERS} voters"
            )));
        }
        if member.lag_entries.is_none_or(|lag| lag > MAX_LEARNER_LAG_ENTRIES)
            || !is_voter_available(member)
        {
            return Err(GroupError::Rejected(format!(
                "voter {voter} is unreachable or has not caught up yet: check {}",
                member.address
            )));
        }

        let change = ChangeMembers::AddVoterIds(BTreeSet::from([voter]));
        self.raft.change_membership(change, true).await.map_err(write_error_to_group_error)?;
        Ok(voter)
    }

    async fn remove_voter(
        &self,
        status: &PresenceGroupStatus,
        voter: VoterId,
    ) -> Result<VoterId, GroupError> {
        let Ok(member) = find_voter(status, voter) else { return Ok(voter) };
        if voter == self.id {
            return Err(GroupError::Rejected(format!(
                "voter {voter} is the leader: transfer leadership first"
            )));
        }
        if member.can_vote {
            check_quorum_after_removal(status, voter)?;
            let change = ChangeMembers::RemoveVoters(BTreeSet::from([voter]));
            self.raft.change_membership(change, true).await.map_err(write_error_to_group_error)?;
        }
        let change = ChangeMembers::RemoveNodes(BTreeSet::from([voter]));
        self.raft.change_membership(change, false).await.map_err(write_error_to_group_error)?;
        Ok(voter)
    }

    async fn transfer_leadership(
        &self,
        status: &PresenceGroupStatus,
        voter: VoterId,
    ) -> Result<VoterId, GroupError> {
        let member = find_voter(status, voter)?;
        if voter == self.id {
            return Ok(voter);
        }
        if !member.can_vote || !is_voter_available(member) {
            return Err(GroupError::Rejected(format!(
                "voter {voter} cannot become the leader: it has no vote or is unreachable"
            )));
        }
        self.raft.trigger().transfer_leader(voter).await.map_err(fatal_to_group_error)?;
        Ok(voter)
    }

    /// Transfers leadership to the available voter with the most complete log. Does nothing if this
    /// voter is not the leader or no other voter is available.
    pub(crate) async fn transfer_leadership_to_best_voter(
        &self,
    ) -> Result<Option<VoterId>, GroupError> {
        let status = read_group_status(&self.raft, self.clock.now());
        let others =
            status.voters.iter().filter(|v| v.can_vote && v.id != self.id && is_voter_available(v));
        let Some(next_leader) = others.min_by_key(|v| v.lag_entries.unwrap_or(u64::MAX)) else {
            return Ok(None);
        };
        if status.leader != Some(self.id) {
            return Ok(None);
        }
        self.raft.trigger().transfer_leader(next_leader.id).await.map_err(fatal_to_group_error)?;
        Ok(Some(next_leader.id))
    }
}

fn find_voter(status: &PresenceGroupStatus, voter: VoterId) -> Result<&VoterStatus, GroupError> {
    let found = status.voters.iter().find(|v| v.id == voter);
    found.ok_or_else(|| GroupError::Rejected(format!("the group has no voter {voter}")))
}

fn is_voter_available(voter: &VoterStatus) -> bool {
    voter.silent_ms.is_some_and(|silent| u128::from(silent) <= AVAILABLE_WITHIN.as_millis())
}

fn count_voters(status: &PresenceGroupStatus) -> usize {
    status.voters.iter().filter(|v| v.can_vote).count()
}

/// Rejects a removal if the available voters would no longer be a majority.
fn check_quorum_after_removal(
    status: &PresenceGroupStatus,
    voter: VoterId,
) -> Result<(), GroupError> {
    let remaining: BTreeMap<VoterId, bool> = status
        .voters
        .iter()
        .filter(|v| v.can_vote && v.id != voter)
        .map(|v| (v.id, is_voter_available(v)))
        .collect();
    let available = remaining.values().filter(|available| **available).count();
    if available > remaining.len() / 2 {
        return Ok(());
    }
    Err(GroupError::Rejected(format!(
        "without voter {voter} only {available} of {} voters would be reachable: no quorum",
        remaining.len()
    )))
}

fn write_error_to_group_error(
    error: RaftError<TypeConfig, ClientWriteError<TypeConfig>>,
) -> GroupError {
    match error {
        RaftError::Fatal(fatal) => fatal_to_group_error(fatal),
        RaftError::APIError(error) => GroupError::Rejected(error.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_group_status(voters: &[(VoterId, bool)]) -> PresenceGroupStatus {
        let voters = voters.iter().map(|(id, available)| VoterStatus {
            id: *id,
            address: format!("10.0.0.{id}:7100"),
            can_vote: true,
            lag_entries: Some(0),
            silent_ms: available.then_some(100),
        });
        PresenceGroupStatus {
            reported_by: 1,
            leader: Some(1),
            term: 1,
            last_log_index: 9,
            applied_index: 9,
            snapshot_index: 0,
            membership_changing: false,
            voters: voters.collect(),
            now: Timestamp::ZERO,
        }
    }

    #[test]
    fn removal_that_breaks_quorum_is_rejected() {
        let healthy = sample_group_status(&[(1, true), (2, true), (3, true)]);
        assert_eq!(check_quorum_after_removal(&healthy, 3), Ok(()));
        let one_down = sample_group_status(&[(1, true), (2, true), (3, false)]);
        assert_eq!(
            check_quorum_after_removal(&one_down, 3),
            Ok(()),
            "the unreachable voter can be removed"
        );
        assert!(matches!(check_quorum_after_removal(&one_down, 2), Err(GroupError::Rejected(_))));
        let alone = sample_group_status(&[(1, true)]);
        assert!(matches!(check_quorum_after_removal(&alone, 1), Err(GroupError::Rejected(_))));
    }
}
