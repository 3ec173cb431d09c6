//! Decides when a connection ends that lives for one request of `POST /v1/frames`.

use super::ending::ConnectionEnd;
use super::origin::HttpMode;
use super::state::{ClientConnection, ConnectionStage};
use super::transport::ClientTransport;
use crate::live::frames::codec::build_push_frame;
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_proto::convert::duration_to_proto;
use frontdesk_proto::v1::{self, server_frame::Frame};
use std::time::Duration;
use tokio::time::Instant;

/// A stream continues this long after Reconnect, so that its client can open the next one first.
const STREAM_OVERLAP: Duration = Duration::from_secs(5);

impl<C: ClientTransport> ClientConnection<C> {
    /// Moves on to the next mode when its time has come. `Some` ends the connection.
    pub(super) fn advance_http_mode(&mut self, now: Instant) -> Option<ConnectionEnd> {
        let mode = &mut self.origin.http_request.as_deref_mut()?.mode;
        let deadline = mode.next_deadline()?;
        // A client that waits for a response cannot send a sign of life.
        self.last_received_at = now;
        if now < deadline {
            return None;
        }

        match mode {
            HttpMode::Plain | HttpMode::Poll { .. } => *mode = HttpMode::Plain,
            HttpMode::EndingStream { .. } => return Some(ConnectionEnd::AllAnswered),
            HttpMode::Stream { .. } => {
                *mode = HttpMode::EndingStream { ends_at: now + STREAM_OVERLAP };
                self.send_frame(&build_push_frame(Frame::Reconnect(v1::Reconnect {
                    reason: "the stream has reached its time limit".into(),
                    delay: Some(duration_to_proto(Duration::ZERO)),
                })));
            }
        }
        None
    }

    /// The end of a connection whose client sends nothing more and has all answers. `None` while
    /// the client waits for news.
    pub(super) fn end_after_last_answer(&self) -> Option<ConnectionEnd> {
        match (self.origin.http_mode(), &self.stage) {
            (Some(_), ConnectionStage::AwaitingHello { .. }) => Some(
                ConnectionEnd::ClosedByGateway(CloseCode::ProtocolError, "the batch has no Hello"),
            ),
            (None | Some(HttpMode::Plain), _) => Some(ConnectionEnd::AllAnswered),
            (Some(HttpMode::Poll { .. }), _) => {
                self.outbox.has_news().then_some(ConnectionEnd::AllAnswered)
            }
            (Some(HttpMode::Stream { .. } | HttpMode::EndingStream { .. }), _) => None,
        }
    }

    /// Keeps the person of a poll or stream present until the next one arrives.
    pub(super) fn keep_poller_present(&self) {
        if let ConnectionStage::Open(open) = &self.stage
            && open.is_polling
            && let Some(request) = &self.origin.http_request
        {
            request.pollers.keep_present(&open.client);
        }
    }
}
