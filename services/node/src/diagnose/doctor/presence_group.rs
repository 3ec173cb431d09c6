//! Checks the voters, the quorum, and the group's view of nodes and placement.

use super::finding::{DoctorFinding, DoctorVerdict};
use crate::ctl::VoterGroupConnection;
use crate::shared::clock::now;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{NodeRole, node_name};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_rpc::api::voter::{PresenceGroupStatus, Voter as _};
use futures::future::join_all;
use std::time::{Duration, Instant};

/// Clients can be served only if each of these roles has a process.
const REQUIRED_ROLES: [NodeRole; 5] =
    [NodeRole::Gateway, NodeRole::Sessions, NodeRole::Queueing, NodeRole::Routing, NodeRole::Desk];

struct VoterAnswer {
    address: String,
    status: Result<PresenceGroupStatus, ApiError>,
    latency: Duration,
    /// This machine's time when the answer arrived.
    received_at: Timestamp,
}

/// Also returns the view, for further checks.
pub(super) async fn check_presence_group(
    connection: &VoterGroupConnection,
) -> (Vec<DoctorFinding>, Option<ClusterView>) {
    let answers = fetch_voter_answers(connection).await;
    let mut findings: Vec<DoctorFinding> = answers.iter().flat_map(check_voter_answer).collect();
    findings.push(check_quorum(&answers));

    let view = match connection.fetch_cluster_view().await {
        Ok(view) => {
            findings
                .extend(REQUIRED_ROLES.into_iter().map(|role| check_role_processes(&view, role)));
            findings.push(check_role_processes(&view, NodeRole::Courier));
            if connection.settings.assistant.enabled {
                findings.push(check_role_processes(&view, NodeRole::Assistant));
            }
            let sharded_roles = NodeRole::SHARDED.into_iter().filter(|role| {
                REQUIRED_ROLES.contains(role) || view.nodes_with_role(*role).next().is_some()
            });
            findings.extend(sharded_roles.map(|role| check_shard_owners(&view, role)));
            Some(view)
        }
        Err(error) => {
            findings.push(DoctorFinding::new_failed(
                "cluster",
                format!("cannot read the state of the cluster: {error}"),
            ));
            None
        }
    };
    (findings, view)
}

async fn fetch_voter_answers(connection: &VoterGroupConnection) -> Vec<VoterAnswer> {
    let voters = connection.settings.cluster.voters.iter();
    join_all(voters.map(|voter| fetch_voter_status(connection, voter.address.clone()))).await
}

async fn fetch_voter_status(connection: &VoterGroupConnection, address: String) -> VoterAnswer {
    let requested_at = Instant::now();
    let status =
        async { connection.cluster.voter_client_at(&address)?.read_group_status().await }.await;
    VoterAnswer { address, status, latency: requested_at.elapsed(), received_at: now() }
}

fn check_voter_answer(answer: &VoterAnswer) -> Vec<DoctorFinding> {
    let check = format!("voter {}", answer.address);
    let status = match &answer.status {
        Ok(status) => status,
        Err(ApiError::Unimplemented(_)) => {
            let detail = "this process is not a voter: add it with frontdesk ctl raft set-voters";
            return vec![DoctorFinding::new_failed(check, detail)];
        }
        Err(error) => {
            return vec![DoctorFinding::new_failed(
                check,
                format!("{error}: check whether this process runs"),
            )];
        }
    };

    let id = status.reported_by;
    let (verdict, detail) = match status.leader {
        Some(leader) => (DoctorVerdict::Ok, format!("id {id}, the leader is voter {leader}")),
        None => (DoctorVerdict::Fail, format!("id {id}, has no leader")),
    };
    let clock = format!("{check} clock");
    vec![
        DoctorFinding::new(check, verdict, detail),
        DoctorFinding::compare_clocks(clock, answer.received_at, status.now, answer.latency),
    ]
}

/// Reports how many more voters may fail.
fn check_quorum(answers: &[VoterAnswer]) -> DoctorFinding {
    let statuses: Vec<&PresenceGroupStatus> =
        answers.iter().filter_map(|a| a.status.as_ref().ok()).collect();
    let Some(newest) = statuses.iter().max_by_key(|status| (status.term, status.applied_index))
    else {
        return DoctorFinding::new_failed(
            "quorum",
            "no voter answers: waiting visitors get no agent; start the presence processes",
        );
    };

    let votes = newest.voters.iter().filter(|voter| voter.can_vote);
    let mut total = 0_usize;
    let mut available = 0_usize;
    for voter in votes {
        total += 1;
        let has_answered = statuses.iter().any(|status| status.reported_by == voter.id);
        // A voter that was asked and did not answer counts as unavailable, even if the leader has
        // not noticed yet. For voters that were not asked, the leader's report decides.
        let was_asked = answers.iter().any(|answer| answer.address == voter.address);
        available +=
            usize::from(has_answered || !was_asked && voter.silent_ms.is_some_and(|ms| ms < 2_000));
    }

    let majority = total / 2 + 1;
    if available < majority {
        return DoctorFinding::new_failed(
            "quorum",
            format!(
                "{available} of {total} voters answer: {majority} are needed, start the others"
            ),
        );
    }
    if total == 1 {
        let detail = "1 voter: the cluster depends on it; 3 voters survive the failure of one";
        return DoctorFinding::new_warning("quorum", detail);
    }

    let spare = available - majority;
    let verdict = if available < total { DoctorVerdict::Warn } else { DoctorVerdict::Ok };
    DoctorFinding::new(
        "quorum",
        verdict,
        format!("{available} of {total} voters answer; {spare} more may fail"),
    )
}

fn check_role_processes(view: &ClusterView, role: NodeRole) -> DoctorFinding {
    let check = format!("{} processes", role.as_str());
    let names: Vec<&str> = view.nodes_with_role(role).map(|m| node_name(&m.id)).collect();
    match names.len() {
        0 if role == NodeRole::Courier => DoctorFinding::new_warning(
            check,
            "none: chats work, but email, webhooks and search wait; start one",
        ),
        0 if role == NodeRole::Assistant => DoctorFinding::new_warning(
            check,
            "none: people get all questions, and agents get no suggestions; start one",
        ),
        0 => DoctorFinding::new_failed(check, "none: start one"),
        1 if !matches!(role, NodeRole::Desk | NodeRole::Courier | NodeRole::Assistant) => {
            DoctorFinding::new_warning(
                check,
                format!("only {}: start another one that can take over when it fails", names[0]),
            )
        }
        _ => DoctorFinding::new_passed(check, names.join(", ")),
    }
}

fn check_shard_owners(view: &ClusterView, role: NodeRole) -> DoctorFinding {
    let check = format!("{} shards", role.as_str());
    let ownerless_count =
        ShardId::all().filter(|shard| view.shard_owner(role, *shard).is_none()).count();
    let moving_count =
        view.placements().filter(|(p, at)| p.role == role && at.pending_move.is_some()).count();
    match (ownerless_count, moving_count) {
        (0, 0) => DoctorFinding::new_passed(check, "all have a running owner"),
        (0, moving_count) => DoctorFinding::new_passed(
            check,
            format!("all have a running owner; {moving_count} are moving"),
        ),
        (ownerless_count, _) => {
            let detail = format!("{ownerless_count} have no running owner: start another process");
            DoctorFinding::new_failed(check, detail)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_rpc::api::voter::VoterStatus;

    fn sample_answer(voter_id: u64, voters: &[(u64, Option<u64>)]) -> VoterAnswer {
        let voters = voters.iter().map(|(id, silent_ms)| VoterStatus {
            id: *id,
            address: format!("voter-{id}"),
            can_vote: true,
            lag_entries: None,
            silent_ms: *silent_ms,
        });

        let status = PresenceGroupStatus {
            reported_by: voter_id,
            leader: Some(1),
            term: 1,
            last_log_index: 1,
            applied_index: 1,
            snapshot_index: 0,
            membership_changing: false,
            voters: voters.collect(),
            now: Timestamp::ZERO,
        };

        VoterAnswer {
            address: format!("voter-{voter_id}"),
            status: Ok(status),
            latency: Duration::ZERO,
            received_at: Timestamp::from_millis(1_000),
        }
    }

    #[test]
    fn quorum_counts_answering_voters() {
        let voters = [(1, None), (2, None), (3, None)];
        let all: Vec<_> = (1..=3).map(|id| sample_answer(id, &voters)).collect();
        assert_eq!(check_quorum(&all).verdict, DoctorVerdict::Ok);
        assert_eq!(check_quorum(&all[..2]).verdict, DoctorVerdict::Warn);
        assert_eq!(check_quorum(&all[..1]).verdict, DoctorVerdict::Fail);
        assert_eq!(check_quorum(&[sample_answer(1, &voters[..1])]).verdict, DoctorVerdict::Warn);
        assert_eq!(check_quorum(&[]).verdict, DoctorVerdict::Fail);
    }

    #[test]
    fn silent_voter_counts_as_unavailable() {
        let voters = [(1, None), (2, Some(10)), (3, Some(10))];
        let mut answers: Vec<_> = (1..=2).map(|id| sample_answer(id, &voters)).collect();
        assert_eq!(
            check_quorum(&answers).verdict,
            DoctorVerdict::Ok,
            "the leader has contact with the third voter"
        );

        answers.push(sample_answer(3, &voters));
        answers[2].status = Err(ApiError::unavailable("stopped"));
        assert_eq!(
            check_quorum(&answers).verdict,
            DoctorVerdict::Warn,
            "{:?}",
            check_quorum(&answers)
        );
    }

    #[test]
    fn small_clock_difference_is_ok() {
        let mut early = sample_answer(1, &[(1, None)]);
        if let Ok(status) = &mut early.status {
            status.now = Timestamp::from_millis(999);
        }
        assert!(check_voter_answer(&early).iter().all(|found| found.verdict == DoctorVerdict::Ok));
    }
}
