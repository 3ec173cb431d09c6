//! Serves the calls that only a conversation's owner can answer: commands, attaching and hints.

use crate::journal_calls::ANSWER_TIMEOUT;
use crate::mailboxes::PostError;
use crate::service::SessionsService;
use crate::shard_requests::{PendingCommand, ReadersToDetach, ShardRequest};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_conversation::CommandEnvelope;
use frontdesk_conversation_rpc::api::command_reply::CommandReplyFuture;
use frontdesk_conversation_rpc::api::sessions::{
    ConversationOwner, EventPage, EventPageQuery, GatewayAttachReply, GatewayAttachRequest,
    HintReaders,
};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{ConversationId, Epoch, NodeId};
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::traces;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::Instant;

/// The pause between attempts to put a detach into a full mailbox.
const DETACH_RETRY_DELAY: Duration = Duration::from_millis(20);

impl SessionsService {
    async fn post_detach(
        &self,
        gateway: &NodeId,
        conversation: ConversationId,
        scope: ReadersToDetach,
    ) {
        let shard = ShardId::of_conversation(conversation);
        let mut request = ShardRequest::Detach(gateway.clone(), conversation, scope);
        let retry_until = Instant::now() + ANSWER_TIMEOUT;
        // After a lost detach, the shard would publish to that gateway forever. Therefore this
        // waits for room in the mailbox.
        while let Err(PostError::Full(returned_request)) =
            self.mailboxes.post_request(shard, request)
        {
            if Instant::now() >= retry_until {
                return;
            }
            request = returned_request;
            tokio::time::sleep(DETACH_RETRY_DELAY).await;
        }
    }
}

#[async_trait]
impl ConversationOwner for SessionsService {
    fn owned_shard_epoch(&self, shard: ShardId) -> Option<Epoch> {
        self.epochs.owned_epoch(shard)
    }

    fn submit_command(&self, envelope: CommandEnvelope) -> CommandReplyFuture {
        if let Some(trace) = traces::current_trace_context() {
            return self.submit_traced_command(envelope, trace);
        }
        let (answer, answered) = oneshot::channel();
        self.post_request(ShardRequest::Command(PendingCommand::new(envelope, answer)));
        CommandReplyFuture::from_channel(answered)
    }

    fn submit_traced_command(
        &self,
        envelope: CommandEnvelope,
        trace: TraceContext,
    ) -> CommandReplyFuture {
        let (answer, answered) = oneshot::channel();
        self.post_request(ShardRequest::Command(
            PendingCommand::new(envelope, answer).with_trace(trace),
        ));
        CommandReplyFuture::from_channel(answered)
    }

    async fn attach_gateway(
        &self,
        request: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        self.attach_and_read_first_page(request).await
    }

    async fn detach_gateway(&self, gateway: &NodeId, conversation: ConversationId) {
        self.post_detach(gateway, conversation, ReadersToDetach::AllReaders).await;
    }

    async fn notify_visitor_left(&self, gateway: &NodeId, conversation: ConversationId) {
        self.post_detach(gateway, conversation, ReadersToDetach::VisitorOnly).await;
    }

    async fn read_event_page(&self, query: EventPageQuery) -> Result<EventPage, ApiError> {
        self.read_checked_event_page(query).await
    }

    fn send_hint_to_gateways(
        &self,
        conversation: ConversationId,
        readers: HintReaders,
        encoded_frame: Bytes,
    ) {
        self.post_request(ShardRequest::Hint { conversation, readers, encoded_frame });
    }
}
