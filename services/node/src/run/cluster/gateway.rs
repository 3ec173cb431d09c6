//! Runs the gateway of a member: it accepts client connections and calls the other roles.

use super::backends::MemberStorage;
use super::error::ClusterRoleError;
use super::readiness::{
    check_all_shards_owned, cluster_joined_readiness_check, only_until_first_success, require_both,
};
use super::role_process::{ClusterMember, RoleProcess};
use crate::keys;
use crate::run::gateway_attachments::GatewayAttachments;
use crate::shared::process_role::ProcessRole;
use frontdesk_gateway::{Gateway, GatewayDeps, ReadinessCheck, RunningGateway};
use frontdesk_presence_core::NodeRole;
use frontdesk_rpc::ClusterClient;
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_runtime::supervision::check_tasks_are_running;
use futures::FutureExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// A gateway that does not listen yet.
pub(super) struct ConnectedGateway {
    deps: GatewayDeps,
    cluster: Arc<ClusterClient>,
    draining: Arc<AtomicBool>,
}

/// `None` if the process has no gateway. Call it after the start of the other roles.
pub(super) fn connect_gateway(
    process: &RoleProcess,
    member: &mut ClusterMember,
    storage: &MemberStorage,
) -> Option<ConnectedGateway> {
    let files = storage.files.clone().filter(|_| process.role.includes(ProcessRole::Gateway))?;
    let cluster = member.cluster.clone();
    let draining = Arc::new(AtomicBool::new(false));

    let view_source = cluster.clone();
    member.require_for_readiness(Arc::new(move || {
        std::future::ready(check_all_shards_owned(&view_source, NodeRole::Sessions)).boxed()
    }));
    member.readiness = gateway_readiness_check(member, draining.clone());
    member.add_pages(|pages| pages.with_connections_pages(&process.gateway_inspector));

    let files = Arc::new(GatewayAttachments(files));
    let deps = member.wiring.connect_gateway(files, member.readiness.clone());
    Some(ConnectedGateway { deps, cluster, draining })
}

/// Serves clients until a stop signal or `other_reason`, and then sends them to other gateways.
pub(super) async fn serve_clients<T>(
    process: &mut RoleProcess,
    ConnectedGateway { deps, cluster, draining }: ConnectedGateway,
    other_reason: impl Future<Output = T>,
) -> Result<Option<T>, ClusterRoleError> {
    let mut settings = process.settings.gateway.clone();
    keys::load_configured_token_keys(&mut settings)
        .map_err(|error| ClusterRoleError::Settings(error.to_string()))?;
    let gateway = Gateway::start(settings, deps).await?;
    process.gateway_inspector.get_or_init(|| gateway.inspector());
    let _keys = keys::reload_keys_on_change(gateway.token_keyring(), &process.settings.gateway);

    tokio::pin!(other_reason);
    let reason = tokio::select! {
        reason = process.wait_for_stop_signal_or(&mut other_reason) => {
            draining.store(true, Ordering::Relaxed);
            // A second signal stops the gateway at once.
            process.wait_for_stop_signal_or(gateway.drain()).await;
            reason
        }
        // After draining, the gateway accepts no new clients but runs until it is stopped.
        () = drain_when_operator_asks(&cluster, &gateway, &draining) => {
            process.wait_for_stop_signal_or(&mut other_reason).await
        }
    };

    gateway.stop().await;
    Ok(reason)
}

/// Whether this gateway can serve clients.
///
/// At the start, all checks of the member must pass: every shard has an owner, and a node also
/// reads the journal and has caught up with the other voters. Later these do not make the gateway
/// unready. They fail for all gateways alike, so a load balancer would cut off the open chats.
fn gateway_readiness_check(member: &ClusterMember, draining: Arc<AtomicBool>) -> ReadinessCheck {
    let is_serving: ReadinessCheck = Arc::new(move || {
        let result = if draining.load(Ordering::Relaxed) {
            Err("this gateway is draining".into())
        } else {
            check_tasks_are_running()
        };
        std::future::ready(result).boxed()
    });
    let is_member = require_both(is_serving, cluster_joined_readiness_check(&member.cluster));
    require_both(is_member, only_until_first_success(member.readiness.clone()))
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
