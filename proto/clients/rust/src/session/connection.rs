//! The life of a session's connection: waiting, connecting, open, over; what
//! is written, and what happens at which time.

use super::pending_requests::RequestInitiator;
use super::{ClientSession, ClientSessionError, SessionUpdate};
use crate::codec::BatchPacker;
use crate::connection::{BatchReceiver, BatchSender, ConnectError, GatewayConnection};
use crate::disconnect::{DisconnectReason, ReconnectAdvice};
use frontdesk_schema::v1::client_frame::Request;
use frontdesk_schema::v1::{ClientFrame, Cursor, Hello, RefreshToken, Subscribe};
use futures::future::BoxFuture;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::time::Instant;

/// Cursors of one Hello; the others are subscribed to afterwards.
const MAX_HELLO_CURSORS: usize = 100;
/// How long a Welcome may take.
const WELCOME_TIMEOUT: Duration = Duration::from_secs(20);

type ConnectFuture = BoxFuture<'static, Result<GatewayConnection, ConnectError>>;

pub(super) enum SessionConnectionState {
    Waiting { reconnect_at: Instant },
    Connecting(ConnectFuture),
    Open(Box<OpenConnection>),
    Failed(ClientSessionError),
}

pub(super) struct OpenConnection {
    sender: BatchSender,
    receiver: BatchReceiver,
    is_welcomed: bool,
    /// Something was handed to the sender and not yet flushed.
    needs_flush: bool,
}

/// What waits to be written.
pub(super) enum OutgoingItem {
    /// An unanswered request.
    Request(u32),
    /// Something that is sent once.
    BestEffortRequest(Box<Request>),
}

impl ClientSession {
    pub(super) fn poll_update(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<Result<SessionUpdate, ClientSessionError>> {
        loop {
            if let Some(incoming) = self.updates.pop_front() {
                return Poll::Ready(Ok(incoming));
            }
            let has_progressed = match &mut self.connection {
                SessionConnectionState::Failed(error) => return Poll::Ready(Err(error.clone())),
                SessionConnectionState::Connecting(opening) => {
                    let connect_result = ready!(opening.as_mut().poll(cx));
                    self.handle_connect_result(connect_result);
                    true
                }
                SessionConnectionState::Waiting { .. } => false,
                SessionConnectionState::Open(_) => self.poll_open_connection(cx),
            };
            if !has_progressed {
                ready!(self.poll_timer(cx));
            }
        }
    }

    /// Whether anything has changed. What broke the writing side is told only
    /// when the server has left no word of its own.
    fn poll_open_connection(&mut self, cx: &mut Context<'_>) -> bool {
        let write_failure = match self.write_outgoing_items(cx) {
            Ok(()) => None,
            Err(ClientSessionError::Disconnected(ended)) => Some(ended),
            Err(error) => {
                self.connection = SessionConnectionState::Failed(error);
                return true;
            }
        };
        let SessionConnectionState::Open(open) = &mut self.connection else { return true };
        match open.receiver.poll_receive_batch(cx) {
            Poll::Pending => match write_failure {
                Some(ended) => {
                    self.handle_disconnect(&ended);
                    true
                }
                None => false,
            },
            Poll::Ready(Ok(batch)) => {
                self.last_received_at = Instant::now();
                self.handle_server_batch(batch);
                true
            }
            Poll::Ready(Err(ended)) => {
                self.handle_disconnect(&ended);
                true
            }
        }
    }

    /// Writes as much as the network takes, many frames in a batch.
    fn write_outgoing_items(&mut self, cx: &mut Context<'_>) -> Result<(), ClientSessionError> {
        let SessionConnectionState::Open(open) = &mut self.connection else { return Ok(()) };
        while open.is_welcomed && !self.outgoing_items.is_empty() {
            match open.sender.poll_ready(cx)? {
                Poll::Ready(()) => {}
                Poll::Pending => return Ok(()),
            }
            let mut packer = BatchPacker::new(self.settings.transport, self.batch_limits);
            while let Some(next) = self.outgoing_items.front() {
                let added = match next {
                    OutgoingItem::Request(id) => match self.pending_requests.prepare_frame(*id) {
                        Some(frame) => packer.try_add_frame(frame)?,
                        None => true,
                    },
                    OutgoingItem::BestEffortRequest(request) => {
                        packer.try_add_frame(&ClientFrame {
                            id: 0,
                            request: Some((**request).clone()),
                        })?
                    }
                };
                if !added {
                    break;
                }
                self.outgoing_items.pop_front();
            }
            if !packer.is_empty() {
                open.sender.start_send(packer.finish_batch())?;
                open.needs_flush = true;
            }
        }
        if open.needs_flush && open.sender.poll_flush(cx)?.is_ready() {
            open.needs_flush = false;
        }
        Ok(())
    }

    pub(super) fn queue_item_if_connected(&mut self, outgoing: OutgoingItem) {
        // Without a Welcome hints are worthless, and requests follow it anyway.
        if matches!(&self.connection, SessionConnectionState::Open(open) if open.is_welcomed) {
            self.outgoing_items.push_back(outgoing);
        }
    }

    fn start_connecting(&mut self) {
        let address =
            self.settings.addresses[self.connect_attempts % self.settings.addresses.len()].clone();
        self.connect_attempts += 1;
        let transport = self.settings.transport;
        let mut resume_cursors: Vec<Cursor> = self.resume_cursors().collect();
        let rest = resume_cursors.split_off(resume_cursors.len().min(MAX_HELLO_CURSORS));
        self.conversations_beyond_hello =
            rest.into_iter().map(|cursor| cursor.conversation_id).collect();
        let hello = Hello {
            token: self.settings.token.clone(),
            resume_cursors,
            client_program: self.settings.client_program.clone(),
        };
        let opening =
            async move { GatewayConnection::open_with_hello(transport, &address, hello).await };
        self.connection = SessionConnectionState::Connecting(Box::pin(opening));
    }

    fn resume_cursors(&self) -> impl Iterator<Item = Cursor> {
        self.event_trackers.iter().map(|(id, reading)| Cursor {
            conversation_id: id.clone(),
            seq: reading.last_seen_seq(),
            event_at: None,
        })
    }

    fn handle_connect_result(&mut self, connect_result: Result<GatewayConnection, ConnectError>) {
        match connect_result {
            Ok(GatewayConnection { sender, receiver }) => {
                self.last_received_at = Instant::now();
                let open =
                    OpenConnection { sender, receiver, is_welcomed: false, needs_flush: false };
                self.connection = SessionConnectionState::Open(Box::new(open));
            }
            Err(error) => {
                self.handle_disconnect(&DisconnectReason::ConnectionLost(error.to_string()))
            }
        }
    }

    /// Everything that follows a Welcome, in order.
    pub(super) fn resume_after_welcome(&mut self) {
        let SessionConnectionState::Open(open) = &mut self.connection else { return };
        open.is_welcomed = true;
        self.silence_check_at = self.silence_deadline();
        self.welcome_count += 1;
        self.backoff.reset();
        self.event_trackers.values_mut().for_each(|reading| reading.cancel_resubscription());
        let request_ids = self.pending_requests.prepare_repeats_after_reconnect();
        for conversation_id in std::mem::take(&mut self.conversations_beyond_hello) {
            let seq = self.last_seen_seq(&conversation_id);
            self.resubscribe(Cursor { conversation_id, seq, event_at: None });
        }
        for id in request_ids {
            self.queue_item_if_connected(OutgoingItem::Request(id));
        }
    }

    /// Subscribes on the session's own account.
    pub(super) fn resubscribe(&mut self, cursor: Cursor) {
        if let Some(reading) = self.event_trackers.get_mut(&cursor.conversation_id) {
            reading.start_resubscription(cursor.seq);
        }
        let subscribe = Request::Subscribe(Subscribe { cursor: Some(cursor) });
        match self.pending_requests.add_request(subscribe, RequestInitiator::Resubscription) {
            Some(id) => self.queue_item_if_connected(OutgoingItem::Request(id)),
            // Too much is under way to heal here: a new connection resumes.
            None => self.handle_disconnect(&DisconnectReason::ConnectionLost(
                "too many unanswered requests".into(),
            )),
        }
    }

    /// The connection is gone.
    pub(super) fn handle_disconnect(&mut self, reason: &DisconnectReason) {
        self.outgoing_items.clear();
        self.gateway_change_at = None;
        let now = Instant::now();
        self.connection = match self.backoff.next_pause(reason.reconnect_advice(), rand::random()) {
            Some(pause) => SessionConnectionState::Waiting { reconnect_at: now + pause },
            None => SessionConnectionState::Failed(reason.clone().into()),
        };
        if reason.reconnect_advice() != ReconnectAdvice::Never {
            self.updates.push_back(SessionUpdate::Disconnected(reason.to_string()));
        }
    }

    /// Waits for the next moment at which something is due, and does it.
    fn poll_timer(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let next = self.next_timer_at();
        if next != self.timer_fires_at {
            self.timer_fires_at = next;
            self.timer.as_mut().reset(next);
        }
        ready!(self.timer.as_mut().poll(cx));
        self.run_due_actions(Instant::now());
        Poll::Ready(())
    }

    fn next_timer_at(&self) -> Instant {
        match &self.connection {
            SessionConnectionState::Waiting { reconnect_at: until } => *until,
            SessionConnectionState::Open(open) if open.is_welcomed => {
                let others = [
                    self.pending_requests.next_repeat_at(),
                    self.token_refresh_at,
                    self.gateway_change_at,
                ];
                others.into_iter().flatten().fold(self.silence_check_at, Instant::min)
            }
            _ => self.last_received_at + WELCOME_TIMEOUT,
        }
    }

    /// The server pings; silence for longer means that it is gone.
    fn silence_deadline(&self) -> Instant {
        self.last_received_at + self.ping_interval * 2 + Duration::from_secs(1)
    }

    fn run_due_actions(&mut self, now: Instant) {
        let is_welcomed = match &self.connection {
            SessionConnectionState::Waiting { reconnect_at: until } => {
                if now >= *until {
                    self.start_connecting();
                }
                return;
            }
            SessionConnectionState::Open(open) => open.is_welcomed,
            SessionConnectionState::Connecting(_) | SessionConnectionState::Failed(_) => return,
        };
        if !is_welcomed {
            if now >= self.last_received_at + WELCOME_TIMEOUT {
                self.handle_disconnect(&DisconnectReason::ConnectionLost(
                    "no Welcome in time".into(),
                ));
            }
            return;
        }
        if now >= self.silence_check_at {
            // Frames since then have only moved the time of the next look.
            self.silence_check_at = self.silence_deadline();
            if now >= self.silence_check_at {
                return self.handle_disconnect(&DisconnectReason::ConnectionLost(
                    "the server is silent".into(),
                ));
            }
        }
        if self.gateway_change_at.is_some_and(|at| now >= at) {
            self.handle_disconnect(&DisconnectReason::ConnectionLost("moved".into()));
            self.connection = SessionConnectionState::Waiting { reconnect_at: now };
            return;
        }
        if self.token_refresh_at.take_if(|at| now >= *at).is_some() {
            let refresh = Request::RefreshToken(RefreshToken::default());
            if let Some(id) =
                self.pending_requests.add_request(refresh, RequestInitiator::TokenRefresh)
            {
                self.queue_item_if_connected(OutgoingItem::Request(id));
            }
        }
        while let Some(id) = self.pending_requests.take_due_repeat(now) {
            self.queue_item_if_connected(OutgoingItem::Request(id));
        }
    }
}
