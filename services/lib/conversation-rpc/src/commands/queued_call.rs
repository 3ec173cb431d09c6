//! A call on its way to an owner, with the channel that returns the answer.

use bytes::Bytes;
use frontdesk_conversation::CommandOutcome;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::Seq;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::error_from_failure;
use frontdesk_proto::internal::{
    GatewayAttachReply, GatewayAttachRequest, GatewayDetachRequest, OwnerHint, owner_reply,
    owner_request,
};
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::slow_steps::MessageStep;
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::time::Instant;

/// Longest time that a command waits for an owner. A node counts as dead after 3 s, and the new
/// owners need a moment. A client waits 10 s.
pub(super) const MAX_OWNER_WAIT: Duration = Duration::from_secs(8);

/// A request to an owner. A command is encoded once, even if it is sent several times.
pub(super) enum LinkRequest {
    Command(Bytes, oneshot::Sender<Result<CommandOutcome, ApiError>>),
    Attach(Box<GatewayAttachRequest>, oneshot::Sender<Result<Box<GatewayAttachReply>, ApiError>>),
    Detach(GatewayDetachRequest),
    VisitorLeft(GatewayDetachRequest),
    Hint(Box<OwnerHint>),
}

impl LinkRequest {
    fn expects_answer(&self) -> bool {
        matches!(self, Self::Command(..) | Self::Attach(..))
    }
}

pub(super) struct QueuedCall {
    pub(super) request: LinkRequest,
    /// Set if the call is part of a recorded trace.
    pub(super) trace: Option<Box<TraceContext>>,
    /// The call is not sent again after this time.
    pub(super) give_up_at: Instant,
    /// Otherwise a busy link lets the call wait for an urgent one.
    pub(super) is_urgent: bool,
}

impl QueuedCall {
    /// Creates a call that is not part of a recorded trace.
    pub(super) fn new(request: LinkRequest, give_up_at: Instant) -> Self {
        let is_urgent = request.expects_answer();
        Self { request, trace: None, give_up_at, is_urgent }
    }

    /// Converts the request to its Protobuf form.
    pub(super) fn to_proto_request(&self) -> owner_request::Request {
        match &self.request {
            LinkRequest::Command(command, _) => owner_request::Request::Command(command.clone()),
            LinkRequest::Attach(attach, _) => {
                owner_request::Request::Attach(GatewayAttachRequest::clone(attach))
            }
            LinkRequest::Detach(detach) => owner_request::Request::Detach(detach.clone()),
            LinkRequest::VisitorLeft(left) => owner_request::Request::VisitorLeft(left.clone()),
            LinkRequest::Hint(hint) => owner_request::Request::Hint(OwnerHint::clone(hint)),
        }
    }

    /// Whether a caller waits for the answer. Other requests are sent only once.
    pub(super) fn has_waiting_caller(&self) -> bool {
        match &self.request {
            LinkRequest::Command(_, answer) => !answer.is_closed(),
            LinkRequest::Attach(_, answer) => !answer.is_closed(),
            LinkRequest::Detach(_) | LinkRequest::VisitorLeft(_) | LinkRequest::Hint(_) => false,
        }
    }

    /// Whether the call has had a caller, who has given up.
    pub(super) fn is_abandoned(&self) -> bool {
        self.request.expects_answer() && !self.has_waiting_caller()
    }

    /// Logs a step that ends now, if a caller has waited long for it.
    pub(super) fn report_if_slow(&self, step: MessageStep, shard: ShardId, now: Instant) {
        if self.request.expects_answer() {
            let waited = (now + MAX_OWNER_WAIT).saturating_duration_since(self.give_up_at);
            step.report_if_slow(waited, ("shard", shard.get()));
        }
    }

    /// Passes the owner's answer to the caller, who may have given up. Returns the call if another
    /// node must answer it.
    pub(super) fn deliver_answer(self, answer: Option<owner_reply::Reply>) -> Option<Self> {
        match (self.request, answer) {
            (request, Some(owner_reply::Reply::Failure(failure))) => {
                match error_from_failure(failure) {
                    ApiError::OwnedByOtherNode => return Some(Self { request, ..self }),
                    error => answer_request_with_error(request, error),
                }
            }
            (LinkRequest::Command(_, to), Some(owner_reply::Reply::Done(_))) => {
                drop(to.send(Ok(CommandOutcome::Done)))
            }
            (LinkRequest::Command(_, to), Some(owner_reply::Reply::MessageStored(sent))) => {
                drop(to.send(Ok(CommandOutcome::Sent {
                    seq: Seq::new(sent.seq),
                    at: Timestamp::from_millis(sent.at_ms),
                    duplicate: sent.duplicate,
                })))
            }
            (LinkRequest::Attach(_, to), Some(owner_reply::Reply::Attached(attached))) => {
                drop(to.send(Ok(attached)));
            }
            (LinkRequest::Detach(_) | LinkRequest::VisitorLeft(_) | LinkRequest::Hint(_), _) => {}
            (request @ (LinkRequest::Command(..) | LinkRequest::Attach(..)), _) => {
                let error = ApiError::Internal("the owner sent an answer of the wrong type".into());
                answer_request_with_error(request, error);
            }
        }
        None
    }

    /// Answers the caller with an error. The command may still have been carried out.
    pub(super) fn answer_with_error(self, error: ApiError) {
        answer_request_with_error(self.request, error);
    }
}

fn answer_request_with_error(request: LinkRequest, error: ApiError) {
    match request {
        LinkRequest::Command(_, answer) => drop(answer.send(Err(error))),
        LinkRequest::Attach(_, answer) => drop(answer.send(Err(error))),
        LinkRequest::Detach(_) | LinkRequest::VisitorLeft(_) | LinkRequest::Hint(_) => {}
    }
}
