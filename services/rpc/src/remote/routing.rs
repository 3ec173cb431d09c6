//! A client for routing. Calls go to the owner of the agent's site.

use super::RemoteConversationObserver;
use crate::calls::{CallRoute, RpcMethod};
use crate::{ApiError, ClusterClient, ConversationObserver};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::presence::NodeRole;
use serde::de::DeserializeOwned;
use std::sync::Arc;

pub struct RemoteRouting {
    cluster: Arc<ClusterClient>,
    observer: RemoteConversationObserver,
}

impl RemoteRouting {
    pub fn new(cluster: Arc<ClusterClient>) -> Self {
        let observer = RemoteConversationObserver::new(cluster.clone(), NodeRole::Routing);
        Self { cluster, observer }
    }

    pub(crate) async fn send_call<T: DeserializeOwned>(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> Result<T, ApiError> {
        self.cluster.send_call(route, method, request).await
    }
}

#[async_trait]
impl ConversationObserver for RemoteRouting {
    async fn observe_changed_conversations(
        &self,
        changed: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError> {
        self.observer.observe_changed_conversations(changed).await
    }
}
