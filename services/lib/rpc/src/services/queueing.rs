//! Connects the trait `Queueing` with `QueueingService` of `queueing.proto`.

use super::declare::{answer_unary_call, grpc_service, read_request, stream_updates};
use crate::api::queueing::{
    QueueChange, QueueChangeSource, QueueKey, QueuePosition, QueueView, Queueing, WaitingEntry,
};
use crate::api::routing::ConversationObserver;
use crate::calls::{CallRoute, CallTarget};
use crate::deadline::WithDeadlines;
use crate::remote::{RemoteQueueing, stream_queue_changes};
use crate::wire::{Wire, wire_struct, wire_tuple, wire_wrapper};
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::presence::NodeRole;
use frontdesk_core::queue::WaitingConversation;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::internal;
use frontdesk_proto::internal::queueing_service_server::QueueingService;
use futures::stream::BoxStream;
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::sync::broadcast;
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
    impl Queueing for RemoteQueueing {
        fn list_waiting_conversations(&queue: QueueKey, limit: u32) -> Vec<WaitingEntry>
            => ListWaitingConversationsRequest -> ListWaitingConversationsResponse.conversations,
            queueing_owner_route(&queue.site);

        fn list_active_queues(site: Option<SiteId>) -> Vec<QueueKey>
            => ListActiveQueuesRequest -> ListActiveQueuesResponse.queues,
            site.as_ref().map_or_else(
                || CallRoute::from_target(CallTarget::EveryNode(NodeRole::Queueing)),
                queueing_owner_route,
            );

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

        type WatchQueueChangesStream = BoxStream<'static, Result<internal::ChangedQueues, Status>>;

        async fn watch_queue_changes(
            &self,
            _: Request<internal::WatchQueueChangesRequest>,
        ) -> Result<Response<Self::WatchQueueChangesStream>, Status> {
            let changes = stream_queue_changes(self.role.clone());
            Ok(stream_updates(changes, |queues| vec![queues.to_wire()]))
        }
    }
}

wire_wrapper!(Vec<Arc<ConversationSummary>> = QueueChangedConversationsRequest.changed);
wire_struct!(QueueKey { site, queue });
wire_struct!(WaitingConversation {
    conversation,
    version,
    waiting_since,
    arrival,
    contact_status,
    priority_minutes,
    extra_priority_minutes,
    weight,
    excluded_agents,
    reserved_for,
    previous_agent,
    transfer_skills,
    language
});
wire_tuple!((AgentId, Timestamp) = AgentHold { agent, until });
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
wire_wrapper!(BTreeSet<QueueKey> = ChangedQueues.queues);

impl QueueChangeSource for WithDeadlines<dyn Queueing> {
    fn subscribe_queue_changes(&self) -> broadcast::Receiver<QueueChange> {
        self.0.subscribe_queue_changes()
    }
}
