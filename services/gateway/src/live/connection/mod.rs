//! A client's live connection, on any transport. A single task reads requests, starts them, and
//! writes the content of the outbox.
//!
//! The task never waits for only one thing. It stops reading while too many replies wait, or while
//! an earlier request must finish first. It writes after everything that is ready has been put into
//! the outbox.

mod admission;
mod agent_poll;
mod catch_up;
mod client;
mod event_sources;
mod hello;
mod http_mode;
#[cfg(test)]
mod limit_tests;
mod replies;
mod requests;
mod running_requests;
#[cfg(test)]
mod staff_tests;
#[cfg(test)]
mod tests;

pub(crate) use client::ConnectedClient;
pub(crate) use http_mode::HttpMode;
pub(crate) use requests::token_expiry_instant;

use crate::admission::busy_time::limit_busy_time;
use crate::admission::call_traces;
use crate::admission::limiter::LimitPermit;
use crate::admission::peer_address::PeerAddress;
use crate::identity::page_origins::CallingPage;
use crate::live::LiveState;
use crate::live::frames::codec::{self, build_push_frame};
use crate::live::frames::outbox::{FollowSignal, Outbox};
use crate::live::metrics::TransportKind;
use crate::live::transports::{ClientInput, ClientTransport};
use axum::http::HeaderMap;
use catch_up::{CatchUpQueue, CatchUpStepResult};
use frontdesk_core::cluster::trace_context::TraceContext;
use frontdesk_core::ids::ConnectionId;
use frontdesk_core::limits::LimitExceeded;
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_proto::v1::{self, ClientFrame, server_frame::Frame};
use frontdesk_rpc::ApiError;
use futures::future::BoxFuture;
use hello::AuthenticatedConnection;
use requests::OrderedRequestResult;
use running_requests::{CompletedRequest, RunningRequests};
use std::collections::VecDeque;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Poll, ready};
use tokio::time::{Instant, Sleep};
use uuid::Uuid;

/// The origin of a new connection.
#[derive(Clone)]
pub(crate) struct ConnectionOrigin {
    pub(crate) transport_kind: TransportKind,
    pub(crate) peer: PeerAddress,
    pub(crate) page: Option<CallingPage>,
    /// The trace context that the client sent for its requests.
    pub(crate) trace: Option<TraceContext>,
    /// Set if the connection is one HTTP request.
    pub(crate) http_mode: Option<Box<HttpMode>>,
}

impl ConnectionOrigin {
    /// `headers` are those of the first request.
    pub(crate) fn new(kind: TransportKind, peer: PeerAddress, headers: &HeaderMap) -> Self {
        let page = CallingPage::from_headers(headers);
        let trace = call_traces::client_trace_context(headers);
        Self { transport_kind: kind, peer, page, trace, http_mode: None }
    }

    fn is_short_lived(&self) -> bool {
        self.http_mode.as_deref().is_some_and(HttpMode::is_short_lived)
    }

    pub(crate) fn wire_format(&self) -> codec::WireFormat {
        match self.transport_kind {
            TransportKind::WebSocketJson | TransportKind::Http => codec::WireFormat::Json,
            TransportKind::WebSocketProtobuf | TransportKind::Grpc => codec::WireFormat::Protobuf,
        }
    }
}

#[derive(Debug)]
enum ConnectionEnd {
    /// The client has disconnected.
    Disconnected,
    /// The client has closed its side and has received all answers.
    AllAnswered,
    /// The gateway ends the connection and sends the reason.
    ClosedByGateway(CloseCode, &'static str),
    /// The connection exceeds a limit.
    Rejected(Box<LimitExceeded>),
}

/// An event for the connection's task to handle.
enum ConnectionEvent {
    RequestCompleted(CompletedRequest),
    OrderedRequestStarted(Box<OrderedRequestResult>),
    CatchUpStepDone(CatchUpStepResult),
    ClientInput(ClientInput),
    /// A request waits in the backlog.
    BacklogRequest,
    OutboxSignals,
    TimerElapsed,
    Ended(ConnectionEnd),
}

/// The progress of the connection.
enum ConnectionStage {
    AwaitingHello { deadline: Instant },
    Opening,
    Open(Box<AuthenticatedConnection>),
}

/// Serves one connection until it ends. The future is small: its state is in one box, and nothing
/// else lives as long as the connection.
pub(crate) fn serve_connection<C: ClientTransport>(
    shared: Arc<LiveState>,
    transport: C,
    origin: ConnectionOrigin,
) -> impl Future<Output = ()> + Send + 'static {
    let admitted = if shared.is_draining() {
        Err(ConnectionEnd::ClosedByGateway(CloseCode::Draining, "the gateway is stopping"))
    } else {
        admission::admit_connection(&shared, &origin)
            .map(Box::new)
            .map_err(|rejection| ConnectionEnd::Rejected(Box::new(rejection)))
    };

    let mut connection = Box::new(ClientConnection::new(shared, transport, origin));
    async move {
        connection.open_connections_gauge().increment(1.0);
        let (end, admission) = match admitted {
            Ok(admission) => (connection.run_connection_loop().await, Some(admission)),
            Err(end) => (end, None),
        };
        connection.close_connection(end).await;
        connection.keep_poller_present();
        connection.open_connections_gauge().decrement(1.0);
        drop(admission);
    }
}

struct ClientConnection<C> {
    shared: Arc<LiveState>,
    transport: C,
    origin: ConnectionOrigin,
    id: ConnectionId,
    outbox: Arc<Outbox>,
    stage: ConnectionStage,
    /// Requests that were read but not started: the rest of a batch.
    backlog: VecDeque<ClientFrame>,
    /// A request that must be started before all later ones.
    ordered_request: Option<BoxFuture<'static, OrderedRequestResult>>,
    running_requests: RunningRequests,
    /// The request id and the conversation of each unanswered `AcceptOffer`.
    running_accepts: Vec<(u32, String)>,
    catch_up_queue: CatchUpQueue,
    /// Set while the client is not read because it has exceeded a limit.
    reading_resumes_at: Option<Instant>,
    unfinished_batch_permit: Option<Box<LimitPermit>>,
    deadline_timer: Pin<Box<Sleep>>,
    last_received_at: Instant,
    next_ping_at: Instant,
    /// The number of bytes written at the last tick, if writing was blocked then.
    bytes_written_when_blocked: Option<u64>,
    write_blocked_since: Option<Instant>,
    is_half_closed: bool,
    events_since_write: u32,
    /// Counts acknowledgements, to select those that are measured. It wraps around.
    acknowledgement_count: u8,
}

impl<C: ClientTransport> ClientConnection<C> {
    fn new(shared: Arc<LiveState>, transport: C, origin: ConnectionOrigin) -> Self {
        let now = Instant::now();
        let deadline = now + shared.settings.hello_timeout();
        let outbox = Arc::new(Outbox::new(origin.wire_format()));
        Self {
            id: ConnectionId::from_uuid(Uuid::now_v7()),
            outbox,
            stage: ConnectionStage::AwaitingHello { deadline },
            backlog: VecDeque::new(),
            ordered_request: None,
            running_requests: RunningRequests::default(),
            running_accepts: Vec::new(),
            catch_up_queue: CatchUpQueue::default(),
            reading_resumes_at: None,
            unfinished_batch_permit: None,
            deadline_timer: Box::pin(tokio::time::sleep_until(deadline)),
            last_received_at: now,
            next_ping_at: shared.next_ping_time(now),
            bytes_written_when_blocked: None,
            write_blocked_since: None,
            is_half_closed: false,
            events_since_write: 0,
            acknowledgement_count: 0,
            shared,
            transport,
            origin,
        }
    }

    fn open_connections_gauge(&self) -> &frontdesk_telemetry::metric_catalog::Gauge {
        &self.shared.metrics.transport_metrics(self.origin.transport_kind).connections
    }

    async fn run_connection_loop(&mut self) -> ConnectionEnd {
        self.shared.register_connection(self.id, self.origin.transport_kind, &self.outbox);
        let shared = self.shared.clone();
        let peer = self.origin.peer;
        let handling = poll_fn(|cx| {
            loop {
                let event = ready!(self.poll_connection_event(cx));
                if let Some(end) = self.handle_connection_event(event) {
                    return Poll::Ready(end);
                }
            }
        });
        let end = limit_busy_time(&shared, peer, handling).await;
        end.unwrap_or_else(|rejection| ConnectionEnd::Rejected(Box::new(rejection)))
    }

    /// Handles one event. `Some` ends the connection.
    fn handle_connection_event(&mut self, event: ConnectionEvent) -> Option<ConnectionEnd> {
        match event {
            ConnectionEvent::RequestCompleted(CompletedRequest::Reply(reply)) => {
                self.send_reply(*reply)
            }
            ConnectionEvent::RequestCompleted(CompletedRequest::MessageStored {
                id,
                acknowledgement,
                duration,
            }) => {
                self.record_acknowledgement_latency(duration);
                self.send_acknowledgement(id, &acknowledgement);
            }
            ConnectionEvent::OrderedRequestStarted(result) => {
                return self.handle_ordered_request_result(*result);
            }
            ConnectionEvent::CatchUpStepDone(step_result) => self.finish_catch_up_step(step_result),
            ConnectionEvent::ClientInput(input) => return self.handle_client_input(input),
            ConnectionEvent::BacklogRequest => return self.start_next_request(),
            ConnectionEvent::OutboxSignals => self.start_catch_ups_and_follows(),
            ConnectionEvent::TimerElapsed => return self.check_deadlines_and_ping(),
            ConnectionEvent::Ended(end) => return Some(end),
        }
        None
    }

    fn handle_client_input(&mut self, input: ClientInput) -> Option<ConnectionEnd> {
        let previous = std::mem::replace(&mut self.last_received_at, Instant::now());
        super::worker_tick::count_input_after(self.last_received_at - previous);
        match input {
            ClientInput::Batch(bytes) => {
                self.unfinished_batch_permit = None;
                let metrics = self.shared.metrics.transport_metrics(self.origin.transport_kind);
                metrics.batches_in.increment(1);
                metrics.bytes_in.increment(bytes.len() as u64);
                match codec::decode_client_batch(self.outbox.format(), &bytes) {
                    Ok(frames) => {
                        metrics.frames_in.increment(frames.len() as u64);
                        self.backlog = frames.into();
                        self.admit_backlog();
                        None
                    }
                    Err(error) => Some(self.reject_malformed_batch(&error)),
                }
            }
            ClientInput::KeepAlive => {
                self.admit_backlog();
                None
            }
            ClientInput::HalfClosed => {
                self.is_half_closed = true;
                None
            }
            ClientInput::Closed => Some(ConnectionEnd::Disconnected),
            ClientInput::RuleViolated(code, reason) => {
                Some(ConnectionEnd::ClosedByGateway(code, reason))
            }
        }
    }

    fn reject_malformed_batch(&mut self, error: &codec::BatchDecodeError) -> ConnectionEnd {
        self.send_error(0, &ApiError::InvalidArgument(error.to_string()), None);
        match error {
            codec::BatchDecodeError::TooLarge => {
                ConnectionEnd::ClosedByGateway(CloseCode::FrameTooLarge, "batch too large")
            }
            _ => ConnectionEnd::ClosedByGateway(CloseCode::ProtocolError, "malformed batch"),
        }
    }

    fn handle_ordered_request_result(
        &mut self,
        result: OrderedRequestResult,
    ) -> Option<ConnectionEnd> {
        match result {
            OrderedRequestResult::Answered(reply) => self.send_reply(*reply),
            OrderedRequestResult::AnswerPending(future) => {
                self.running_requests.add_request(future)
            }
            OrderedRequestResult::RefreshChecked(id, token) => self.answer_refresh(id, token),
            OrderedRequestResult::HelloAccepted(opened) => self.complete_hello(opened),
            OrderedRequestResult::HelloRejected(id, (code, error)) => {
                self.send_error(id, &error, None);
                return Some(ConnectionEnd::ClosedByGateway(code, code.metric_label()));
            }
        }
        None
    }

    /// Completes the Hello: sends the Welcome first, then everything else.
    fn complete_hello(&mut self, mut opened: Box<AuthenticatedConnection>) {
        let welcome = v1::ServerFrame {
            id: opened.hello_id,
            frame: opened.welcome.take().map(Frame::Welcome),
        };
        self.outbox.release_after_frame(&codec::encode_frame(self.outbox.format(), &welcome));

        for (id, error) in std::mem::take(&mut opened.resume_errors) {
            self.send_error(0, &error, Some(id));
        }
        for task in std::mem::take(&mut opened.startup_tasks) {
            self.running_requests.add_request(task);
        }

        self.stage = ConnectionStage::Open(opened);
        if !self.backlog.is_empty() {
            self.admit_backlog();
        }
        self.reset_deadline_timer();
    }

    fn start_catch_ups_and_follows(&mut self) {
        let ConnectionStage::Open(open) = &self.stage else {
            return;
        };
        for signal in self.outbox.take_signals() {
            match signal {
                FollowSignal::CatchUp(id) => self.catch_up_queue.add_conversation(id),
                FollowSignal::FollowConversation(id) => self
                    .running_requests
                    .add_request(catch_up::follow_assigned_conversation(&open.client, id)),
            }
        }
    }

    fn finish_catch_up_step(&mut self, step_result: CatchUpStepResult) {
        let ConnectionStage::Open(open) = &self.stage else {
            return;
        };
        if let Some((id, error)) =
            self.catch_up_queue.deliver_page_or_retry(&open.client, step_result)
        {
            self.send_error(0, &error, Some(id.to_string()));
        }
    }

    fn check_deadlines_and_ping(&mut self) -> Option<ConnectionEnd> {
        let now = Instant::now();
        self.reading_resumes_at.take_if(|at| now >= *at);
        for reply in self.running_requests.time_out_overdue_requests(now) {
            self.send_reply(reply);
        }
        if let Some(end) = self.advance_http_mode(now) {
            return Some(end);
        }

        let interval = self.shared.settings.ping_interval();
        let close_code = match &self.stage {
            ConnectionStage::AwaitingHello { deadline } if now >= *deadline => {
                CloseCode::HelloTimeout
            }
            ConnectionStage::Open(open) if now >= open.token_expires_at => CloseCode::TokenExpired,
            _ if now >= self.last_received_at + 2 * interval => CloseCode::ClientSilent,
            _ => {
                if now >= self.next_ping_at {
                    self.next_ping_at = self.shared.next_ping_time(now);
                    if let Some(end) = self.check_write_stall() {
                        return Some(end);
                    }
                    if !self.origin.is_short_lived() {
                        self.send_frame(&build_push_frame(Frame::Ping(v1::Ping {})));
                    }
                }
                self.reset_deadline_timer();
                return None;
            }
        };
        Some(ConnectionEnd::ClosedByGateway(close_code, close_code.metric_label()))
    }

    /// Ends the connection when the client's socket has accepted no bytes for a whole interval.
    fn check_write_stall(&mut self) -> Option<ConnectionEnd> {
        self.shared.metrics.outbox_depth.record(self.outbox.depth() as f64);
        let written = self.transport.bytes_written();
        let is_blocked = self.write_blocked_since.is_some();
        let is_stalled = is_blocked && self.bytes_written_when_blocked == Some(written);
        self.bytes_written_when_blocked = is_blocked.then_some(written);
        is_stalled.then_some(ConnectionEnd::ClosedByGateway(
            CloseCode::ClientTooSlow,
            "the client does not read",
        ))
    }

    fn reset_deadline_timer(&mut self) {
        let silence_deadline = self.last_received_at + 2 * self.shared.settings.ping_interval();
        let next_deadline = match &self.stage {
            ConnectionStage::AwaitingHello { deadline } => *deadline,
            ConnectionStage::Opening => self.next_ping_at.min(silence_deadline),
            ConnectionStage::Open(open) => {
                self.next_ping_at.min(silence_deadline).min(open.token_expires_at)
            }
        };
        let next_deadline = [self.running_requests.next_overdue_check(), self.reading_resumes_at]
            .into_iter()
            .chain(self.origin.http_mode.as_deref().map(HttpMode::next_deadline))
            .flatten()
            .fold(next_deadline, Instant::min);
        self.deadline_timer.as_mut().reset(next_deadline);
    }
}
