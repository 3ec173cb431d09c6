//! Drives the open connection of a session: reads, writes, and runs its timers.

use super::connection_state::{
    NextConnection, OpenConnection, OutgoingItem, SessionTokenState, WelcomedConnection,
};
use super::pending_requests::RequestInitiator;
use super::{ClientSession, ClientSessionError, SessionUpdate};
use crate::codec::BatchPacker;
use crate::disconnect::DisconnectReason;
use frontdesk_schema::v1::client_frame::Request;
use frontdesk_schema::v1::{ClientFrame, RefreshToken};
use std::task::{Context, Poll, ready};
use tokio::time::Instant;

impl ClientSession {
    pub(super) fn poll_update(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<Result<SessionUpdate, ClientSessionError>> {
        loop {
            if let Some(incoming) = self.updates.pop_front() {
                return Poll::Ready(Ok(incoming));
            }
            if let Some(error) = &self.failure {
                return Poll::Ready(Err((**error).clone()));
            }
            if !self.poll_next_connection(cx) && !self.poll_open_connection(cx) {
                ready!(self.poll_timer(cx));
            }
        }
    }

    /// Returns whether anything has changed. Reports a write failure only if nothing is left to
    /// read, because the server's own close reason is more useful.
    fn poll_open_connection(&mut self, cx: &mut Context<'_>) -> bool {
        let write_failure = match self.write_outgoing_items(cx) {
            Ok(()) => None,
            Err(ClientSessionError::Disconnected(ended)) => Some(ended),
            Err(error) => {
                self.give_up(error);
                return true;
            }
        };

        let Some(open) = &mut self.connection else { return false };
        match (open.halves.receiver.poll_receive_batch(cx), write_failure) {
            (Poll::Ready(Ok(batch)), _) => {
                self.last_received_at = Instant::now();
                self.handle_server_batch(batch);
            }
            (Poll::Ready(Err(end)), _) | (Poll::Pending, Some(end)) => self.handle_disconnect(&end),
            (Poll::Pending, None) => return false,
        }
        true
    }

    /// Writes as much as the network takes, many frames in a batch.
    fn write_outgoing_items(&mut self, cx: &mut Context<'_>) -> Result<(), ClientSessionError> {
        let Some(open) = &mut self.connection else { return Ok(()) };
        while !self.outgoing_items.is_empty() {
            if open.halves.sender.poll_ready(cx)?.is_pending() {
                return Ok(());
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
                open.halves.sender.start_send(packer.finish_batch())?;
                open.needs_flush = true;
            }
        }

        if open.needs_flush && open.halves.sender.poll_flush(cx)?.is_ready() {
            open.needs_flush = false;
        }
        Ok(())
    }

    /// Closes the previous connection, if there still is one, and goes on with the new one.
    fn switch_to_connection(&mut self, welcomed: WelcomedConnection) {
        let WelcomedConnection { connection: halves, first_batch, resumed_ids, has_overlapped } =
            welcomed;
        let open = Box::new(OpenConnection { halves, needs_flush: false });
        self.connection = Some(open);
        self.outgoing_items.clear();
        self.last_received_at = Instant::now();
        self.token_state = SessionTokenState::Usable;
        self.welcome_count += 1;
        self.backoff.reset();

        for tracker in self.event_trackers.values_mut() {
            tracker.cancel_resubscription();
            // The previous connection may have delivered events after the Hello was written.
            if has_overlapped {
                tracker.allow_repeats();
            }
        }

        let request_ids = self.pending_requests.prepare_repeats_after_reconnect();
        let subscribing = self.pending_requests.subscribed_conversations();
        let is_missing = |id: &&String| !resumed_ids.contains(id) && !subscribing.contains(id);
        let missing: Vec<String> = self.event_trackers.keys().filter(is_missing).cloned().collect();
        for conversation in missing {
            self.resubscribe(&conversation);
        }

        for id in request_ids {
            self.queue_item_if_connected(OutgoingItem::Request(id));
        }
        self.handle_server_batch(first_batch);
    }

    /// Waits for the next deadline, and runs the actions that are due.
    fn poll_timer(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let Some(next) = self.next_timer_at() else { return Poll::Pending };
        if next != self.timer_fires_at {
            self.timer_fires_at = next;
            self.timer.as_mut().reset(next);
        }
        ready!(self.timer.as_mut().poll(cx));
        self.run_due_actions(Instant::now());
        Poll::Ready(())
    }

    fn next_timer_at(&self) -> Option<Instant> {
        let connect_at = match self.next_connection {
            NextConnection::DueAt(at) => Some(at),
            _ => None,
        };
        if self.connection.is_none() {
            return connect_at;
        }
        let others = [connect_at, self.pending_requests.next_repeat_at(), self.token_refresh_at];
        Some(others.into_iter().flatten().fold(self.silence_check_at, Instant::min))
    }

    fn run_due_actions(&mut self, now: Instant) {
        if matches!(self.next_connection, NextConnection::DueAt(at) if now >= at) {
            self.start_next_connection();
        }
        if self.connection.is_none() {
            return;
        }

        if now >= self.silence_check_at {
            // Frames received since the last check move the deadline.
            self.silence_check_at = self.silence_deadline();
            if now >= self.silence_check_at {
                return self.handle_disconnect(&DisconnectReason::ConnectionLost(
                    "the server is silent".into(),
                ));
            }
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

    /// Returns whether anything has changed.
    fn poll_next_connection(&mut self, cx: &mut Context<'_>) -> bool {
        match &mut self.next_connection {
            NextConnection::NotNeeded | NextConnection::DueAt(_) => return false,
            NextConnection::SigningIn(signing_in) => {
                let Poll::Ready(result) = signing_in.as_mut().poll(cx) else { return false };
                self.next_connection = NextConnection::NotNeeded;
                self.handle_sign_in_result(result);
            }
            NextConnection::Opening(opening) => {
                let Poll::Ready(result) = opening.as_mut().poll(cx) else { return false };
                self.next_connection = NextConnection::NotNeeded;
                match result {
                    Ok(welcomed) => self.switch_to_connection(welcomed),
                    Err(reason) => self.plan_next_connection(&reason),
                }
            }
        }
        true
    }
}
