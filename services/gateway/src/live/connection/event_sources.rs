//! Polls the event sources of a connection, and decides when to write.

use super::catch_up::CatchUpStepResult;
use super::ending::ConnectionEnd;
use super::running_requests::CompletedRequest;
use super::state::{ClientConnection, ConnectionStage, OrderedRequestResult};
use super::transport::{ClientInput, ClientTransport};
use frontdesk_telemetry::slow_steps::MessageStep;
use std::task::{Context, Poll};
use tokio::time::Instant;

/// Events that are handled before the waiting output is written.
const MAX_EVENTS_BEFORE_WRITE: u32 = 64;

impl<C: ClientTransport> ClientConnection<C> {
    /// The next event to handle. Everything is written before this waits.
    pub(super) fn poll_connection_event(&mut self, cx: &mut Context<'_>) -> Poll<ConnectionEvent> {
        loop {
            if let Some(end) = self.requested_end() {
                return Poll::Ready(end);
            }
            if self.events_since_write < MAX_EVENTS_BEFORE_WRITE
                && let Poll::Ready(event) = self.poll_event_sources(cx)
            {
                self.events_since_write += 1;
                return Poll::Ready(event);
            }

            self.events_since_write = 0;
            // Not earlier, or each of the task's own replies would wake it. All checks follow.
            self.outbox.register_waker(cx.waker());
            if let Some(end) = self.requested_end() {
                return Poll::Ready(end);
            }

            match self.transport.poll_write_outbox(&self.outbox, cx) {
                Poll::Ready(Err(_)) => {
                    return Poll::Ready(ConnectionEvent::Ended(ConnectionEnd::Disconnected));
                }
                // Writing has made room, so a source may be ready now.
                Poll::Ready(Ok(true)) => self.end_blocked_write(),
                Poll::Ready(Ok(false)) => {
                    self.end_blocked_write();
                    let event = self.poll_event_sources(cx);
                    return match event {
                        Poll::Pending if self.is_half_closed_and_answered() => {
                            let end = self.end_after_last_answer().map(ConnectionEvent::Ended);
                            end.map_or(Poll::Pending, Poll::Ready)
                        }
                        event => event,
                    };
                }
                Poll::Pending => {
                    self.write_blocked_since.get_or_insert_with(Instant::now);
                    return self.poll_event_sources(cx);
                }
            }
        }
    }

    fn requested_end(&self) -> Option<ConnectionEvent> {
        let code = self.outbox.close_code()?;
        Some(ConnectionEvent::Ended(ConnectionEnd::ClosedByGateway(code, code.metric_label())))
    }

    fn end_blocked_write(&mut self) {
        if let Some(since) = self.write_blocked_since.take() {
            MessageStep::ClientSocket.report_if_slow(since.elapsed(), ("connection", self.id));
        }
    }

    fn poll_event_sources(&mut self, cx: &mut Context<'_>) -> Poll<ConnectionEvent> {
        if let Some(ordered_request) = &mut self.ordered_request
            && let Poll::Ready(result) = ordered_request.as_mut().poll(cx)
        {
            self.ordered_request = None;
            return Poll::Ready(ConnectionEvent::OrderedRequestStarted(Box::new(result)));
        }

        if let Poll::Ready(done) = self.running_requests.poll_completed_request(cx) {
            return Poll::Ready(ConnectionEvent::RequestCompleted(done));
        }
        if matches!(self.stage, ConnectionStage::Open(_)) && self.outbox.has_signals() {
            return Poll::Ready(ConnectionEvent::OutboxSignals);
        }
        if let ConnectionStage::Open(open) = &self.stage
            && let Poll::Ready(step_result) =
                self.catch_up_queue.poll_next_catch_up_step(&open.client, cx)
        {
            return Poll::Ready(ConnectionEvent::CatchUpStepDone(step_result));
        }
        if self.deadline_timer.as_mut().poll(cx).is_ready() {
            return Poll::Ready(ConnectionEvent::TimerElapsed);
        }
        self.poll_client_request(cx)
    }

    /// Reads requests while the connection has room for them.
    fn poll_client_request(&mut self, cx: &mut Context<'_>) -> Poll<ConnectionEvent> {
        if self.must_next_request_wait() {
            return Poll::Pending;
        }
        if !self.backlog.is_empty() {
            return Poll::Ready(ConnectionEvent::BacklogRequest);
        }
        if self.is_half_closed || self.reading_resumes_at.is_some() {
            return Poll::Pending;
        }
        if let Poll::Ready(input) = self.transport.poll_client_input(cx) {
            return Poll::Ready(ConnectionEvent::ClientInput(input));
        }

        match self.admit_unfinished_batch() {
            Ok(()) => Poll::Pending,
            Err(rejection) => Poll::Ready(ConnectionEvent::Ended(rejection.into())),
        }
    }

    fn is_half_closed_and_answered(&self) -> bool {
        self.is_half_closed
            && self.ordered_request.is_none()
            && self.running_requests.is_empty()
            && self.backlog.is_empty()
            && self.catch_up_queue.is_idle()
            // A frame may have arrived since the last write. Its waker has been called.
            && self.outbox.depth() == 0
    }
}

/// An event for the connection's task to handle.
pub(super) enum ConnectionEvent {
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
