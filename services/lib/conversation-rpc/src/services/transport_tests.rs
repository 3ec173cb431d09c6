//! Tests that a typed RPC gets the same answer alone and in a batch.

use crate::api::queueing::{QueueKey, QueuePosition, QueueView, Queueing};
use crate::api::routing::ConversationObserver;
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_proto::internal;
use frontdesk_rpc::calls::{
    CallRoute, CallSender, EncodedAnswerFuture, RpcMethod, send_protobuf_call,
};
use frontdesk_rpc::{ApiError, ChannelPool, LocalRoles};
use std::sync::Arc;
use std::time::Duration;
use tonic::transport::{Server, server::TcpIncoming};

/// Above the limit that tonic has by default.
const TITLE_BYTES: usize = 5 << 20;

struct FixedQueueing;

#[async_trait]
impl Queueing for FixedQueueing {
    async fn list_active_queues(&self) -> Result<Vec<QueueKey>, ApiError> {
        Err(ApiError::OwnedByOtherNode)
    }

    async fn list_site_queues(&self, site: &SiteId) -> Result<Vec<QueueView>, ApiError> {
        Ok(vec![QueueView {
            queue: QueueKey { site: site.clone(), queue: "general".parse()? },
            title: Some("x".repeat(TITLE_BYTES)),
            waiting: 0,
            offered: 0,
            longest_wait_since: None,
            estimated_wait: None,
            agents_online: 0,
            assigned: 0,
            estimated_wait_p90: None,
        }])
    }

    async fn find_queue_position(
        &self,
        _: &SiteId,
        _: ConversationId,
    ) -> Result<Option<QueuePosition>, ApiError> {
        Ok(None)
    }
}

#[async_trait]
impl ConversationObserver for FixedQueueing {
    async fn observe_changed_conversations(
        &self,
        _: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError> {
        Ok(())
    }

    async fn observe_gap(&self) -> Result<(), ApiError> {
        Ok(())
    }
}

struct DirectSender {
    pool: ChannelPool,
    address: String,
}

impl CallSender for DirectSender {
    fn send_encoded_call(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> EncodedAnswerFuture<'_> {
        Box::pin(self.pool.call_process(&self.address, method, request, route.deadline))
    }
}

#[tokio::test]
async fn answers_and_errors_arrive_alone_and_in_batches() {
    let role = Arc::new(FixedQueueing);
    let routes =
        crate::local_roles::add_queueing(LocalRoles::default(), role.clone(), role).into_routes();
    let incoming = TcpIncoming::bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let address = incoming.local_addr().unwrap().to_string();
    let server = tokio::spawn(Server::builder().add_routes(routes).serve_with_incoming(incoming));
    let sender = DirectSender { pool: ChannelPool::new(None), address };

    // Only an RPC with a short deadline joins a batch.
    for deadline in [5, 60].map(Duration::from_secs) {
        let route = || CallRoute::to_connected_process().with_deadline(deadline);
        let list_queues = |site: &str| {
            let request = internal::ListSiteQueuesRequest { site: site.into() };
            send_protobuf_call::<_, _, Vec<QueueView>>(&sender, route(), request)
        };

        let expected = FixedQueueing.list_site_queues(&"shop".parse().unwrap()).await.unwrap();
        assert!(list_queues("shop").await.unwrap() == expected, "the long answer has changed");

        let malformed = ApiError::InvalidArgument("site is absent or malformed".into());
        assert_eq!(list_queues("No Site").await, Err(malformed));

        let empty = internal::QueueChangedConversationsRequest::default();
        assert_eq!(send_protobuf_call::<_, _, ()>(&sender, route(), empty).await, Ok(()));

        let gap = internal::ReconcileQueuesRequest {};
        assert_eq!(send_protobuf_call::<_, _, ()>(&sender, route(), gap).await, Ok(()));

        let request = internal::ListActiveQueuesRequest {};
        let moved = send_protobuf_call::<_, _, Vec<QueueKey>>(&sender, route(), request).await;
        assert_eq!(moved, Err(ApiError::OwnedByOtherNode));
    }
    server.abort();
}
