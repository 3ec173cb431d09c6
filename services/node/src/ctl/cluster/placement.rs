//! Lists the owners of shards, and moves shards by hand.

use super::CtlError;
use super::connection::{VoterGroupConnection, find_live_process};
use super::recorded_actions::record_action_in_audit_log;
use crate::cli::{OutputFormat, ShardedRole};
use crate::ctl::printing::output::print_answer;
use crate::ctl::printing::table;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{Epoch, NodeId};
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_presence_core::{NodeRole, PlacedBy, PresenceAction, node_name};
use frontdesk_rpc::api::cluster_view::ClusterView;
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeMap;

/// JSON output for one shard.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct ShardRow {
    role: &'static str,
    shard: ShardId,
    node: NodeId,
    epoch: Epoch,
    live: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    moving_to: Option<NodeId>,
    placed_by: PlacedBy,
}

/// JSON lists every shard. The table combines the shards that have the same owner and state.
pub(super) async fn print_shard_placement(
    connection: &VoterGroupConnection,
    output: OutputFormat,
    role: Option<ShardedRole>,
) -> Result<(), CtlError> {
    let role = role.map(NodeRole::from);
    let view = connection.fetch_cluster_view().await?;
    let rows: Vec<ShardRow> = view
        .placements()
        .filter(|(place, _)| role.is_none_or(|role| place.role == role))
        .map(|(place, placement)| ShardRow {
            role: place.role.as_str(),
            shard: place.shard,
            node: placement.owner.clone(),
            epoch: placement.epoch,
            live: view.find_node(&placement.owner).is_some(),
            moving_to: placement.pending_move.as_ref().map(|m| m.to.clone()),
            placed_by: placement.placed_by,
        })
        .collect();
    let heading = ["ROLE", "OWNER", "COUNT", "STATE", "SHARDS"];
    print_answer(output, &rows, |rows| table::print_table(&heading, combine_shard_rows(rows)))
}

/// Combines shards of a role that are in the same state into one line.
fn combine_shard_rows(rows: &[ShardRow]) -> Vec<Vec<String>> {
    let mut lines: BTreeMap<(&str, &str, String), Vec<u16>> = BTreeMap::new();
    for row in rows {
        let line = (row.role, node_name(&row.node), describe_shard_state(row));
        lines.entry(line).or_default().push(row.shard.get());
    }
    lines
        .into_iter()
        .map(|((role, owner, state), shards)| {
            let count = shards.len().to_string();
            vec![role.to_owned(), owner.to_owned(), count, state, format_shard_ranges(&shards)]
        })
        .collect()
}

fn describe_shard_state(row: &ShardRow) -> String {
    match (&row.moving_to, row.live, row.placed_by) {
        (Some(to), ..) => format!("moves to {}", node_name(to)),
        (None, false, _) => "owner is dead".to_owned(),
        (None, true, PlacedBy::Operator) => "pinned".to_owned(),
        (None, true, PlacedBy::Plan) => "owned".to_owned(),
    }
}

/// Formats 0, 1, 2, 3 and 7 as `0-3,7`. `shards` must be sorted.
fn format_shard_ranges(shards: &[u16]) -> String {
    let mut shard_ranges: Vec<(u16, u16)> = Vec::new();
    for shard in shards {
        match shard_ranges.last_mut() {
            Some((_, last)) if *last + 1 == *shard => *last = *shard,
            _ => shard_ranges.push((*shard, *shard)),
        }
    }
    let format_range = |(first, last): &(u16, u16)| {
        if first == last { first.to_string() } else { format!("{first}-{last}") }
    };
    shard_ranges.iter().map(format_range).collect::<Vec<_>>().join(",")
}

/// Asks the owners to hand over shards. Without a destination the shards stay, but the automatic
/// plan may move them again.
pub(super) async fn move_shards(
    connection: &VoterGroupConnection,
    role: NodeRole,
    shards: &[u16],
    to: Option<&str>,
) -> Result<(), CtlError> {
    let shards = shards
        .iter()
        .map(|n| {
            ShardId::new(*n)
                .ok_or_else(|| CtlError::Usage(format!("there is no shard {n}: use 0 to 255")))
        })
        .collect::<Result<Vec<ShardId>, CtlError>>()?;

    let view = connection.fetch_cluster_view().await?;
    let actions = match to {
        Some(name) => {
            let to = find_live_process(&view, name)?.id.clone();
            vec![PresenceAction::MoveShards { role, shards, to, placed_by: PlacedBy::Operator }]
        }
        None => plan_unpin_actions(&view, role, &shards),
    };

    let affected_shards = format_moved_shards(&actions);
    let details = json!({ "to": to });
    record_action_in_audit_log(
        connection,
        AuditAction::MOVE_SHARDS,
        format!("{} {affected_shards}", role.as_str()),
        details,
    )
    .await?;

    for action in actions {
        connection.propose_action(action).await?;
    }
    Ok(())
}

/// Formats the shards affected by `actions`.
fn format_moved_shards(actions: &[PresenceAction]) -> String {
    let mut shards: Vec<u16> = Vec::new();
    for action in actions {
        if let PresenceAction::MoveShards { shards: moved, .. } = action {
            shards.extend(moved.iter().map(|shard| shard.get()));
        }
    }
    shards.sort_unstable();
    shards.dedup();
    format_shard_ranges(&shards)
}

/// "Moves" each shard to its current owner, which returns it to the automatic plan.
fn plan_unpin_actions(
    view: &ClusterView,
    role: NodeRole,
    shards: &[ShardId],
) -> Vec<PresenceAction> {
    let mut by_owner: BTreeMap<NodeId, Vec<ShardId>> = BTreeMap::new();
    for shard in shards {
        if let Some(placement) = view.shard_placement(role, *shard) {
            by_owner.entry(placement.owner.clone()).or_default().push(*shard);
        }
    }
    let unpinned = by_owner.into_iter().map(|(to, shards)| PresenceAction::MoveShards {
        role,
        shards,
        to,
        placed_by: PlacedBy::Plan,
    });
    unpinned.collect()
}

#[cfg(test)]
mod tests {
    use super::format_shard_ranges;

    #[test]
    fn consecutive_shards_become_ranges() {
        assert_eq!(format_shard_ranges(&[]), "");
        assert_eq!(format_shard_ranges(&[5]), "5");
        assert_eq!(format_shard_ranges(&[0, 1, 2, 3, 7, 9, 10]), "0-3,7,9-10");
    }
}
