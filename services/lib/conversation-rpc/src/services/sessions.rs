//! Connects the trait `Sessions` with `SessionsService` of `sessions.proto`.

use crate::api::command_reply::CommandReplyFuture;
use crate::api::sessions::{
    ConversationFilter, ConversationOwner, ConversationPageStart, ConversationSummaryPage,
    EventPage, EventPageEntry, EventPageQuery, FollowedEvent, FollowedEventPage,
    GatewayAttachReply, GatewayAttachRequest, HintReaders, ScannedEventPage, Sessions,
    StatisticsRecordPage, TimerPage,
};
use crate::commands::{RemoteSessions, accept_link};
use bytes::Bytes;
use frontdesk_conversation::access::{ReadAuthority, SystemRight};
use frontdesk_conversation::commit_log::{LogPage, LogPosition};
use frontdesk_conversation::customer_inbox::{
    InboxCount, InboxPosition, InboxWatchList, StoredInbox,
};
use frontdesk_conversation::erasure::{ErasedDataRemnants, PendingErasure};
use frontdesk_conversation::{
    Command, CommandEnvelope, ConversationOpening, ConversationSummary, TimerFilter, TimerPosition,
};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{ConversationId, Epoch, NodeId, Seq, SiteId, VisitorId};
use frontdesk_core::principal::Audience;
use frontdesk_presence_core::NodeRole;
use frontdesk_proto::internal::sessions_service_server::SessionsService;
use frontdesk_proto::{ApiError, internal};
use frontdesk_rpc::calls::{CallRoute, CallTarget, finish_timer};
use frontdesk_rpc::grpc_service::{answer_unary_call, read_request};
use frontdesk_rpc::wire::{wire_enum, wire_oneof, wire_struct, wire_tuple, wire_wrapper};
use frontdesk_rpc::{WithDeadlines, call_meters, grpc_service, with_deadline};
use futures::FutureExt as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::broadcast;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status, Streaming};

/// A list may have to wait for the database.
const LIST_CONVERSATIONS_DEADLINE: Duration = Duration::from_secs(5);

/// Covers the wait for a new owner after a crash, and then its commit.
const COMMAND_DEADLINE: Duration = Duration::from_secs(10);
const ATTACH_DEADLINE: Duration = Duration::from_secs(5);
/// On SQLite, the last step of an erasure may have to wait for a backup.
const FINISH_ERASURES_DEADLINE: Duration = Duration::from_secs(10 * 60);

fn any_sessions_node_route() -> CallRoute {
    CallRoute::from_target(CallTarget::AnyNode(NodeRole::Sessions))
        .with_deadline(LIST_CONVERSATIONS_DEADLINE)
}

fn visitor_owner_route(visitor: VisitorId) -> CallRoute {
    CallRoute::from_target(CallTarget::ShardOwner(NodeRole::Sessions, ShardId::of_visitor(visitor)))
}

#[derive(Clone)]
pub(crate) struct SessionsServer {
    pub(crate) role: Arc<dyn Sessions>,
}

grpc_service! {
    impl Sessions for RemoteSessions {
        fn apply_system_command(
            conversation: ConversationId, &command: Command
        ) -> ConversationSummary
            => ApplySystemCommandRequest -> ConversationSummary,
            CallRoute::to_conversation_owner(conversation);

        fn read_conversation_summary(
            conversation: ConversationId, authority: ReadAuthority
        ) -> ConversationSummary
            => ReadConversationSummaryRequest -> ConversationSummary,
            CallRoute::to_conversation_owner(conversation);

        fn list_conversation_summaries(
            site: SiteId, filter: ConversationFilter, limit: u32, right: SystemRight
        ) -> Vec<ConversationSummary>
            => ListConversationSummariesRequest -> ListConversationSummariesResponse.summaries,
            any_sessions_node_route();

        fn list_changed_conversation_summaries(
            site: Option<SiteId>, from: ConversationPageStart, limit: u32, right: SystemRight
        ) -> ConversationSummaryPage
            => ListChangedConversationSummariesRequest -> ConversationSummaryPage,
            any_sessions_node_route();

        fn list_visitor_conversation_summaries(
            &site: SiteId, visitor: VisitorId, from: ConversationPageStart, limit: u32,
            right: SystemRight
        ) -> ConversationSummaryPage
            => ListVisitorConversationSummariesRequest -> ConversationSummaryPage,
            any_sessions_node_route();

        fn read_stored_inbox(
            &site: SiteId, visitor: VisitorId, after: Option<InboxPosition>, limit: u32
        ) -> StoredInbox
            => ReadStoredInboxRequest -> StoredInbox, any_sessions_node_route();

        fn watch_customer_inboxes(&list: InboxWatchList) -> ()
            => WatchCustomerInboxesRequest -> Empty,
            CallRoute::from_target(CallTarget::EveryNode(NodeRole::Sessions));

        fn list_timers(
            &filter: TimerFilter, after: Option<TimerPosition>, limit: u32
        ) -> TimerPage
            => ListTimersRequest -> TimerPage, any_sessions_node_route();

        fn begin_conversation_opening(&opening: ConversationOpening) -> ()
            => BeginConversationOpeningRequest -> Empty, visitor_owner_route(opening.visitor);

        fn end_conversation_opening(&opening: ConversationOpening) -> ()
            => EndConversationOpeningRequest -> Empty, visitor_owner_route(opening.visitor);

        fn list_statistics_records(
            &site: SiteId, from: ConversationPageStart, limit: u32, skips_new_chats: bool
        ) -> StatisticsRecordPage
            => ListStatisticsRecordsRequest -> StatisticsRecordPage, any_sessions_node_route();

        fn scan_event_page(
            conversation: ConversationId, audience: Audience, after: Seq, right: SystemRight
        ) -> ScannedEventPage
            => ScanEventPageRequest -> ScannedEventPage, any_sessions_node_route();

        fn follow_event_page(
            conversation: ConversationId, after: Seq, right: SystemRight
        ) -> FollowedEventPage
            => FollowEventPageRequest -> FollowedEventPage, any_sessions_node_route();

        fn follow_event_pages(
            starts: Vec<(ConversationId, Seq)>, right: SystemRight
        ) -> Vec<Option<FollowedEventPage>>
            => FollowEventPagesRequest -> FollowEventPagesResponse.pages, any_sessions_node_route();

        fn read_stored_heads(conversations: Vec<ConversationId>) -> Vec<Seq>
            => ReadStoredHeadsRequest -> ReadStoredHeadsResponse.heads, any_sessions_node_route();

        fn read_commit_log(&after: LogPosition) -> LogPage
            => ReadCommitLogRequest -> LogPage, any_sessions_node_route();

        fn add_pending_erasures(erasures: Vec<PendingErasure>) -> ()
            => AddPendingErasuresRequest -> Empty, any_sessions_node_route();

        fn list_pending_erasures(after: Option<ConversationId>, limit: u32) -> Vec<PendingErasure>
            => ListPendingErasuresRequest -> ListPendingErasuresResponse.erasures,
            any_sessions_node_route();

        fn erase_next_events(conversation: ConversationId, after: Seq) -> Option<Seq>
            => EraseNextEventsRequest -> EraseNextEventsResponse.next_after,
            any_sessions_node_route();

        fn erase_removed_message(conversation: ConversationId, seq: Seq) -> ()
            => EraseRemovedMessageRequest -> Empty, any_sessions_node_route();

        fn finish_erasures(conversations: Vec<ConversationId>) -> ErasedDataRemnants
            => FinishErasuresRequest -> FinishErasuresResponse.remnants,
            any_sessions_node_route().with_deadline(FINISH_ERASURES_DEADLINE);

        fn delete_erased_conversations(conversations: Vec<ConversationId>) -> Vec<ConversationId>
            => DeleteErasedConversationsRequest -> DeleteErasedConversationsResponse.kept,
            any_sessions_node_route();
    }

    batches SessionsCallBatch -> SessionsAnswerBatch in sessions_answer_batch;

    impl SessionsService for SessionsServer {
        type OpenLinkStream = ReceiverStream<Result<internal::OwnerReplyBatch, Status>>;

        async fn open_link(
            &self,
            request: Request<Streaming<internal::OpenLinkRequest>>,
        ) -> Result<Response<Self::OpenLinkStream>, Status> {
            Ok(Response::new(accept_link(self.role.clone(), request.into_inner())))
        }

        async fn read_event_page(
            &self,
            request: Request<internal::ReadEventPageRequest>,
        ) -> Result<Response<internal::EventPage>, Status> {
            answer_unary_call(request, |query| async {
                self.role.read_event_page(read_request(query)?).await
            })
            .await
        }
    }
}

wire_struct!(
    EventPageQuery = internal::ReadEventPageRequest {
        conversation,
        authority,
        exclusive_start,
        limit,
        backwards
    }
);
wire_oneof!(ReadAuthority in read_authority { Caller(value), System(value) });
wire_enum!(SystemRight {
    Routing,
    Delivery,
    Creation,
    CustomerRecords,
    Privacy,
    LinkCheck,
    Maintenance,
    Reports,
    Indexing,
    CheckedCaller
});
wire_struct!(EventPage { events, has_more, pushed_state });
wire_struct!(EventPageEntry { seq, previous_seq, encoded_event });
wire_struct!(GatewayAttachRequest { conversation, principal, gateway, cursor, wants_first_page });
wire_struct!(GatewayAttachReply { summary, audience, visible_head, first_page });
wire_oneof!(ConversationFilter in conversation_filter {
    OfVisitor(value),
    OfAgent { agent, include_resolved },
    WithIds(value),
    AllOfSite,
});
wire_struct!(ConversationPageStart { changed_since, after_id });
wire_struct!(ConversationSummaryPage { summaries, next_page });
wire_struct!(InboxPosition { sorted_at, conversation });
wire_struct!(InboxCount { conversation, head_seq, read_seq, unread });
wire_struct!(StoredInbox { counts, page, has_more, unsettled });
wire_struct!(InboxWatchList { gateway, number, visitors, is_complete });
wire_struct!(TimerFilter { timer_before, retained_by });
wire_struct!(TimerPosition { time, conversation });
wire_struct!(TimerPage { summaries, next_page });
wire_struct!(ConversationOpening { site, visitor, conversation, attempt });
wire_struct!(StatisticsRecordPage { records, next_page });
wire_struct!(ScannedEventPage { events, next_page });
wire_struct!(FollowedEventPage { summary, events, has_more });
wire_struct!(FollowedEvent { previous_public_seq, event });
wire_tuple!((ConversationId, Seq) = EventPageStart { conversation, after });
wire_struct!(PendingErasure { conversation, site, reason, erased_up_to });
wire_enum!(ErasedDataRemnants { None, UntilVacuum });
wire_wrapper!(Option<FollowedEventPage> = OptionalFollowedEventPage.page);
wire_wrapper!(Vec<ConversationId> = ConversationIdList.ids);

fn watch_command(submit: impl FnOnce() -> CommandReplyFuture) -> CommandReplyFuture {
    let (reply, timer) = call_meters!("Sessions.submit_command").measure_sending(submit);
    reply.with_deadline(COMMAND_DEADLINE).measured_by(timer)
}

#[async_trait::async_trait]
impl ConversationOwner for WithDeadlines<dyn Sessions> {
    fn submit_command(&self, envelope: CommandEnvelope) -> CommandReplyFuture {
        watch_command(|| self.0.submit_command(envelope))
    }

    fn submit_traced_command(
        &self,
        envelope: CommandEnvelope,
        trace: TraceContext,
    ) -> CommandReplyFuture {
        watch_command(|| self.0.submit_traced_command(envelope, trace))
    }

    async fn attach_gateway(
        &self,
        request: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        let call = with_deadline(ATTACH_DEADLINE, "attach_gateway", self.0.attach_gateway(request));
        call_meters!("Sessions.attach_gateway").measure_call(call).await
    }

    async fn detach_gateway(&self, gateway: &NodeId, conversation: ConversationId) {
        let call = self.0.detach_gateway(gateway, conversation).map(Ok);
        let call = with_deadline(ATTACH_DEADLINE, "detach_gateway", call);
        let _ = call_meters!("Sessions.detach_gateway").measure_call(call).await;
    }

    async fn notify_visitor_left(&self, gateway: &NodeId, conversation: ConversationId) {
        let call = self.0.notify_visitor_left(gateway, conversation).map(Ok);
        let call = with_deadline(ATTACH_DEADLINE, "notify_visitor_left", call);
        let _ = call_meters!("Sessions.notify_visitor_left").measure_call(call).await;
    }

    async fn read_event_page(&self, query: EventPageQuery) -> Result<EventPage, ApiError> {
        let deadline = CallRoute::to_conversation_owner(query.conversation).answer_deadline();
        let call = with_deadline(deadline, "read_event_page", self.0.read_event_page(query));
        call_meters!("Sessions.read_event_page").measure_call(call).await
    }

    fn send_hint_to_gateways(
        &self,
        conversation: ConversationId,
        readers: HintReaders,
        frame: Bytes,
    ) {
        let send = || self.0.send_hint_to_gateways(conversation, readers, frame);
        let ((), timer) = call_meters!("Sessions.send_hint_to_gateways").measure_sending(send);
        finish_timer(timer, &Ok(()));
    }

    fn owned_shard_epoch(&self, shard: ShardId) -> Option<Epoch> {
        self.0.owned_shard_epoch(shard)
    }

    fn subscribe_shard_owner_changes(&self) -> broadcast::Receiver<ShardId> {
        self.0.subscribe_shard_owner_changes()
    }
}
