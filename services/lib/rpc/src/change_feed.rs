//! Carries the change feed between processes: a desk announces a change to every live process, and
//! every process polls the change log. Neither needs Redis.

use crate::calls::{CallRoute, role_calls};
use crate::{ApiError, ClusterClient, Desk, with_deadline};
use async_trait::async_trait;
use frontdesk_core::presence::ClusterNode;
use frontdesk_runtime::changes::{Change, ChangeFeed, ChangePeers, MAX_SPREAD_WAIT};
use futures::future::join_all;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// Revoked access lasts this long if its announcement is lost.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const POLL_DEADLINE: Duration = Duration::from_secs(5);
/// A desk may be restarting, so the first failures are no news.
const FAILED_POLLS_BEFORE_WARNING: u32 = 60;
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

/// Finds the changes whose announcement was lost. Each process runs it once. It never returns.
pub async fn poll_change_log(desk: Arc<dyn Desk>) {
    let mut failures = 0_u32;
    loop {
        let poll = desk.change_feed().catch_up(|after| desk.read_change_log(after));
        match with_deadline(POLL_DEADLINE, "desk", poll).await {
            Ok(()) => failures = 0,
            Err(error) => {
                failures = failures.saturating_add(1);
                if failures == FAILED_POLLS_BEFORE_WARNING {
                    tracing::warn!(
                        event = "changes.poll_failed",
                        %error,
                        "failed to ask desk for changed settings, keeping the last known ones"
                    );
                }
            }
        }
        sleep(POLL_INTERVAL).await;
    }
}
