//! Runs the roles `queueing` and `routing`, whose work is divided by site.

use super::ClusterRoleError;
use super::backends::connect_gateway_bus;
use super::role_process::{RoleProcess, hand_over_shards, leave_cluster};
use crate::health_listener::DebugPages;
use frontdesk_core::presence::NodeRole;
use frontdesk_rpc::{
    ClusterClient, LocalRoles, RemotePresence, RemoteQueueing, RemoteSessions, ShardHost,
    ShardOwnership, follow_placement,
};
use frontdesk_runtime::Supervisor;
use frontdesk_runtime::tasks;
use std::sync::Arc;
use tokio::task::JoinHandle;

/// The connection to the cluster, and the task that acquires and releases this process's shards.
pub(super) struct ClusterMembership {
    cluster: Arc<ClusterClient>,
    tasks: Supervisor,
    placement_task: JoinHandle<()>,
}

impl ClusterMembership {
    pub(super) fn start_following_placement(
        role: NodeRole,
        cluster: Arc<ClusterClient>,
        tasks: Supervisor,
        host: Arc<dyn ShardHost>,
    ) -> Self {
        let placement_loop = follow_placement(cluster.clone(), role, host);
        let placement = tasks::spawn("cluster.placement", placement_loop);
        Self { cluster, tasks, placement_task: placement }
    }

    /// Hands the shards over and leaves the cluster.
    pub(super) async fn hand_over_shards_and_leave(self, process: &RoleProcess) {
        hand_over_shards(&self.cluster, process.drain_timeout()).await;
        self.placement_task.abort();
        leave_cluster(&self.cluster, self.tasks).await;
    }
}

pub(super) async fn run_queueing(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let listener = process.bind_internal_listener().await?;
    let (cluster, tasks) = process.join_cluster(&listener, vec![NodeRole::Queueing])?;
    let (sessions, sessions_tasks) = RemoteSessions::start_client(cluster.clone());
    let deps = frontdesk_queueing::QueueingDeps {
        sessions,
        presence: Arc::new(RemotePresence::new(cluster.clone())),
        desk: process.connect_desk(&cluster),
        owned_shards: ShardOwnership::owning_no_shards(),
        clock: cluster.cluster_clock(),
    };
    let (queueing, queueing_tasks) =
        frontdesk_queueing::start_queueing(deps, &process.settings.queueing);
    let roles = LocalRoles::default().add_queueing(queueing.clone());
    let pages = DebugPages::default().with_queueing_pages(&queueing, cluster.cluster_clock());
    let listeners = process.serve_member(listener, &cluster, roles, pages).await?;
    let member =
        ClusterMembership::start_following_placement(NodeRole::Queueing, cluster, tasks, queueing);
    process.wait_for_stop_signal().await;
    member.hand_over_shards_and_leave(&process).await;
    queueing_tasks.stop().await;
    sessions_tasks.stop().await;
    listeners.stop().await;
    Ok(())
}

pub(super) async fn run_routing(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let listener = process.bind_internal_listener().await?;
    let (cluster, tasks) = process.join_cluster(&listener, vec![NodeRole::Routing])?;
    let bus = connect_gateway_bus(&mut process, &cluster, None)?;
    let (sessions, sessions_tasks) = RemoteSessions::start_client(cluster.clone());
    let (queueing, queueing_tasks) = RemoteQueueing::start_client(cluster.clone());
    let deps = frontdesk_routing::RoutingDeps {
        sessions,
        presence: Arc::new(RemotePresence::new(cluster.clone())),
        queueing,
        desk: process.connect_desk(&cluster),
        bus: bus.clone(),
        owned_shards: ShardOwnership::owning_no_shards(),
        clock: cluster.cluster_clock(),
    };
    let (routing, routing_tasks) =
        frontdesk_routing::start_routing(deps, &process.settings.routing);
    let roles = LocalRoles::default().add_routing(routing.clone());
    let pages = DebugPages::default().with_bus_page(&bus);
    let listeners = process.serve_member(listener, &cluster, roles, pages).await?;
    let member =
        ClusterMembership::start_following_placement(NodeRole::Routing, cluster, tasks, routing);
    process.wait_for_stop_signal().await;
    member.hand_over_shards_and_leave(&process).await;
    routing_tasks.stop().await;
    queueing_tasks.stop().await;
    sessions_tasks.stop().await;
    listeners.stop().await;
    Ok(())
}
