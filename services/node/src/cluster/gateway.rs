//! Runs the role `gateway`: it accepts client connections and calls the other roles.

use super::backends::open_attachment_store;
use super::error::ClusterRoleError;
use super::readiness::{check_all_shards_owned, check_cluster_joined};
use super::role_process::RoleProcess;
use crate::gateway_attachments::GatewayAttachments;
use crate::keys;
use frontdesk_core::presence::NodeRole;
use frontdesk_gateway::{Gateway, RunningGateway};
use frontdesk_rpc::ClusterClient;
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_runtime::supervision::check_tasks_are_running;
use futures::FutureExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

pub(super) async fn run_gateway(mut process: RoleProcess) -> Result<(), ClusterRoleError> {
    let Some(files) = open_attachment_store(&mut process).await? else { return Ok(()) };
    let mut member = process.join_cluster(NodeRole::Gateway).await?;
    let cluster = member.cluster.clone();

    let draining = Arc::new(AtomicBool::new(false));
    member.readiness = gateway_readiness_check(&cluster, draining.clone());
    member.pages = member.pages.with_connections_pages(&process.gateway_inspector);
    let files = Arc::new(GatewayAttachments(files));
    let deps = member.wiring.connect_gateway(files, member.readiness.clone());
    let (wiring, listeners) = process.serve_member(member).await?;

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
    wiring.stop(process.drain_timeout()).await;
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
    let has_joined = cluster.watch_joined();
    let cluster = cluster.clone();
    let has_been_ready = AtomicBool::new(false);
    Arc::new(move || {
        let is_ready = || {
            if draining.load(Ordering::Relaxed) {
                return Err("this gateway is draining".into());
            }
            check_tasks_are_running()?;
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
