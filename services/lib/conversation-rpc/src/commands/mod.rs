//! Sends commands to conversations that other processes own.
//!
//! A command goes through the queue of its shard. If the queue has a link to the owner, the command
//! is sent at once. Otherwise it waits, in order, until the placement names an owner. When a link
//! fails, its commands return to their queues and are sent again. Every command must therefore be
//! safe to repeat; a message keeps the id its sender gave it. No command waits longer than
//! `MAX_OWNER_WAIT`.

mod dispatcher;
mod link;
mod link_server;
mod queued_call;
mod shard_queue;

pub(crate) use link_server::accept_link;

use crate::api::command_reply::CommandReplyFuture;
use crate::api::sessions::{
    ConversationOwner, EventPage, EventPageQuery, GatewayAttachReply, GatewayAttachRequest,
    HintReaders,
};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_conversation::{Command, CommandEnvelope};
use frontdesk_conversation_proto::encode_command_envelope;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{ConversationId, NodeId};
use frontdesk_proto::internal::{GatewayDetachRequest, OwnerHint, ReadEventPageRequest};
use frontdesk_rpc::calls::{
    CallRoute, CallSender, EncodedAnswerFuture, RpcMethod, send_protobuf_call,
};
use frontdesk_rpc::wire::{Wire as _, decoding_error};
use frontdesk_rpc::{ApiError, ClusterClient};
use frontdesk_runtime::Supervisor;
use frontdesk_telemetry::traces;
use queued_call::{LinkRequest, MAX_OWNER_WAIT, QueuedCall};
use shard_queue::ShardQueues;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{broadcast, oneshot};
use tokio::time::Instant;

/// A detach or a hint is dropped after this time.
const MAX_HINT_WAIT: Duration = Duration::from_secs(2);
/// Number of ownership changes that a listener may lag behind: four times the number of shards.
const OWNER_CHANGE_CAPACITY: usize = 1_024;

pub struct RemoteSessions {
    cluster: Arc<ClusterClient>,
    shard_queues: Arc<ShardQueues>,
    owner_changes: broadcast::Sender<ShardId>,
}

impl RemoteSessions {
    /// Stopping the tasks ends all links, and answers waiting commands with `Unavailable`.
    pub fn start_client(cluster: Arc<ClusterClient>) -> (Arc<Self>, Supervisor) {
        let shard_queues = Arc::new(ShardQueues::default());
        let (owner_changes, _) = broadcast::channel(OWNER_CHANGE_CAPACITY);
        let dispatching = dispatcher::run_dispatcher(
            cluster.clone(),
            shard_queues.clone(),
            owner_changes.clone(),
        );
        let tasks = Supervisor::new();
        tasks.spawn_vital("gateway.dispatcher", dispatching);
        (Arc::new(Self { cluster, shard_queues, owner_changes }), tasks)
    }

    fn queue_detach_or_visitor_left(
        &self,
        gateway: &NodeId,
        conversation: ConversationId,
        build_request: impl FnOnce(GatewayDetachRequest) -> LinkRequest,
    ) {
        let conversation_id = Bytes::copy_from_slice(conversation.as_bytes());
        let request =
            build_request(GatewayDetachRequest { conversation_id, gateway: gateway.to_string() });
        let call = QueuedCall::new(request, Instant::now() + MAX_HINT_WAIT);
        self.shard_queues.send_or_queue_call(ShardId::of_conversation(conversation), call);
    }

    fn queue_command(
        &self,
        envelope: &CommandEnvelope,
        trace: Option<Box<TraceContext>>,
    ) -> CommandReplyFuture {
        let (answer, answered) = oneshot::channel();
        let request = LinkRequest::Command(encode_command_envelope(envelope), answer);
        let give_up_at = Instant::now() + MAX_OWNER_WAIT;
        let shard = ShardId::of_conversation(envelope.conversation);
        let is_urgent =
            !matches!(envelope.command, Command::Typing { .. } | Command::MarkRead { .. });
        let call = QueuedCall { request, trace, give_up_at, is_urgent };
        self.shard_queues.send_or_queue_call(shard, call);
        CommandReplyFuture::from_channel(answered)
    }
}

impl CallSender for RemoteSessions {
    fn send_encoded_call(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> EncodedAnswerFuture<'_> {
        self.cluster.send_encoded_call(route, method, request)
    }
}

#[async_trait]
impl ConversationOwner for RemoteSessions {
    fn submit_command(&self, envelope: CommandEnvelope) -> CommandReplyFuture {
        self.queue_command(&envelope, traces::current_trace_context().map(Box::new))
    }

    fn submit_traced_command(
        &self,
        envelope: CommandEnvelope,
        trace: TraceContext,
    ) -> CommandReplyFuture {
        self.queue_command(&envelope, Some(Box::new(trace)))
    }

    async fn attach_gateway(
        &self,
        request: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        let shard = ShardId::of_conversation(request.conversation);
        let (answer, answered) = oneshot::channel();
        let request = LinkRequest::Attach(Box::new(request.to_wire()), answer);
        self.shard_queues
            .send_or_queue_call(shard, QueuedCall::new(request, Instant::now() + MAX_OWNER_WAIT));
        let attached = answered.await;
        let attached =
            attached.map_err(|_| ApiError::unavailable("this process is shutting down"))??;
        GatewayAttachReply::from_wire(*attached).map_err(decoding_error)
    }

    async fn detach_gateway(&self, gateway: &NodeId, conversation: ConversationId) {
        self.queue_detach_or_visitor_left(gateway, conversation, LinkRequest::Detach);
    }

    async fn notify_visitor_left(&self, gateway: &NodeId, conversation: ConversationId) {
        self.queue_detach_or_visitor_left(gateway, conversation, LinkRequest::VisitorLeft);
    }

    async fn read_event_page(&self, query: EventPageQuery) -> Result<EventPage, ApiError> {
        let route = CallRoute::to_conversation_owner(query.conversation);
        let request: ReadEventPageRequest = query.to_wire();
        send_protobuf_call(self, route, request).await
    }

    fn send_hint_to_gateways(
        &self,
        conversation: ConversationId,
        readers: HintReaders,
        encoded_frame: Bytes,
    ) {
        let conversation_id = Bytes::copy_from_slice(conversation.as_bytes());
        let sender_agent_id = readers
            .excluded_agent()
            .map_or_else(Bytes::new, |agent| Bytes::copy_from_slice(agent.as_uuid().as_bytes()));
        let hint = OwnerHint { conversation_id, sender_agent_id, encoded_frame };
        let request = LinkRequest::Hint(Box::new(hint));
        let call = QueuedCall::new(request, Instant::now() + MAX_HINT_WAIT);
        self.shard_queues.send_or_queue_call(ShardId::of_conversation(conversation), call);
    }

    fn subscribe_shard_owner_changes(&self) -> broadcast::Receiver<ShardId> {
        self.owner_changes.subscribe()
    }
}
