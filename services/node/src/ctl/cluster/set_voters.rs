//! `ctl raft set-voters`: changes the voters step by step until they match the given addresses.
//! Each step depends only on the group's current status, so the command can be interrupted and
//! repeated at any point.

use super::CtlError;
use super::connection::VoterGroupConnection;
use super::raft::{change_voters, fetch_raft_group_status};
use crate::cli::{OutputFormat, SetVotersArgs};
use crate::ctl::printing::output::print_json;
use frontdesk_rpc::api::voter::{MembershipChange, PresenceGroupStatus, VoterStatus};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// Pause after each step or failed attempt.
const STEP_DELAY: Duration = Duration::from_millis(500);
/// Enough for several elections.
const LEADER_WAIT_LIMIT: Duration = Duration::from_secs(10);

/// Which changes are allowed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum AllowedVoterChanges {
    /// Only add missing voters.
    AddOnly,
    /// Only remove unwanted voters. Learners stay, because they may keep adding themselves.
    RemoveOnly,
    /// Add first, then remove.
    AddAndRemove,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum VoterChangeStep {
    Change(MembershipChange),
    /// No step is possible now, for this reason.
    Wait(&'static str),
    Done,
}

pub(super) async fn set_voters(
    connection: &VoterGroupConnection,
    output: OutputFormat,
    args: &SetVotersArgs,
) -> Result<(), CtlError> {
    if args.addresses.len().is_multiple_of(2) {
        let reason = "use an odd number of voters: an even number does not survive more failures";
        return Err(CtlError::Usage(reason.into()));
    }

    let allowed = match (args.only_add, args.only_remove) {
        (true, _) => AllowedVoterChanges::AddOnly,
        (_, true) => AllowedVoterChanges::RemoveOnly,
        _ => AllowedVoterChanges::AddAndRemove,
    };
    let deadline = Instant::now() + Duration::from_secs(args.timeout);
    if args.skip_without_leader && !has_leader_soon(connection).await {
        eprintln!("the presence group has no leader, so its voters stay as they are");
        return Ok(());
    }

    let mut printed_reason = String::new();
    loop {
        let reason = match perform_next_step(connection, output, &args.addresses, allowed).await {
            Ok(true) => return Ok(()),
            Ok(false) => "the group has not finished the change".to_owned(),
            Err(error) => error.to_string(),
        };
        if Instant::now() >= deadline {
            return Err(CtlError::Usage(format!("gave up after {} s: {reason}", args.timeout)));
        }
        if reason != printed_reason {
            eprintln!("waiting for the presence group: {reason}");
            printed_reason = reason;
        }
        sleep(STEP_DELAY).await;
    }
}

/// Adds a `presence` process to the group, and returns once the leader lists it as a voter.
pub(crate) async fn join_as_voter(connection: &VoterGroupConnection, address: &str) {
    let try_next_step = async || match plan_next_step(
        &fetch_raft_group_status(connection).await?,
        &[address.to_owned()],
        AllowedVoterChanges::AddOnly,
    ) {
        VoterChangeStep::Change(change) => change_voters(connection, change).await.map(|_| false),
        VoterChangeStep::Wait(reason) => Err(CtlError::Usage(reason.into())),
        VoterChangeStep::Done => Ok(true),
    };
    loop {
        sleep(STEP_DELAY * 2).await;
        match try_next_step().await {
            Ok(true) => return,
            Ok(false) => {}
            Err(error) => frontdesk_telemetry::warn_after_start!(
                event = "presence.auto_join_failed",
                %error,
                "waiting to become a voter"
            ),
        }
    }
}

async fn has_leader_soon(connection: &VoterGroupConnection) -> bool {
    let is_of_leader = |status: PresenceGroupStatus| status.leader == Some(status.reported_by);
    let leader_answers = async {
        while !fetch_raft_group_status(connection).await.is_ok_and(is_of_leader) {
            sleep(STEP_DELAY).await;
        }
    };
    timeout(LEADER_WAIT_LIMIT, leader_answers).await.is_ok()
}

/// Carries out one step. Returns true if there was nothing left to do.
async fn perform_next_step(
    connection: &VoterGroupConnection,
    output: OutputFormat,
    wanted_addresses: &[String],
    allowed: AllowedVoterChanges,
) -> Result<bool, CtlError> {
    let group_status = fetch_raft_group_status(connection).await?;
    match plan_next_step(&group_status, wanted_addresses, allowed) {
        VoterChangeStep::Change(change) => {
            let effect = match &change {
                MembershipChange::AddLearner { .. } => "was added and receives the log",
                MembershipChange::Promote { .. } => "can vote",
                MembershipChange::Remove { .. } => "was removed",
                MembershipChange::TransferLeadership { .. } => "becomes the leader",
            };
            let voter = change_voters(connection, change).await?;
            if output == OutputFormat::Text {
                println!("voter {voter} {effect}");
            }
            Ok(false)
        }
        VoterChangeStep::Wait(reason) => Err(CtlError::Usage(reason.into())),
        VoterChangeStep::Done => {
            let voters: Vec<u64> =
                group_status.voters.iter().filter(|v| v.can_vote).map(|v| v.id).collect();
            match output {
                OutputFormat::Json => print_json(&serde_json::json!({ "voters": voters }))?,
                OutputFormat::Text => println!("voters {voters:?}"),
            }
            Ok(true)
        }
    }
}

fn plan_next_step(
    group_status: &PresenceGroupStatus,
    wanted_addresses: &[String],
    allowed: AllowedVoterChanges,
) -> VoterChangeStep {
    let Some(leader) = group_status.leader.filter(|id| *id == group_status.reported_by) else {
        return VoterChangeStep::Wait("the group has no leader, or it does not answer");
    };
    if group_status.membership_changing {
        return VoterChangeStep::Wait("another change of voters is in progress");
    }

    let addition = (allowed != AllowedVoterChanges::RemoveOnly)
        .then(|| plan_voter_addition(group_status, wanted_addresses))
        .flatten();
    let removal = || {
        (allowed != AllowedVoterChanges::AddOnly)
            .then(|| plan_voter_removal(group_status, wanted_addresses, leader, allowed))
            .flatten()
    };
    addition.or_else(removal).unwrap_or(VoterChangeStep::Done)
}

/// Adds the first missing address, or promotes the first learner. The group rejects a promotion
/// until the learner has caught up.
fn plan_voter_addition(
    group_status: &PresenceGroupStatus,
    wanted_addresses: &[String],
) -> Option<VoterChangeStep> {
    wanted_addresses
        .iter()
        .find_map(|address| match group_status.voters.iter().find(|v| v.address == *address) {
            None => Some(MembershipChange::AddLearner { address: address.clone() }),
            Some(learner) if !learner.can_vote => {
                Some(MembershipChange::Promote { voter: learner.id })
            }
            Some(_) => None,
        })
        .map(VoterChangeStep::Change)
}

/// Removes learners first, then voters, and the leader last, after leadership has moved to a voter
/// that stays.
fn plan_voter_removal(
    group_status: &PresenceGroupStatus,
    wanted_addresses: &[String],
    leader: u64,
    allowed: AllowedVoterChanges,
) -> Option<VoterChangeStep> {
    let stays = |voter: &&VoterStatus| wanted_addresses.contains(&voter.address);
    let may_go =
        |voter: &&VoterStatus| voter.can_vote || allowed != AllowedVoterChanges::RemoveOnly;
    let unwanted = group_status.voters.iter().filter(|voter| !stays(voter)).filter(may_go);
    let next_to_remove =
        unwanted.min_by_key(|voter| (voter.id == leader, voter.can_vote, voter.id))?;

    // If none of the addresses belongs to a live voter, they are a mistake. Never remove the whole
    // group.
    let successors =
        group_status.voters.iter().filter(|v| v.can_vote && v.silent_ms.is_some()).filter(stays);
    let Some(successor) = successors.min_by_key(|v| (v.silent_ms, v.id)) else {
        return Some(VoterChangeStep::Wait("none of these addresses belongs to a running voter"));
    };

    Some(VoterChangeStep::Change(match next_to_remove.id == leader {
        true => MembershipChange::TransferLeadership { voter: successor.id },
        false => MembershipChange::Remove { voter: next_to_remove.id },
    }))
}

#[cfg(test)]
mod tests {
    use super::super::raft::format_membership_change;
    use super::*;
    use AllowedVoterChanges::{AddAndRemove, AddOnly, RemoveOnly};

    fn sample_group(leader: u64, voters: &[(u64, &str, bool)]) -> PresenceGroupStatus {
        let voters = voters.iter().map(|(id, address, votes)| VoterStatus {
            id: *id,
            address: (*address).to_owned(),
            can_vote: *votes,
            lag_entries: Some(0),
            silent_ms: Some(100),
        });
        PresenceGroupStatus {
            reported_by: leader,
            leader: Some(leader),
            term: 1,
            last_log_index: 9,
            applied_index: 9,
            snapshot_index: 0,
            membership_changing: false,
            voters: voters.collect(),
            now: frontdesk_core::time::Timestamp::ZERO,
        }
    }

    fn address_list(addresses: &[&str]) -> Vec<String> {
        addresses.iter().map(|address| (*address).to_owned()).collect()
    }

    /// Carries out all steps on a simulated group.
    fn apply_all_steps(
        mut group_status: PresenceGroupStatus,
        wanted_addresses: &[String],
        allowed: AllowedVoterChanges,
    ) -> (Vec<String>, PresenceGroupStatus) {
        let mut steps = Vec::new();
        for _ in 0..20 {
            let VoterChangeStep::Change(change) =
                plan_next_step(&group_status, wanted_addresses, allowed)
            else {
                return (steps, group_status);
            };

            steps.push(format_membership_change(&change));
            match &change {
                MembershipChange::AddLearner { address } => {
                    let learner = VoterStatus {
                        id: 1_000 + group_status.voters.len() as u64,
                        address: address.clone(),
                        can_vote: false,
                        lag_entries: Some(0),
                        silent_ms: Some(0),
                    };
                    group_status.voters.push(learner);
                }
                MembershipChange::Promote { voter } => {
                    group_status
                        .voters
                        .iter_mut()
                        .filter(|v| v.id == *voter)
                        .for_each(|v| v.can_vote = true);
                }
                MembershipChange::Remove { voter } => {
                    assert_ne!(Some(*voter), group_status.leader, "a leader cannot be removed");
                    group_status.voters.retain(|v| v.id != *voter);
                }
                MembershipChange::TransferLeadership { voter } => {
                    (group_status.leader, group_status.reported_by) = (Some(*voter), *voter);
                }
            }
        }
        panic!("the steps do not end: {steps:?}");
    }

    #[test]
    fn missing_voters_are_added_then_promoted() {
        let three = sample_group(2, &[(1, "a", true), (2, "b", true), (3, "c", true)]);
        let five = address_list(&["a", "b", "c", "d", "e"]);
        let (steps, after) = apply_all_steps(three.clone(), &five, AddOnly);
        assert_eq!(steps, ["add d", "promote 1003", "add e", "promote 1004"]);
        assert!(after.voters.iter().all(|v| v.can_vote));
        assert_eq!(apply_all_steps(after, &five, AddAndRemove).0, [] as [String; 0]);
        // `RemoveOnly` removes nobody here, because all current voters are wanted.
        assert_eq!(apply_all_steps(three, &five, RemoveOnly).0, [] as [String; 0]);
    }

    #[test]
    fn leader_is_removed_last() {
        let three = sample_group(3, &[(1, "a", true), (2, "b", true), (3, "c", true)]);
        let (steps, after) = apply_all_steps(three.clone(), &address_list(&["a"]), RemoveOnly);
        assert_eq!(steps, ["remove 2", "transfer 1", "remove 3"]);
        assert_eq!(after.voters.len(), 1);
        assert_eq!(apply_all_steps(three, &address_list(&["a"]), AddOnly).0, [] as [String; 0]);
    }

    #[test]
    fn replacement_joins_before_old_voter_leaves() {
        let three = sample_group(1, &[(1, "a", true), (2, "b", true), (3, "c", true)]);
        let (steps, _) = apply_all_steps(three, &address_list(&["a", "b", "d"]), AddAndRemove);
        assert_eq!(steps, ["add d", "promote 1003", "remove 3"]);
    }

    #[test]
    fn voters_stay_without_leader_or_known_addresses() {
        let three = sample_group(1, &[(1, "a", true), (2, "b", true), (3, "c", true)]);
        for (status, wanted, allowed) in [
            (three.clone(), &["x", "y", "z"][..], RemoveOnly),
            (PresenceGroupStatus { leader: None, ..three.clone() }, &["a"], AddAndRemove),
            // A follower's knowledge of the others is outdated.
            (PresenceGroupStatus { reported_by: 2, ..three.clone() }, &["a"], AddAndRemove),
            (PresenceGroupStatus { membership_changing: true, ..three }, &["a"], AddAndRemove),
        ] {
            let step = plan_next_step(&status, &address_list(wanted), allowed);
            assert!(matches!(step, VoterChangeStep::Wait(_)), "{status:?}");
        }
    }
}
