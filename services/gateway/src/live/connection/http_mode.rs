//! Decides when a connection ends that lives for one request of `POST /v1/frames`.

use super::{ClientConnection, ConnectionEnd, ConnectionStage};
use crate::live::frames::codec::build_push_frame;
use crate::live::transports::ClientTransport;
use frontdesk_core::ids::OfferId;
use frontdesk_proto::client_errors::CloseCode;
use frontdesk_proto::convert::duration_to_proto;
use frontdesk_proto::v1::{self, server_frame::Frame};
use std::time::Duration;
use tokio::time::Instant;

/// A stream continues this long after Reconnect, so that its client can open the next one first.
const STREAM_OVERLAP: Duration = Duration::from_secs(5);

#[derive(Debug, Clone)]
pub(crate) enum HttpMode {
    /// Ends when all requests are answered.
    Plain,
    /// Also waits for news. Becomes `Plain` at `waits_until`.
    Poll {
        waits_until: Instant,
        known_offers: Vec<OfferId>,
    },
    Stream {
        reconnect_at: Instant,
    },
    /// A stream that has sent Reconnect.
    EndingStream {
        ends_at: Instant,
    },
}

impl HttpMode {
    /// Whether a client repeats the request for every message, or for every few.
    pub(super) fn is_short_lived(&self) -> bool {
        matches!(self, Self::Plain | Self::Poll { .. })
    }

    pub(super) fn next_deadline(&self) -> Option<Instant> {
        match self {
            Self::Plain => None,
            Self::Poll { waits_until: at, .. }
            | Self::Stream { reconnect_at: at }
            | Self::EndingStream { ends_at: at } => Some(*at),
        }
    }
}

impl<C: ClientTransport> ClientConnection<C> {
    /// Moves on to the next mode when its time has come. `Some` ends the connection.
    pub(super) fn advance_http_mode(&mut self, now: Instant) -> Option<ConnectionEnd> {
        let mode = self.origin.http_mode.as_deref_mut()?;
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
        match (self.origin.http_mode.as_deref(), &self.stage) {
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
        {
            self.shared.pollers.keep_present(&open.client);
        }
    }
}
