//! Runs the role `courier`, whose work is divided by site.

use super::ClusterRoleError;
use super::backends::{open_attachment_store, open_desk_store};
use super::queueing_and_routing::ClusterMembership;
use super::role_process::RoleProcess;
use crate::health_listener::DebugPages;
use frontdesk_core::presence::NodeRole;
use frontdesk_courier::{CourierDeps, start_courier};
use frontdesk_rpc::{LocalRoles, RemotePresence, RemoteSessions, ShardOwnership};
use std::sync::Arc;

pub(super) async fn run_courier(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let listener = process.bind_internal_listener().await?;
    let Some(store) = open_desk_store(&mut process).await? else { return Ok(()) };
    let Some(files) = open_attachment_store(&mut process).await? else { return Ok(()) };
    let (cluster, tasks) = process.join_cluster(&listener, vec![NodeRole::Courier])?;
    let (sessions, sessions_tasks) = RemoteSessions::start_client(cluster.clone());
    let desk = process.connect_desk(&cluster);
    let deps = CourierDeps {
        sessions,
        presence: Arc::new(RemotePresence::new(cluster.clone())),
        desk: desk.clone(),
        visitor_data: desk,
        assistant: cluster.clone(),
        store,
        files,
        clock: cluster.cluster_clock(),
        owned_shards: ShardOwnership::owning_no_shards(),
    };
    let courier = start_courier(deps, &process.settings.courier)?;
    let roles = LocalRoles::default().add_courier(courier.calls());
    let listeners = process.serve_member(listener, &cluster, roles, DebugPages::default()).await?;
    let host = courier.shard_host();
    let member =
        ClusterMembership::start_following_placement(NodeRole::Courier, cluster, tasks, host);
    process.wait_for_stop_signal().await;
    member.hand_over_shards_and_leave(&process).await;
    courier.stop().await;
    sessions_tasks.stop().await;
    listeners.stop().await;
    Ok(())
}
