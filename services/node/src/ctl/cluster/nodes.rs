//! Lists the processes of the cluster, and drains one.

use super::CtlError;
use super::connection::{VOTER_REQUEST_TIMEOUT, VoterGroupConnection, find_live_process};
use super::recorded_actions::record_action_in_audit_log;
use crate::cli::OutputFormat;
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::table;
use crate::shared::plural::format_count;
use frontdesk_core::ids::NodeId;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_presence_core::{ClusterNode, NodeRole, PresenceAction, node_name};
use frontdesk_rpc::api::cluster_view::ClusterView;
use serde::Serialize;
use serde_json::json;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Interval of checking a drain's progress.
const DRAIN_POLL_INTERVAL: Duration = Duration::from_millis(250);

/// JSON output for one process.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ClusterNodeRow<'v> {
    name: &'v str,
    node: &'v NodeId,
    roles: Vec<&'static str>,
    draining: bool,
    address: &'v str,
    /// Number of owned shards of all roles.
    shards: usize,
}

impl<'v> ClusterNodeRow<'v> {
    fn new(view: &'v ClusterView, member: &'v ClusterNode) -> Self {
        Self {
            name: node_name(&member.id),
            node: &member.id,
            roles: member.roles.iter().map(|role| role.as_str()).collect(),
            draining: member.draining,
            address: &member.address,
            shards: count_owned_shards(view, &member.id),
        }
    }
}

fn count_owned_shards(view: &ClusterView, node: &NodeId) -> usize {
    view.placements().filter(|(_, placement)| placement.owner == *node).count()
}

pub(super) async fn print_nodes(
    connection: &VoterGroupConnection,
    output: OutputFormat,
) -> Result<(), CtlError> {
    let view = connection.fetch_cluster_view().await?;
    let rows: Vec<ClusterNodeRow<'_>> =
        view.nodes().map(|m| ClusterNodeRow::new(&view, m)).collect();
    print_answer(output, &rows, |rows| {
        let heading = ["NAME", "ROLES", "STATE", "SHARDS", "ADDRESS", "NODE ID"];
        table::print_table(&heading, rows.iter().map(node_row_cells).collect());
    })
}

fn node_row_cells(row: &ClusterNodeRow<'_>) -> Vec<String> {
    let is_placed = row.roles.iter().any(|r| NodeRole::SHARDED.iter().any(|p| p.as_str() == *r));
    vec![
        row.name.to_owned(),
        row.roles.join(","),
        if row.draining { "draining" } else { "live" }.to_owned(),
        if is_placed { row.shards.to_string() } else { "-".to_owned() },
        row.address.to_owned(),
        row.node.to_string(),
    ]
}

/// Asks the group to drain a process, and waits until it owns no shards.
pub(super) async fn drain_node(
    connection: &VoterGroupConnection,
    name: &str,
    timeout: Duration,
) -> Result<(), CtlError> {
    let deadline = Instant::now() + timeout.max(VOTER_REQUEST_TIMEOUT);
    let view = connection.fetch_cluster_view().await?;
    let node = find_live_process(&view, name)?.id.clone();
    record_action_in_audit_log(connection, AuditAction::DRAIN, node.to_string(), json!({})).await?;
    connection.propose_action(PresenceAction::DrainNode { node: node.clone() }).await?;

    loop {
        let remaining = count_owned_shards(&connection.fetch_cluster_view().await?, &node);
        if remaining == 0 {
            println!("{name} is draining and has no shards");
            return Ok(());
        }
        if Instant::now() >= deadline {
            let reason = format!(
                "{name} still has {} and continues to drain",
                format_count(remaining, "shard")
            );
            return Err(CtlError::Usage(reason));
        }
        sleep(DRAIN_POLL_INTERVAL).await;
    }
}
