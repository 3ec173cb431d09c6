//! Connects the trait `Queueing` with `QueueingService` of `queueing.proto`.

use crate::api::queueing::{QueueKey, QueuePosition, QueueView, Queueing};
use crate::api::routing::ConversationObserver;
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_presence_core::NodeRole;
use frontdesk_proto::internal;
use frontdesk_proto::internal::queueing_service_server::QueueingService;
use frontdesk_rpc::calls::{CallRoute, CallTarget};
use frontdesk_rpc::grpc_service::{answer_unary_call, read_request};
use frontdesk_rpc::wire::{wire_struct, wire_wrapper};
use frontdesk_rpc::{ClusterClient, grpc_service};
use std::sync::Arc;
use tonic::{Request, Response, Status};

fn queueing_owner_route(site: &SiteId) -> CallRoute {
    CallRoute::to_site_owner(NodeRole::Queueing, site)
}

#[derive(Clone)]
pub(crate) struct QueueingServer {
    pub(crate) role: Arc<dyn Queueing>,
    pub(crate) observer: Arc<dyn ConversationObserver>,
}

grpc_service! {
    impl Queueing for ClusterClient {
        fn list_active_queues() -> Vec<QueueKey>
            => ListActiveQueuesRequest -> ListActiveQueuesResponse.queues,
            CallRoute::from_target(CallTarget::EveryNode(NodeRole::Queueing));

        fn list_site_queues(&site: SiteId) -> Vec<QueueView>
            => ListSiteQueuesRequest -> ListSiteQueuesResponse.queues, queueing_owner_route(site);

        fn find_queue_position(&site: SiteId, conversation: ConversationId) -> Option<QueuePosition>
            => FindQueuePositionRequest -> FindQueuePositionResponse.position,
            queueing_owner_route(site);
    }

    batches QueueingCallBatch -> QueueingAnswerBatch in queueing_answer_batch;

    impl QueueingService for QueueingServer {
        async fn queue_changed_conversations(
            &self,
            request: Request<internal::QueueChangedConversationsRequest>,
        ) -> Result<Response<internal::Empty>, Status> {
            answer_unary_call(request, |request| async {
                self.observer.observe_changed_conversations(read_request(request)?).await
            })
            .await
        }

        async fn reconcile_queues(
            &self,
            request: Request<internal::ReconcileQueuesRequest>,
        ) -> Result<Response<internal::Empty>, Status> {
            answer_unary_call(request, |_| self.observer.observe_gap()).await
        }
    }
}

wire_wrapper!(Vec<Arc<ConversationSummary>> = QueueChangedConversationsRequest.changed);
wire_struct!(QueueKey { site, queue });
wire_struct!(QueueView {
    queue,
    title,
    waiting,
    offered,
    longest_wait_since,
    estimated_wait,
    agents_online,
    assigned,
    estimated_wait_p90
});
wire_struct!(QueuePosition {
    position,
    estimated_wait,
    has_agents_online,
    opens_at,
    estimated_wait_p90
});
