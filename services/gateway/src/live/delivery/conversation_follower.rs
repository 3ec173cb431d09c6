//! Streams the events of a conversation to a supervisor: first its history, then new events.

use crate::identity::session_basis::ConnectionCredentials;
use crate::live::client::detaching::detach_or_report_visitor_left;
use crate::live::delivery::following;
use crate::live::frames::codec::WireFormat;
use crate::live::frames::outbox::Outbox;
use crate::live::metrics::TransportKind;
use crate::live::registry::reader_cursor::ReaderCursor;
use crate::live::registry::{HistoryReadStep, ReaderConnection};
use crate::live::state::LiveState;
use frontdesk_conversation_rpc::api::sessions::{EventPage, EventPageQuery};
use frontdesk_core::ids::{ConnectionId, ConversationId, Seq};
use frontdesk_core::principal::Principal;
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::ApiError;
use prost::Message as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use uuid::Uuid;

/// Maximum number of events in one page of a follower.
const MAX_PAGE_EVENTS: u32 = 200;
/// Pause before a failed read of a page is retried.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

pub(crate) type EventPushSender = mpsc::Sender<Result<v1::EventPush, ApiError>>;

/// Registers the caller as a connection that follows the conversation, and starts to send events.
pub(crate) async fn start_conversation_follower(
    shared: &Arc<LiveState>,
    principal: Principal,
    credentials: ConnectionCredentials,
    id: ConversationId,
    cursor: ReaderCursor,
    events: EventPushSender,
) -> Result<(), ApiError> {
    if shared.is_draining() {
        return Err(ApiError::unavailable("the gateway is stopping"));
    }

    let outbox = Arc::new(Outbox::new(WireFormat::Protobuf));
    let connection = ConnectionId::from_uuid(Uuid::now_v7());
    shared.register_connection(connection, TransportKind::Grpc, &outbox);
    shared.connection_table.set_credentials(connection, credentials, &shared.token_issuer);
    let reader = Arc::new(ReaderConnection::new(connection, principal, outbox));
    let follower = ConversationFollower { shared: shared.clone(), reader };
    following::follow_conversation(shared, &follower.reader, id, cursor).await?;

    // The task ends when the caller disconnects or the gateway stops.
    shared.tasks.spawn("gateway.conversation_follower", async move {
        follower.stream_events(id, events).await
    });
    Ok(())
}

/// Streams the events of one conversation to a supervisor.
struct ConversationFollower {
    shared: Arc<LiveState>,
    reader: Arc<ReaderConnection>,
}

impl ConversationFollower {
    async fn stream_events(self, id: ConversationId, events: EventPushSender) {
        let stopping = self.shared.stopping.clone();
        let end = tokio::select! {
            end = self.forward_events(id, &events) => end,
            () = events.closed() => return,
            () = stopping.cancelled() => Err(ApiError::unavailable("the gateway is stopping")),
        };
        // The follower is removed first, because a slow caller may read the error much later.
        drop(self);
        if let Err(error) = end {
            // Sending fails when the caller has disconnected, which is fine here.
            let _ = events.send(Err(error)).await;
        }
    }

    /// Ends without an error when the caller no longer has access to the conversation.
    async fn forward_events(
        &self,
        id: ConversationId,
        events: &EventPushSender,
    ) -> Result<(), ApiError> {
        loop {
            for frame in take_pushed_frames(&self.reader) {
                match frame {
                    Frame::Event(push) => match events.send(Ok(push)).await {
                        Ok(()) => {}
                        Err(_) => return Err(ApiError::unavailable("the caller has disconnected")),
                    },
                    // The caller must follow the conversation again at another gateway.
                    Frame::Reconnect(_) => {
                        return Err(ApiError::unavailable("the gateway is stopping"));
                    }
                    _ => {}
                }
            }

            if let Some(code) = self.reader.outbox.close_code() {
                return Err(match code {
                    CloseCode::SignedOut | CloseCode::TokenRejected => {
                        ApiError::Unauthenticated("the token was revoked".into())
                    }
                    _ => ApiError::unavailable(code.metric_label()),
                });
            }

            let next = self.shared.registry.next_history_step(id, &self.reader);
            match next {
                Some(HistoryReadStep::ReadPage { after, read_number }) => {
                    match self.read_page(id, after).await {
                        Ok(page) => {
                            let registry = &self.shared.registry;
                            let next =
                                registry.deliver_history_page(id, &self.reader, read_number, &page);
                            if next == Some(HistoryReadStep::RetryLater) {
                                tokio::time::sleep(RETRY_PAUSE).await;
                            }
                        }
                        Err(e) if e.is_retryable() => tokio::time::sleep(RETRY_PAUSE).await,
                        Err(e) => return Err(e),
                    }
                }
                Some(HistoryReadStep::RetryLater) => tokio::time::sleep(RETRY_PAUSE).await,
                Some(HistoryReadStep::AheadOfJournal) => {
                    let shared = &self.shared;
                    let reader = &self.reader;
                    return Err(following::end_subscription_ahead_of_journal(shared, reader, id));
                }
                Some(HistoryReadStep::UpToDate) => self.wait_for_outbox_activity().await,
                Some(HistoryReadStep::AccessEnded) | None => return Ok(()),
            }
        }
    }

    async fn read_page(&self, id: ConversationId, after: Seq) -> Result<EventPage, ApiError> {
        if let Some(page) = self.shared.registry.take_first_page(id, &self.reader) {
            return Ok(page);
        }
        let query = EventPageQuery::forwards(id, &self.reader.principal, after, MAX_PAGE_EVENTS);
        self.shared.deps.sessions.read_event_page(query).await
    }

    /// Waits until an event is pushed or history must be read.
    async fn wait_for_outbox_activity(&self) {
        let outbox = &self.reader.outbox;
        std::future::poll_fn(|cx| {
            outbox.register_waker(cx.waker());
            let is_ready =
                outbox.depth() > 0 || outbox.has_signals() || outbox.close_code().is_some();
            if is_ready { std::task::Poll::Ready(()) } else { std::task::Poll::Pending }
        })
        .await;
        outbox.take_signals();
    }
}

/// Empties the outbox of a reader whose format is Protobuf.
pub(crate) fn take_pushed_frames(reader: &ReaderConnection) -> Vec<Frame> {
    let mut pushed_frames = Vec::new();
    let mut batch = Vec::new();
    while reader.outbox.take_batch(&mut batch) > 0 {
        // This gateway encoded the batch itself, so it can be decoded.
        let frames = v1::ServerBatch::decode(&*batch).unwrap_or_default().frames;
        pushed_frames.extend(frames.into_iter().filter_map(|f| f.frame));
        batch.clear();
    }
    pushed_frames
}

impl Drop for ConversationFollower {
    fn drop(&mut self) {
        self.shared.connection_table.remove_connection(self.reader.connection_id);
        for id in self.shared.registry.remove_reader(&self.reader) {
            detach_or_report_visitor_left(&self.shared, id);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::live::open_connections::drain::drain_clients;
    use crate::testing::{GatewayFixture, test_principal, test_token_key};
    use frontdesk_core::principal::UserRole;
    use frontdesk_desk_fakes::test_supervisor_id;
    use tokio::time::Instant;

    async fn ends_as_unavailable(
        mut stream: mpsc::Receiver<Result<v1::EventPush, ApiError>>,
    ) -> bool {
        let mut last = None;
        while let Some(message) = stream.recv().await {
            last = Some(message);
        }
        matches!(last, Some(Err(ApiError::Unavailable { .. })))
    }

    /// Follows a new conversation. `capacity` is the number of events that may wait for the caller.
    async fn follow_new_conversation(
        fixture: &GatewayFixture,
        capacity: usize,
    ) -> mpsc::Receiver<Result<v1::EventPush, ApiError>> {
        let visitor = test_principal(UserRole::Visitor, Uuid::now_v7());
        let id = fixture.sessions.start_conversation(&visitor);
        let supervisor = test_principal(UserRole::Supervisor, test_supervisor_id().as_uuid());
        let kid = test_token_key().kid.into();
        let credentials = ConnectionCredentials::new(&supervisor, 0, kid, &Default::default());
        let (events, stream) = mpsc::channel(capacity);
        let shared = &fixture.gateway.shared.live;
        start_conversation_follower(shared, supervisor, credentials, id, Seq::ZERO.into(), events)
            .await
            .unwrap();
        stream
    }

    #[tokio::test(start_paused = true)]
    async fn slow_caller_learns_that_the_gateway_stops() {
        let fixture = GatewayFixture::start().await;
        let stream = follow_new_conversation(&fixture, 1).await;
        tokio::time::sleep(RETRY_PAUSE).await;
        assert_eq!(stream.len(), 1, "the second event has no room");
        fixture.gateway.shared.live.stopping.cancel();
        tokio::time::sleep(RETRY_PAUSE).await;
        assert!(ends_as_unavailable(stream).await);
    }

    #[tokio::test(start_paused = true)]
    async fn follower_does_not_delay_a_drain() {
        let fixture = GatewayFixture::start().await;
        let stream = follow_new_conversation(&fixture, 64).await;
        let started_at = Instant::now();
        drain_clients(&fixture.gateway.shared.live).await;
        assert!(started_at.elapsed() < Duration::from_secs(1), "{:?}", started_at.elapsed());
        assert!(ends_as_unavailable(stream).await);
    }
}
