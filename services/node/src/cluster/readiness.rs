//! Checks whether a process has joined the cluster, and whether every shard has an owner.

use frontdesk_core::presence::NodeRole;
use frontdesk_gateway::ReadinessCheck;
use frontdesk_rpc::ClusterClient;
use futures::FutureExt as _;
use std::sync::Arc;
use tokio::sync::watch;

/// A readiness check: succeeds once the presence group knows this process.
pub(super) fn check_cluster_joined(joined: &watch::Receiver<bool>) -> Result<(), String> {
    if *joined.borrow() {
        Ok(())
    } else {
        Err("this process has not joined the cluster yet".into())
    }
}

pub(super) fn cluster_joined_readiness_check(cluster: &ClusterClient) -> ReadinessCheck {
    let has_joined = cluster.watch_joined();
    Arc::new(move || std::future::ready(check_cluster_joined(&has_joined)).boxed())
}

/// A readiness check: succeeds if every shard of a role has a live owner.
pub(super) fn check_all_shards_owned(
    cluster: &ClusterClient,
    role: NodeRole,
) -> Result<(), String> {
    let view = cluster.watch_cluster_view().borrow().clone();
    let shards = frontdesk_core::cluster::shard::ShardId::all();
    let ownerless_count = shards.filter(|shard| view.shard_owner(role, *shard).is_none()).count();
    if ownerless_count == 0 {
        Ok(())
    } else {
        Err(format!("{ownerless_count} shards of {} have no owner", role.as_str()))
    }
}
