//! Passes every call but the submission of a command on to the owner, as it is.

use super::CheckedSessions;
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_conversation::access::{ReadAuthority, SystemRight};
use frontdesk_conversation::commit_log::{LogPage, LogPosition};
use frontdesk_conversation::customer_inbox::{InboxPosition, InboxWatchList, StoredInbox};
use frontdesk_conversation::erasure::{ErasedDataRemnants, PendingErasure};
use frontdesk_conversation::{
    Command, CommandEnvelope, ConversationOpening, ConversationSummary, TimerFilter, TimerPosition,
};
use frontdesk_conversation_rpc::api::command_reply::CommandReplyFuture;
use frontdesk_conversation_rpc::api::sessions::{
    ConversationFilter, ConversationOwner, ConversationPageStart, ConversationSummaryPage,
    EventPage, EventPageQuery, FollowedEventPage, GatewayAttachReply, GatewayAttachRequest,
    HintReaders, ScannedEventPage, Sessions, StatisticsRecordPage, TimerPage,
};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{ConversationId, Epoch, NodeId, Seq, SiteId, VisitorId};
use frontdesk_core::principal::Audience;
use frontdesk_rpc::ApiError;
use tokio::sync::broadcast;

#[async_trait]
impl ConversationOwner for CheckedSessions {
    fn submit_command(&self, envelope: CommandEnvelope) -> CommandReplyFuture {
        self.check_and_submit(envelope, None)
    }

    fn submit_traced_command(
        &self,
        envelope: CommandEnvelope,
        trace: TraceContext,
    ) -> CommandReplyFuture {
        self.check_and_submit(envelope, Some(trace))
    }

    fn waits_for_receiver(&self, site: &SiteId) -> bool {
        let chain = self.0.sites.find_known(site).unwrap_or_default();
        chain.iter().any(|check| check.webhook.is_some())
    }

    async fn attach_gateway(
        &self,
        request: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        self.0.owner.attach_gateway(request).await
    }

    async fn detach_gateway(&self, gateway: &NodeId, conversation: ConversationId) {
        self.0.owner.detach_gateway(gateway, conversation).await;
    }

    async fn notify_visitor_left(&self, gateway: &NodeId, conversation: ConversationId) {
        self.0.owner.notify_visitor_left(gateway, conversation).await;
    }

    async fn read_event_page(&self, query: EventPageQuery) -> Result<EventPage, ApiError> {
        self.0.owner.read_event_page(query).await
    }

    fn send_hint_to_gateways(&self, conversation: ConversationId, to: HintReaders, frame: Bytes) {
        self.0.owner.send_hint_to_gateways(conversation, to, frame);
    }

    fn owned_shard_epoch(&self, shard: ShardId) -> Option<Epoch> {
        self.0.owner.owned_shard_epoch(shard)
    }

    fn subscribe_shard_owner_changes(&self) -> broadcast::Receiver<ShardId> {
        self.0.owner.subscribe_shard_owner_changes()
    }
}

macro_rules! forward_calls {
    ($($name:ident($($argument:ident: $Type:ty),*) -> $Answer:ty;)+) => {
        #[async_trait]
        impl Sessions for CheckedSessions {
            $(async fn $name(&self, $($argument: $Type),*) -> Result<$Answer, ApiError> {
                self.0.owner.$name($($argument),*).await
            })+
        }
    };
}

forward_calls! {
    apply_system_command(conversation: ConversationId, command: &Command) -> ConversationSummary;
    read_conversation_summary(
        conversation: ConversationId, authority: ReadAuthority
    ) -> ConversationSummary;
    list_conversation_summaries(
        site: SiteId, filter: ConversationFilter, limit: u32, right: SystemRight
    ) -> Vec<ConversationSummary>;
    list_changed_conversation_summaries(
        site: Option<SiteId>, from: ConversationPageStart, limit: u32, right: SystemRight
    ) -> ConversationSummaryPage;
    list_visitor_conversation_summaries(
        site: &SiteId, visitor: VisitorId, from: ConversationPageStart, limit: u32, right: SystemRight
    ) -> ConversationSummaryPage;
    read_stored_inbox(
        site: &SiteId, visitor: VisitorId, after: Option<InboxPosition>, limit: u32
    ) -> StoredInbox;
    watch_customer_inboxes(list: &InboxWatchList) -> ();
    list_timers(filter: &TimerFilter, after: Option<TimerPosition>, limit: u32) -> TimerPage;
    begin_conversation_opening(opening: &ConversationOpening) -> ();
    end_conversation_opening(opening: &ConversationOpening) -> ();
    list_statistics_records(
        site: &SiteId, from: ConversationPageStart, limit: u32, skips_new_chats: bool
    ) -> StatisticsRecordPage;
    scan_event_page(
        conversation: ConversationId, audience: Audience, after: Seq, right: SystemRight
    ) -> ScannedEventPage;
    follow_event_page(
        conversation: ConversationId, after: Seq, right: SystemRight
    ) -> FollowedEventPage;
    follow_event_pages(
        starts: Vec<(ConversationId, Seq)>, right: SystemRight
    ) -> Vec<Option<FollowedEventPage>>;
    read_stored_heads(conversations: Vec<ConversationId>) -> Vec<Seq>;
    read_commit_log(after: &LogPosition) -> LogPage;
    add_pending_erasures(erasures: Vec<PendingErasure>) -> ();
    list_pending_erasures(after: Option<ConversationId>, limit: u32) -> Vec<PendingErasure>;
    erase_next_events(conversation: ConversationId, after: Seq) -> Option<Seq>;
    erase_removed_message(conversation: ConversationId, seq: Seq) -> ();
    finish_erasures(conversations: Vec<ConversationId>) -> ErasedDataRemnants;
    delete_erased_conversations(conversations: Vec<ConversationId>) -> Vec<ConversationId>;
}
