//! Sends changed conversations to `queueing` or `routing`. Each summary goes to the owner
//! of its site, and a gap goes to every process of the role.

use crate::api::routing::ConversationObserver;
use async_trait::async_trait;
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_presence_core::NodeRole;
use frontdesk_proto::internal::{
    QueueChangedConversationsRequest, ReconcileAssignmentsRequest, ReconcileQueuesRequest,
    RouteChangedConversationsRequest,
};
use frontdesk_rpc::calls::{CallRoute, CallTarget, send_protobuf_call};
use frontdesk_rpc::wire::Wire as _;
use frontdesk_rpc::{ApiError, ClusterClient};
use futures::future::join_all;
use std::collections::BTreeMap;
use std::sync::Arc;

pub struct RemoteConversationObserver {
    cluster: Arc<ClusterClient>,
    role: NodeRole,
}

impl RemoteConversationObserver {
    /// `role` must be `Queueing` or `Routing`.
    pub fn new(cluster: Arc<ClusterClient>, role: NodeRole) -> Self {
        Self { cluster, role }
    }
}

#[async_trait]
impl ConversationObserver for RemoteConversationObserver {
    async fn observe_changed_conversations(
        &self,
        changed: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError> {
        let mut by_shard: BTreeMap<ShardId, Vec<Arc<ConversationSummary>>> = BTreeMap::new();
        for summary in changed {
            by_shard.entry(ShardId::of_site(&summary.site)).or_default().push(summary);
        }

        let calls = by_shard.into_iter().map(|(shard, changed)| async move {
            let route = CallRoute::from_target(CallTarget::ShardOwner(self.role, shard));
            if self.role == NodeRole::Queueing {
                let request: QueueChangedConversationsRequest = changed.to_wire();
                send_protobuf_call::<_, _, ()>(&*self.cluster, route, request).await
            } else {
                let request: RouteChangedConversationsRequest = changed.to_wire();
                send_protobuf_call(&*self.cluster, route, request).await
            }
        });
        join_all(calls).await.into_iter().collect()
    }

    async fn observe_gap(&self) -> Result<(), ApiError> {
        // A process that joins later needs no notice, because it reconciles when it gets its shards.
        let route = CallRoute::from_target(CallTarget::EveryNode(self.role));
        if self.role == NodeRole::Queueing {
            send_protobuf_call::<_, _, ()>(&*self.cluster, route, ReconcileQueuesRequest {}).await
        } else {
            send_protobuf_call(&*self.cluster, route, ReconcileAssignmentsRequest {}).await
        }
    }
}
