//! One adapter for each system: it connects visitors and agents, sends messages, and reports
//! acknowledgements and deliveries. The driver knows nothing else about a system.

mod batched_websocket;
mod centrifugo;
mod frontdesk;
mod nats;
mod recipient_name;
mod relay;
pub mod socketio;
mod unanswered_messages;

pub use centrifugo::{CentrifugoAdapter, CentrifugoCommandMode};
pub use frontdesk::FrontdeskAdapter;
pub(crate) use nats::NATS_STREAM_COUNT;
pub use nats::NatsAdapter;
pub use relay::RelayAdapter;
pub use socketio::SocketIoAdapter;

use crate::message_label::MessageLabel;
use frontdesk_loadtest::message_payload::ChatSide;
use std::io;

/// An event that an adapter reports to the driver.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AdapterEvent {
    /// This side of the pair is connected and may send.
    PairReady {
        /// The pair that this connection can use now.
        pair: u32,
    },
    /// The system has accepted a message.
    MessageAcknowledged {
        pair: u32,
        /// The number that the sender gave the message.
        number: u32,
    },
    /// A message of the other side has arrived.
    MessageReceived {
        /// The pair on whose connection it arrived.
        pair: u32,
        /// `None` when the text is damaged.
        label: Option<MessageLabel>,
    },
}

#[derive(Debug, thiserror::Error)]
pub enum SystemConnectionError {
    #[error("connection failed: {0}")]
    Io(#[from] io::Error),
    #[error("WebSocket error: {0}")]
    WebSocket(#[from] tokio_websockets::Error),
    #[error(transparent)]
    Open(#[from] frontdesk_client::ConnectError),
    #[error("no gateway to connect to")]
    NoGateway,
    #[error(transparent)]
    Ended(#[from] frontdesk_client::DisconnectReason),
    #[error(transparent)]
    Token(#[from] frontdesk_client::TokenError),
    #[error("the server closed the connection")]
    Closed,
    #[error("protocol error: {0}")]
    Protocol(String),
    #[error("the server refused a request: {0}")]
    Refused(String),
}

pub trait SystemConnection: Send + 'static {
    /// Queues a message; the next [`SystemConnection::flush_messages`] writes it.
    fn queue_message(&mut self, pair: u32, number: u32, text: String);

    /// Writes all queued messages and the replies that the protocol itself requires.
    fn flush_messages(&mut self) -> impl Future<Output = Result<(), SystemConnectionError>> + Send;

    /// Waits for incoming data and appends its events. Safe to cancel.
    fn receive_events(
        &mut self,
        events: &mut Vec<AdapterEvent>,
    ) -> impl Future<Output = Result<(), SystemConnectionError>> + Send;
}

/// Connects the two sides to a system. A side is ready for a pair only after
/// [`AdapterEvent::PairReady`].
pub trait SystemAdapter {
    type Connection: SystemConnection;

    /// Connects agent number `agent`, who chats in these pairs, or one of this agent's visitors,
    /// who has exactly one pair.
    fn connect(
        &self,
        side: ChatSide,
        agent: usize,
        pairs: &[u32],
    ) -> impl Future<Output = Result<Self::Connection, SystemConnectionError>>;
}

/// With several nodes, a visitor connects to another node than the agent, so that every message
/// crosses between nodes.
fn port_of_node(ports: &[u16], side: ChatSide, agent: usize) -> u16 {
    ports[(agent + usize::from(side == ChatSide::Visitor)) % ports.len()]
}
