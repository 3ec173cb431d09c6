//! Shows and changes the Raft group: its voters and its leader.

use super::CtlError;
use super::connection::VoterGroupConnection;
use super::recorded_actions::record_action_in_audit_log;
use crate::cli::OutputFormat;
use crate::ctl::printing::output::print_json;
use crate::ctl::printing::table;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::voter::{MembershipChange, PresenceGroupStatus, Voter as _, VoterStatus};
use serde_json::json;

/// How many times the search for the leader follows the hint of a voter.
const MAX_LEADER_HINTS: usize = 3;

/// Carries out one change. Returns the id of the affected voter.
pub(super) async fn change_voters(
    connection: &VoterGroupConnection,
    change: MembershipChange,
) -> Result<u64, CtlError> {
    record_action_in_audit_log(
        connection,
        AuditAction::CHANGE_VOTERS,
        format_membership_change(&change),
        json!({}),
    )
    .await?;
    Ok(connection.cluster.any_voter_client().change_voters(change).await?)
}

/// Formats a change like the command that requests it.
pub(super) fn format_membership_change(change: &MembershipChange) -> String {
    match change {
        MembershipChange::AddLearner { address } => format!("add {address}"),
        MembershipChange::Promote { voter } => format!("promote {voter}"),
        MembershipChange::Remove { voter } => format!("remove {voter}"),
        MembershipChange::TransferLeadership { voter } => format!("transfer {voter}"),
    }
}

/// The leader's status, or any voter's if there is no leader.
pub(crate) async fn fetch_raft_group_status(
    connection: &VoterGroupConnection,
) -> Result<PresenceGroupStatus, ApiError> {
    let mut group_status = connection.cluster.any_voter_client().read_group_status().await?;
    for _ in 0..MAX_LEADER_HINTS {
        let leader = group_status
            .voters
            .iter()
            .find(|v| Some(v.id) == group_status.leader && v.id != group_status.reported_by);
        let Some(leader) = leader else { break };
        match connection.cluster.voter_client_at(&leader.address)?.read_group_status().await {
            Ok(leader_status) => group_status = leader_status,
            Err(_) => break,
        }
    }
    Ok(group_status)
}

fn group_status_as_json(status: &PresenceGroupStatus) -> serde_json::Value {
    let voters = status.voters.iter().map(|voter| {
        json!({
            "id": voter.id,
            "address": voter.address,
            "canVote": voter.can_vote,
            "lagEntries": voter.lag_entries,
            "silentMs": voter.silent_ms,
        })
    });
    json!({
        "reportedBy": status.reported_by,
        "leader": status.leader,
        "term": status.term,
        "lastLogIndex": status.last_log_index,
        "appliedIndex": status.applied_index,
        "snapshotIndex": status.snapshot_index,
        "membershipChanging": status.membership_changing,
        "voters": Vec::from_iter(voters),
    })
}

pub(super) fn print_group_status(
    status: &PresenceGroupStatus,
    output: OutputFormat,
) -> Result<(), CtlError> {
    if output == OutputFormat::Json {
        return Ok(print_json(&group_status_as_json(status))?);
    }

    let leader = status.leader.map_or_else(|| "none".to_owned(), |id| id.to_string());
    println!(
        "leader {leader}, term {}, last log entry {}, applied up to {}, snapshot up to {}{}",
        status.term,
        status.last_log_index,
        status.applied_index,
        status.snapshot_index,
        if status.membership_changing { ", a change of voters is in progress" } else { "" }
    );

    let heading = ["ID", "ADDRESS", "ROLE", "LAG", "LAST CONTACT"];
    table::print_table(
        &heading,
        status.voters.iter().map(|v| voter_row_cells(status, v)).collect(),
    );
    Ok(())
}

fn voter_row_cells(status: &PresenceGroupStatus, voter: &VoterStatus) -> Vec<String> {
    let role = match (status.leader == Some(voter.id), voter.can_vote) {
        (true, _) => "leader",
        (false, true) => "voter",
        (false, false) => "learner",
    };
    vec![
        voter.id.to_string(),
        voter.address.clone(),
        role.to_owned(),
        voter.lag_entries.map_or_else(|| "-".to_owned(), |lag| lag.to_string()),
        voter.silent_ms.map_or_else(|| "never".to_owned(), |ms| format!("{ms} ms ago")),
    ]
}
