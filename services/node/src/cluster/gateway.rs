//! Runs the role `gateway`: it accepts client connections and calls the other roles.

use super::ClusterRoleError;
use super::backends::{
    check_all_shards_owned, check_cluster_joined, connect_gateway_bus, open_attachment_store,
};
use super::role_process::{RoleProcess, leave_cluster};
use crate::gateway_attachments::GatewayAttachments;
use crate::health_listener::DebugPages;
use crate::keys;
use bytes::Bytes;
use frontdesk_core::presence::NodeRole;
use frontdesk_gateway::{
    DirectDeliveryFallbackBus, Gateway, GatewayDeps, RunningGateway, count_presence_rejoins,
};
use frontdesk_rpc::{
    ClusterClient, ClusterView, CourierCalls, LocalRoles, RemotePresence, RemoteQueueing,
    RemoteSessions,
};
use frontdesk_runtime::tasks;
use futures::FutureExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::{mpsc, watch};

/// Maximum number of batches from other processes that wait for this gateway.
const MAX_WAITING_DIRECT_BATCHES: usize = 1_024;

pub(super) async fn run_gateway(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let listener = process.bind_internal_listener().await?;
    let Some(files) = open_attachment_store(&mut process).await? else { return Ok(()) };
    let (cluster, tasks) = process.join_cluster(&listener, vec![NodeRole::Gateway])?;
    let (direct_sender, direct_batches) = mpsc::channel::<Bytes>(MAX_WAITING_DIRECT_BATCHES);
    let bus = connect_gateway_bus(&mut process, &cluster, Some(direct_batches))?;
    let (sessions, sessions_tasks) = RemoteSessions::start_client(cluster.clone());
    let (queueing, queueing_tasks) = RemoteQueueing::start_client(cluster.clone());
    let (rejoin_count_sender, rejoin_count) = watch::channel(0);
    let rejoin_counter = tasks::spawn(
        "gateway.rejoins",
        count_presence_rejoins(cluster.watch_joined(), rejoin_count_sender),
    );
    let draining = Arc::new(AtomicBool::new(false));
    let readiness = gateway_readiness_check(&cluster, draining.clone());
    let desk = process.connect_desk(&cluster);
    let deps = GatewayDeps {
        sessions,
        presence: Arc::new(RemotePresence::new(cluster.clone())),
        queueing,
        routing: cluster.clone(),
        desk: desk.clone(),
        desk_api: desk.clone(),
        statistics: desk.clone(),
        visitor_data: desk,
        courier: CourierCalls::answered_by(cluster.clone()),
        bus: Arc::new(DirectDeliveryFallbackBus::new(bus.clone(), cluster.clone())),
        blobs: Arc::new(GatewayAttachments(files)),
        node_id: cluster.own_node_id().clone(),
        rejoin_count,
        check_readiness: readiness.clone(),
        clock: cluster.cluster_clock(),
    };
    let local = Arc::new(process.build_process_info_service());
    let roles = LocalRoles::default()
        .add_process(local)
        .add_gateway(cluster.own_node_id().clone(), direct_sender);
    let pages = DebugPages::default()
        .with_placement_page(&cluster)
        .with_connections_pages(&process.gateway_inspector)
        .with_bus_page(&bus);
    let listeners = process.serve_roles_and_health(listener, roles, readiness, pages).await?;
    let mut settings = process.settings.gateway.clone();
    keys::load_configured_token_keys(&mut settings)
        .map_err(|error| ClusterRoleError::Settings(error.to_string()))?;
    let gateway = Gateway::start(settings, deps).await?;
    process.gateway_inspector.get_or_init(|| gateway.inspector());
    let _keys = keys::reload_keys_on_change(gateway.token_keyring(), &process.settings.gateway);
    tokio::select! {
        () = process.wait_for_stop_signal() => {
            draining.store(true, Ordering::Relaxed);
            tokio::select! {
                () = gateway.drain() => {}
                // A second signal stops the gateway at once.
                () = process.wait_for_stop_signal() => {}
            }
        }
        // After draining, the gateway accepts no new clients but runs until it is stopped.
        () = drain_when_operator_asks(&cluster, &gateway, &draining) => process.wait_for_stop_signal().await,
    }
    gateway.stop().await;
    rejoin_counter.abort();
    leave_cluster(&cluster, tasks).await;
    queueing_tasks.stop().await;
    sessions_tasks.stop().await;
    listeners.stop().await;
    Ok(())
}

/// Whether this gateway can serve clients.
///
/// At the start every shard must have an owner. Later a missing owner does not make the gateway
/// unready: it affects all gateways equally and recovers by itself.
fn gateway_readiness_check(
    cluster: &Arc<ClusterClient>,
    draining: Arc<AtomicBool>,
) -> frontdesk_gateway::ReadinessCheck {
    let (has_joined, cluster) = (cluster.watch_joined(), cluster.clone());
    let has_been_ready = AtomicBool::new(false);
    Arc::new(move || {
        let is_ready = || {
            if draining.load(Ordering::Relaxed) {
                return Err("this gateway is draining".into());
            }
            check_cluster_joined(&has_joined)?;
            if !has_been_ready.load(Ordering::Relaxed) {
                check_all_shards_owned(&cluster, NodeRole::Sessions)?;
                has_been_ready.store(true, Ordering::Relaxed);
            }
            Ok(())
        };
        std::future::ready(is_ready()).boxed()
    })
}

/// Waits until an operator drains this process, then moves all clients to other gateways.
async fn drain_when_operator_asks(
    cluster: &ClusterClient,
    gateway: &RunningGateway,
    draining: &AtomicBool,
) {
    let mut view = cluster.watch_cluster_view();
    let is_draining = |view: &Arc<ClusterView>| {
        view.find_node(cluster.own_node_id()).is_some_and(|own| own.draining)
    };
    // An error means that the connection to the cluster has ended.
    if view.wait_for(is_draining).await.is_err() {
        std::future::pending::<()>().await;
    }
    tracing::info!("an operator drains this gateway, moving its clients to other gateways");
    draining.store(true, Ordering::Relaxed);
    gateway.drain().await;
}
