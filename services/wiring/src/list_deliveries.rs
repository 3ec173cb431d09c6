//! Sends the couriers' rows of lists to all gateways of a cluster.
//!
//! Each courier has rows for each gateway, so publishes of their own would grow with the square of
//! the nodes. The rows therefore wait a moment, in which a busy node sends that gateway a batch anyway.

use frontdesk_bus::GatheringBus;
use frontdesk_courier::PublishToGatewaysFn;
use frontdesk_presence_core::NodeRole;
use frontdesk_rpc::ClusterClient;
use std::sync::Arc;
use std::time::Duration;

/// It is part of the second within which a change must show in the lists.
const MAX_WAIT_FOR_BATCH: Duration = Duration::from_millis(80);

pub(crate) fn publisher_to_all_gateways(
    bus: Arc<GatheringBus>,
    cluster: &ClusterClient,
) -> PublishToGatewaysFn {
    let views = cluster.watch_cluster_view();
    Arc::new(move |batch| {
        let view = views.borrow().clone();
        for gateway in view.nodes_with_role(NodeRole::Gateway) {
            bus.publish_with_next_batch(&gateway.id, &batch);
        }
    })
}

/// Never returns.
pub(crate) async fn publish_remaining_rows(bus: Arc<GatheringBus>) {
    loop {
        bus.wait_for_added_batch().await;
        tokio::time::sleep(MAX_WAIT_FOR_BATCH).await;
        bus.publish_waiting_batches();
    }
}
