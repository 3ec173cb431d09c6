//! Builds the rows of the debug pages from the state that the roles report. It may hold locks only
//! as long as copying numbers takes.

use frontdesk_conversation_rpc::api::queueing::{QueueView, Queueing};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::BusyRequester;
use frontdesk_core::time::Timestamp;
use frontdesk_gateway::ConnectionInspector;
use frontdesk_presence_core::NodeRole;
use frontdesk_rpc::api::voter::PresenceGroupStatus;
use frontdesk_rpc::{ApiError, ClusterClient};
use frontdesk_runtime::tasks;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use tokio::runtime::Handle;

/// Maximum number of slow commits or slow clients on a page.
pub(super) const MAX_SLOWEST_ROWS: usize = 50;
/// Maximum number of the busiest sites, networks, conversations or people.
const MAX_TOP_ROWS: usize = 100;
/// Maximum number of sites whose queues are shown.
const MAX_QUEUE_SITES: usize = 200;

/// Lists the named tasks, then the sum of all other tasks of the runtime.
pub(super) fn task_rows() -> Value {
    let groups = tasks::all_task_group_statistics();
    let named: usize = groups.iter().map(|group| group.alive).sum();
    let mut rows = json!(groups);
    if let (Ok(runtime), Some(rows)) = (Handle::try_current(), rows.as_array_mut()) {
        let runtime = runtime.metrics();
        let unnamed = runtime.num_alive_tasks().saturating_sub(named);
        let mut row = serde_json::Map::new();
        if let Some(Value::Object(first)) = rows.first() {
            row.extend(first.keys().map(|field| (field.clone(), Value::Null)));
        }
        row.insert("name".into(), "(without a name)".into());
        row.insert("alive".into(), unnamed.into());
        rows.push(Value::Object(row));
    }
    rows
}

pub(super) fn top_rows(gateway: &ConnectionInspector) -> Value {
    let row = |BusyRequester { scope, id, counts }| json!({ "scope": scope, "id": id, "requests": counts.accepted, "rejected": counts.rejected });
    gateway.busiest_requesters(MAX_TOP_ROWS).into_iter().map(row).collect()
}

pub(super) fn placement_rows(cluster: &ClusterClient) -> Value {
    let view = cluster.watch_cluster_view().borrow().clone();
    let row = |(role, shard): (NodeRole, ShardId)| {
        let shard_placement = view.shard_placement(role, shard)?;
        Some(json!({
            "role": role.as_str(),
            "shard": shard.get(),
            "owner": shard_placement.owner.to_string(),
            "epoch": shard_placement.epoch.get(),
            "moving_to": shard_placement.pending_move.as_ref().map(|moving| moving.to.to_string()),
        }))
    };
    let role_shards = NodeRole::SHARDED
        .into_iter()
        .flat_map(|role| ShardId::all().map(move |shard| (role, shard)));
    Value::Array(role_shards.filter_map(row).collect())
}

/// The queues of all sites with waiting conversations.
pub(super) async fn queue_rows(queueing: &dyn Queueing, now: Timestamp) -> Result<Value, ApiError> {
    let active = queueing.list_active_queues().await?;
    let sites: BTreeSet<SiteId> = active.into_iter().map(|queue| queue.site).collect();
    let mut rows = Vec::new();
    for site in sites.iter().take(MAX_QUEUE_SITES) {
        match queueing.list_site_queues(site).await {
            Ok(views) => rows.extend(views.iter().map(|view| queue_row(view, now))),
            // The queue has moved to another process or no longer exists.
            Err(ApiError::OwnedByOtherNode | ApiError::NotFound(_)) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(Value::Array(rows))
}

fn queue_row(view: &QueueView, now: Timestamp) -> Value {
    let seconds = |ms: u64| ms / 1_000;
    json!({
        "site": view.queue.site.as_str(),
        "queue": view.queue.queue.as_str(),
        "waiting": view.waiting,
        "offered": view.offered,
        "assigned": view.assigned,
        "oldest_seconds": view.longest_wait_since.map(|since| seconds(now.since(since).get())),
        "estimate_seconds": view.estimated_wait.map(|wait| seconds(wait.get())),
        "agents_online": view.agents_online,
    })
}

/// One row for each voter or learner. This voter's row has additional fields that only it knows.
pub(super) fn raft_rows(status: &PresenceGroupStatus) -> Value {
    let row = |voter: &frontdesk_rpc::api::voter::VoterStatus| {
        let is_own = voter.id == status.reported_by;
        let only_if_own = |value: u64| is_own.then_some(value);
        json!({
            "voter": voter.id,
            "address": voter.address,
            "can_vote": voter.can_vote,
            "is_leader": status.leader == Some(voter.id),
            "lag_entries": voter.lag_entries,
            "silent_ms": voter.silent_ms,
            "term": only_if_own(status.term),
            "last_log_index": only_if_own(status.last_log_index),
            "applied_index": only_if_own(status.applied_index),
            "snapshot_index": only_if_own(status.snapshot_index),
        })
    };
    Value::Array(status.voters.iter().map(row).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_rpc::api::voter::VoterStatus;

    #[test]
    fn only_own_raft_row_has_log_state() {
        let voter = |id, lag| VoterStatus {
            id,
            address: format!("v{id}"),
            can_vote: true,
            lag_entries: lag,
            silent_ms: None,
        };
        let status = PresenceGroupStatus {
            reported_by: 2,
            leader: Some(1),
            term: 7,
            last_log_index: 30,
            applied_index: 29,
            snapshot_index: 10,
            membership_changing: false,
            voters: vec![voter(1, None), voter(2, Some(3))],
            now: Timestamp::ZERO,
        };
        let rows = raft_rows(&status);
        assert_eq!((&rows[0]["is_leader"], &rows[1]["is_leader"]), (&json!(true), &json!(false)));
        assert_eq!((&rows[0]["term"], &rows[1]["term"]), (&Value::Null, &json!(7)));
        assert_eq!((&rows[1]["lag_entries"], &rows[1]["applied_index"]), (&json!(3), &json!(29)));
    }

    #[test]
    fn oldest_wait_is_measured_until_now() {
        let view = QueueView {
            queue: frontdesk_conversation_rpc::api::queueing::QueueKey {
                site: "demo".parse().unwrap(),
                queue: "sales".parse().unwrap(),
            },
            title: None,
            waiting: 2,
            offered: 0,
            longest_wait_since: Some(Timestamp::from_millis(10_000)),
            estimated_wait: None,
            agents_online: 1,
            assigned: 0,
            estimated_wait_p90: None,
        };
        let row = queue_row(&view, Timestamp::from_millis(75_400));
        assert_eq!((&row["oldest_seconds"], &row["waiting"]), (&json!(65), &json!(2)));
    }
}
