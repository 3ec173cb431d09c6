//! Tells `sessions` which gateways have left the cluster for good.

use frontdesk_core::ids::NodeId;
use frontdesk_presence_core::NodeRole;
use frontdesk_rpc::ClusterClient;
use frontdesk_sessions::SessionsService;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// After this absence a gateway cannot return under the same id.
const GATEWAY_FORGET_AFTER: Duration = Duration::from_secs(60);
/// Interval of checks for removed gateways.
const GATEWAY_CHECK_INTERVAL: Duration = Duration::from_secs(10);

pub(crate) async fn forget_departed_gateways(
    cluster: Arc<ClusterClient>,
    sessions: Arc<SessionsService>,
) {
    let mut last_seen: BTreeMap<NodeId, Instant> = BTreeMap::new();
    let mut check_interval = tokio::time::interval(GATEWAY_CHECK_INTERVAL);
    loop {
        check_interval.tick().await;
        let view = cluster.watch_cluster_view().borrow().clone();
        let now = Instant::now();
        for member in view.nodes_with_role(NodeRole::Gateway) {
            last_seen.insert(member.id.clone(), now);
        }
        last_seen.retain(|_, seen| now.duration_since(*seen) < GATEWAY_FORGET_AFTER * 10);
        let has_departed = |seen: &Instant| now.duration_since(*seen) >= GATEWAY_FORGET_AFTER;
        let departed = last_seen.iter().filter(|(_, seen)| has_departed(seen));
        sessions
            .set_removed_gateways(departed.map(|(node, _)| node.clone()).collect::<BTreeSet<_>>());
    }
}
