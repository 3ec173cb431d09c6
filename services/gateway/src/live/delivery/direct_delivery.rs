//! Asks the publishers for direct delivery while nothing arrives through the broker. Also notices
//! when the presence group has declared this gateway dead.

use bytes::Bytes;
use frontdesk_bus::{Bus, GatewayRouteStatus, PublishOutcome, Subscription};
use frontdesk_core::ids::NodeId;
use frontdesk_presence_core::NodeRole;
use frontdesk_rpc::ClusterClient;
use frontdesk_rpc::api::process::ProcessCalls as _;
use frontdesk_runtime::{Supervisor, with_clone};
use futures::future::join_all;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// How often publishers are asked while nothing arrives through the broker.
const REQUEST_INTERVAL: Duration = Duration::from_secs(1);
/// The roles that publish to gateways.
pub const PUBLISHER_ROLES: [NodeRole; 3] =
    [NodeRole::Sessions, NodeRole::Routing, NodeRole::Courier];

/// The bus of a gateway. While nothing arrives through the broker, it asks the publishers for
/// direct delivery.
pub struct DirectDeliveryFallbackBus {
    bus: Arc<dyn Bus>,
    cluster: Arc<ClusterClient>,
    tasks: Supervisor,
}

impl DirectDeliveryFallbackBus {
    /// Wraps a bus that can also receive direct deliveries.
    pub fn new(bus: Arc<dyn Bus>, cluster: Arc<ClusterClient>) -> Self {
        Self { bus, cluster, tasks: Supervisor::new() }
    }
}

impl Bus for DirectDeliveryFallbackBus {
    fn publish_to_gateway(&self, gateway: &NodeId, payload: Bytes) -> PublishOutcome {
        self.bus.publish_to_gateway(gateway, payload)
    }

    /// Must be called within a runtime.
    fn subscribe_as_gateway(&self, gateway: NodeId) -> Box<dyn Subscription> {
        let subscription = self.bus.subscribe_as_gateway(gateway);
        // The task ends with the subscription.
        let state = (self.cluster.clone(), subscription.watch_liveness());
        let run = with_clone(&state, |(cluster, live)| {
            request_direct_delivery_while_silent(cluster, live)
        });
        self.tasks.spawn_isolated("gateway.direct_delivery", run);
        subscription
    }

    fn list_route_statuses(&self) -> Vec<GatewayRouteStatus> {
        self.bus.list_route_statuses()
    }
}

async fn request_direct_delivery_while_silent(
    cluster: Arc<ClusterClient>,
    mut live: watch::Receiver<bool>,
) {
    while live.wait_for(|live| !*live).await.is_ok() {
        let view = cluster.watch_cluster_view().borrow().clone();
        let is_publisher = |m: &&frontdesk_presence_core::ClusterNode| {
            PUBLISHER_ROLES.iter().any(|role| m.roles.contains(role))
        };
        let requests = view.nodes().filter(is_publisher).map(|node| async {
            let request = async {
                cluster
                    .process_client_at(&node.address)?
                    .request_direct_delivery(cluster.own_node_id())
                    .await
            };
            if let Err(error) = request.await {
                tracing::debug!(
                    node = %node.id,
                    %error,
                    "failed to request direct delivery, retrying"
                );
            }
        });
        join_all(requests).await;
        tokio::time::sleep(REQUEST_INTERVAL).await;
    }
}

/// Counts how often the presence group has declared this process dead, for
/// `GatewayDeps::rejoin_count`. Ends with the connection to the cluster.
pub async fn count_presence_rejoins(
    mut joined: watch::Receiver<bool>,
    rejoin_count: watch::Sender<u64>,
) {
    while joined.wait_for(|is_joined| *is_joined).await.is_ok() {
        if joined.wait_for(|is_joined| !*is_joined).await.is_err()
            || joined.wait_for(|is_joined| *is_joined).await.is_err()
        {
            return;
        }
        rejoin_count.send_modify(|times| *times += 1);
    }
}
