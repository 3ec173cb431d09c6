//! Sends changed conversations to `queueing` or `routing`. Each summary goes to the owner
//! of its site.

use crate::calls::{CallRoute, CallTarget, RoleService, RpcMethod, decode_json, encode_json};
use crate::{ApiError, ClusterClient, ConversationObserver};
use async_trait::async_trait;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::presence::NodeRole;
use futures::future::join_all;
use std::collections::BTreeMap;
use std::sync::Arc;

const OBSERVE_METHOD: RpcMethod =
    RpcMethod { service: "frontdesk.internal.v1.ConversationObserver", name: "observe_changes" };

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
            self.cluster.send_call::<()>(route, OBSERVE_METHOD, encode_json(&changed)?).await
        });
        join_all(calls).await.into_iter().collect()
    }
}

/// Receives changed conversations from other processes.
pub(crate) fn conversation_observer_service(
    observer: Arc<dyn ConversationObserver>,
) -> RoleService {
    RoleService::new(OBSERVE_METHOD.service, move |_, request| {
        let observer = observer.clone();
        async move {
            observer.observe_changed_conversations(decode_json(&request)?).await?;
            encode_json(&())
        }
    })
}
