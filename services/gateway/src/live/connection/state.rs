//! The state of one connection. The other files of this folder add its behaviour.

use super::catch_up::CatchUpQueue;
use super::hello::{AuthenticatedConnection, HelloError};
use super::origin::{ConnectionOrigin, HttpMode};
use super::running_requests::{RequestReply, RunningRequests};
use super::transport::ClientTransport;
use crate::admission::limiter::LimitPermit;
use crate::live::frames::outbox::Outbox;
use crate::live::state::LiveState;
use frontdesk_core::ids::ConnectionId;
use frontdesk_proto::v1::ClientFrame;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::operations::OperationTimer;
use futures::future::BoxFuture;
use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::Arc;
use tokio::time::{Instant, Sleep};
use uuid::Uuid;

/// The progress of the connection.
pub(super) enum ConnectionStage {
    AwaitingHello { deadline: Instant },
    Opening,
    Open(Box<AuthenticatedConnection>),
}

pub(super) struct ClientConnection<C> {
    pub(super) shared: Arc<LiveState>,
    pub(super) transport: C,
    pub(super) origin: ConnectionOrigin,
    pub(super) id: ConnectionId,
    pub(super) outbox: Arc<Outbox>,
    pub(super) stage: ConnectionStage,
    /// Requests that were read but not started: the rest of a batch.
    pub(super) backlog: VecDeque<ClientFrame>,
    /// A request that must be started before all later ones.
    pub(super) ordered_request: Option<BoxFuture<'static, OrderedRequestResult>>,
    pub(super) running_requests: RunningRequests,
    /// The request id and the conversation of each unanswered `AcceptOffer`.
    pub(super) running_accepts: Vec<(u32, String)>,
    pub(super) catch_up_queue: CatchUpQueue,
    /// Set while the client is not read because it has exceeded a limit.
    pub(super) reading_resumes_at: Option<Instant>,
    pub(super) unfinished_batch_permit: Option<Box<LimitPermit>>,
    pub(super) deadline_timer: Pin<Box<Sleep>>,
    pub(super) last_received_at: Instant,
    pub(super) next_ping_at: Instant,
    /// The number of bytes written at the last tick, if writing was blocked then.
    pub(super) bytes_written_when_blocked: Option<u64>,
    pub(super) write_blocked_since: Option<Instant>,
    pub(super) is_half_closed: bool,
    pub(super) events_since_write: u32,
    /// Counts acknowledgements, to select those that are measured. It wraps around.
    pub(super) acknowledgement_count: u8,
}

/// The result of a request that later ones wait for.
pub(super) enum OrderedRequestResult {
    Answered(Box<RequestReply>),
    /// Started in order. The answer follows later.
    AnswerPending(BoxFuture<'static, RequestReply>),
    HelloAccepted(Box<AuthenticatedConnection>),
    HelloRejected(u32, HelloError),
    /// The id of a `RefreshToken`, and its token unless the site rejects the client.
    RefreshChecked(u32, Result<String, ApiError>, OperationTimer),
}

impl<C: ClientTransport> ClientConnection<C> {
    pub(super) fn new(shared: Arc<LiveState>, transport: C, origin: ConnectionOrigin) -> Self {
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

    pub(super) fn reset_deadline_timer(&mut self) {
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
            .chain(self.origin.http_mode().map(HttpMode::next_deadline))
            .flatten()
            .fold(next_deadline, Instant::min);
        self.deadline_timer.as_mut().reset(next_deadline);
    }
}
