//! The owner's end of links: it puts commands into their mailboxes in order and returns the answers
//! as they complete.

use crate::api::sessions::{HintReaders, Sessions};
use bytes::Bytes;
use frontdesk_conversation::CommandOutcome;
use frontdesk_conversation_proto::decode_command_envelope;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::{AgentId, ConversationId, Epoch};
use frontdesk_proto::convert::{error_to_failure, trace_context_from_proto};
use frontdesk_proto::internal::{
    GatewayAttachRequest, MessageStored, OpenLinkRequest, OwnerReply, OwnerReplyBatch,
    OwnerRequest, owner_reply, owner_request,
};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::wire::{Wire as _, decoding_error};
use frontdesk_runtime::tasks;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt as _};
use std::sync::Arc;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Status, Streaming};
use uuid::Uuid;

/// Messages with answers that may wait for the network.
const MAX_QUEUED_MESSAGES: usize = 64;
/// Answers in one message.
const MAX_ANSWERS_PER_MESSAGE: usize = 256;
/// Unanswered calls of one link. Beyond this limit nothing is read, so the stream's flow control
/// slows the sender.
const MAX_UNANSWERED_CALLS: usize = 16_384;

/// Returns the stream of the link's replies.
pub(crate) fn accept_link(
    sessions: Arc<dyn Sessions>,
    requests: Streaming<OpenLinkRequest>,
) -> ReceiverStream<Result<OwnerReplyBatch, Status>> {
    let (out, stream) = mpsc::channel(MAX_QUEUED_MESSAGES);
    // The task ends when either direction of the stream ends.
    tasks::spawn("sessions.gateway_link", serve_link(sessions, requests, out));
    ReceiverStream::new(stream)
}

type PendingOwnerReply = BoxFuture<'static, OwnerReply>;

async fn serve_link(
    sessions: Arc<dyn Sessions>,
    mut requests: Streaming<OpenLinkRequest>,
    out: mpsc::Sender<Result<OwnerReplyBatch, Status>>,
) {
    let mut pending_answers: FuturesUnordered<PendingOwnerReply> = FuturesUnordered::new();
    let mut is_open = true;
    while is_open || !pending_answers.is_empty() {
        let has_room = pending_answers.len() < MAX_UNANSWERED_CALLS;
        tokio::select! {
            biased;
            Some(first) = pending_answers.next() => {
                // The other shards of this commit add their answers.
                tokio::task::yield_now().await;
                let mut replies = vec![first];
                while replies.len() < MAX_ANSWERS_PER_MESSAGE
                    && let Some(Some(more)) = pending_answers.next().now_or_never()
                {
                    replies.push(more);
                }
                // Nobody waits for the answer to a detach.
                replies.retain(|reply| reply.call_number != 0);
                if !replies.is_empty() && out.send(Ok(OwnerReplyBatch { replies })).await.is_err() {
                    return;
                }
            }
            message = requests.message(), if is_open && has_room => match message {
                Ok(Some(batch)) => start_calls(&sessions, batch, &pending_answers),
                // Started calls are finished, even if nobody receives their replies.
                Ok(None) | Err(_) => is_open = false,
            },
            () = out.closed() => return,
        }
    }
}

fn start_calls(
    sessions: &Arc<dyn Sessions>,
    batch: OpenLinkRequest,
    pending_answers: &FuturesUnordered<PendingOwnerReply>,
) {
    use owner_request::Request::{Attach, Command, Detach, Hint, VisitorLeft};
    for OwnerRequest { call_number, request, epoch, trace } in batch.requests {
        let trace = trace.as_ref().and_then(trace_context_from_proto);
        let epoch = Epoch::new(epoch);
        let started = match request {
            Some(Command(command)) => start_command(sessions, (call_number, epoch, trace), command),
            Some(Attach(attach)) => start_attach(sessions, call_number, epoch, attach),
            Some(ref kind @ (Detach(ref detach) | VisitorLeft(ref detach))) => {
                let Some(conversation) = parse_conversation_id(&detach.conversation_id) else {
                    continue;
                };
                let Ok(gateway) = detach.gateway.parse() else { continue };
                let sessions = sessions.clone();
                let is_only_visitor = matches!(kind, VisitorLeft(_));
                let done = async move {
                    match is_only_visitor {
                        true => sessions.notify_visitor_left(&gateway, conversation).await,
                        false => sessions.detach_gateway(&gateway, conversation).await,
                    }
                    OwnerReply { call_number, reply: Some(owner_reply::Reply::Done(true)) }
                };
                Ok(done.boxed())
            }
            Some(Hint(hint)) => {
                if let Some(conversation) = parse_conversation_id(&hint.conversation_id)
                    && let Some(readers) = parse_hint_readers(&hint.sender_agent_id)
                {
                    sessions.send_hint_to_gateways(conversation, readers, hint.encoded_frame);
                }
                continue;
            }
            None => Err(ApiError::Unimplemented("unknown kind of request".into())),
        };
        let reject = |e: ApiError| std::future::ready(error_to_answer(call_number, &e)).boxed();
        pending_answers.push(started.unwrap_or_else(reject));
    }
}

/// Fails if the sender assumed another epoch than the one under which this process owns the shard.
/// The effects of such a command could be lost unnoticed when the ownership ends.
fn check_epoch(sessions: &dyn Sessions, id: ConversationId, epoch: Epoch) -> Result<(), ApiError> {
    let owned = sessions.owned_shard_epoch(ShardId::of_conversation(id));
    if owned.is_none_or(|owned| owned == epoch) { Ok(()) } else { Err(ApiError::OwnedByOtherNode) }
}

fn start_command(
    sessions: &Arc<dyn Sessions>,
    (call_number, epoch, trace): (u64, Epoch, Option<TraceContext>),
    command: Bytes,
) -> Result<PendingOwnerReply, ApiError> {
    let envelope = decode_command_envelope(command).map_err(decoding_error)?;
    check_epoch(&**sessions, envelope.conversation, epoch)?;
    // Submitted before this function returns, to keep the order of the link's commands.
    let reply = match trace {
        Some(trace) => sessions.submit_traced_command(envelope, trace),
        None => sessions.submit_command(envelope),
    };
    Ok(reply.map(move |outcome| outcome_to_answer(call_number, outcome)).boxed())
}

fn outcome_to_answer(call_number: u64, outcome: Result<CommandOutcome, ApiError>) -> OwnerReply {
    let reply = match outcome {
        Ok(CommandOutcome::Done) => owner_reply::Reply::Done(true),
        Ok(CommandOutcome::Sent { seq, at, duplicate }) => {
            owner_reply::Reply::MessageStored(MessageStored {
                seq: seq.get(),
                at_ms: at.as_millis(),
                duplicate,
            })
        }
        Err(error) => return error_to_answer(call_number, &error),
    };
    OwnerReply { call_number, reply: Some(reply) }
}

fn start_attach(
    sessions: &Arc<dyn Sessions>,
    call_number: u64,
    epoch: Epoch,
    request: GatewayAttachRequest,
) -> Result<PendingOwnerReply, ApiError> {
    let request =
        crate::api::sessions::GatewayAttachRequest::from_wire(request).map_err(decoding_error)?;
    check_epoch(&**sessions, request.conversation, epoch)?;
    let sessions = sessions.clone();
    let attaching = async move {
        match sessions.attach_gateway(request).await {
            Ok(attached) => {
                let attached = Box::new(attached.to_wire());
                OwnerReply { call_number, reply: Some(owner_reply::Reply::Attached(attached)) }
            }
            Err(error) => error_to_answer(call_number, &error),
        }
    };
    Ok(attaching.boxed())
}

fn error_to_answer(call_number: u64, error: &ApiError) -> OwnerReply {
    OwnerReply { call_number, reply: Some(owner_reply::Reply::Failure(error_to_failure(error))) }
}

fn parse_hint_readers(sender_agent_id: &[u8]) -> Option<HintReaders> {
    if sender_agent_id.is_empty() {
        return Some(HintReaders::Everyone);
    }
    Uuid::from_slice(sender_agent_id).ok().map(AgentId::from_uuid).map(HintReaders::ColleaguesOf)
}

fn parse_conversation_id(bytes: &[u8]) -> Option<ConversationId> {
    Uuid::from_slice(bytes).ok().map(ConversationId::from_uuid)
}
