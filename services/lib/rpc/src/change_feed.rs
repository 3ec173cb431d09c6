//! Carries the change feed between processes: a desk announces a change to every live process. That
//! needs no Redis. A process that misses an announcement finds the change in the desk's log.

use crate::calls::{CallRoute, ToProcess};
use crate::{ApiError, ClusterClient, role_calls};
use async_trait::async_trait;
use frontdesk_presence_core::ClusterNode;
use frontdesk_runtime::changes::{Change, ChangeFeed, ChangePeers, MAX_SPREAD_WAIT};
use futures::future::join_all;
use std::time::Duration;
use tokio::time::sleep;

const DELIVERY_RETRY_PAUSE: Duration = Duration::from_millis(100);

role_calls! {
    "frontdesk.internal.v1.Changes", ToProcess;
    pub trait ChangeListener {
        /// Answers when the changes are in force in this process.
        async fn apply_changes(changes: Vec<Change>) -> ()
            => CallRoute::to_connected_process().with_deadline(MAX_SPREAD_WAIT);
    }
}

#[async_trait]
impl ChangeListener for ChangeFeed {
    async fn apply_changes(&self, changes: Vec<Change>) -> Result<(), ApiError> {
        let applied = tokio::time::timeout(MAX_SPREAD_WAIT, self.apply_announcement(&changes));
        applied.await.map_err(|_| ApiError::unavailable("a change is not in force yet"))
    }
}

#[async_trait]
impl ChangePeers for ClusterClient {
    async fn deliver_changes(&self, changes: &[Change]) {
        let view = self.watch_cluster_view().borrow().clone();
        let others = view.nodes().filter(|node| node.id != *self.own_node_id());
        join_all(others.map(|node| deliver_to_node(self, node, changes))).await;
    }
}

/// Returns when the node has confirmed, or has left the cluster.
async fn deliver_to_node(cluster: &ClusterClient, node: &ClusterNode, changes: &[Change]) {
    let send = || async {
        cluster.process_client_at(&node.address)?.apply_changes(changes.to_vec()).await
    };
    let confirmed = async {
        while let Err(error) = send().await {
            tracing::debug!(node = %node.id, %error, "failed to announce a change, retrying");
            sleep(DELIVERY_RETRY_PAUSE).await;
        }
    };

    let mut view = cluster.watch_cluster_view();
    tokio::select! {
        () = confirmed => {}
        _ = view.wait_for(|view| view.find_node(&node.id).is_none()) => {}
    }
}
