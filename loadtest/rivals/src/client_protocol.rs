//! What the load driver needs to know about a system's protocol.

use crate::ComparisonResult;
use crate::message_label::{MessageLabel, side_letter};
use bytes::Bytes;
use frontdesk_loadtest::message_payload::ChatSide;

/// The client's side of a protocol over WebSocket. The driver does all reading and writing.
pub trait ClientProtocol: Send + 'static {
    const SUBPROTOCOL: Option<&'static str> = None;
    const SENDS_TEXT: bool = false;
    /// The driver joins up to this many waiting packets into one WebSocket frame.
    const PACKETS_PER_FRAME: usize = 1;
    /// The driver reads at most this many waiting frames before it writes.
    const FRAMES_PER_READ: usize = 256;

    fn first_packets(&self) -> Vec<Vec<u8>>;

    /// The ids of a connection's requests start at 1.
    fn encode_message(&self, id: u32, label: MessageLabel, text: String) -> Vec<u8>;

    fn decode_frame(&mut self, frame: Bytes, events: &mut Vec<ClientEvent>) -> ComparisonResult;

    /// If the server may reorder requests, the driver sends one message of a pair at a time.
    fn server_keeps_order(&self) -> bool {
        true
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ClientEvent {
    /// This side of the pair may send.
    PairReady(u32),
    /// The system has accepted the message with this request id.
    Acknowledged(u32),
    /// A message of the other side has arrived.
    Received { pair: u32, text: Bytes },
    /// The protocol requires this packet, such as a pong.
    Reply(Vec<u8>),
}

/// An agent, who chats in many pairs, or one of this agent's visitors, who has one pair.
#[derive(Debug)]
pub struct PlannedClient {
    pub side: ChatSide,
    pub agent: usize,
    pub pairs: Vec<u32>,
}

impl PlannedClient {
    /// A visitor connects to another node than the agent, so that every message crosses over.
    pub(crate) fn choose_node<'a, T>(&self, nodes: &'a [T]) -> &'a T {
        &nodes[(self.agent + usize::from(self.side == ChatSide::Visitor)) % nodes.len()]
    }

    /// Each direction of a pair has its own channel, so that no message returns to its sender.
    pub(crate) fn incoming_channel(&self, pair: u32) -> String {
        format!("{}{pair}", side_letter(self.side))
    }

    pub(crate) fn outgoing_channel(&self, pair: u32) -> String {
        format!("{}{pair}", side_letter(self.side.opposite_side()))
    }

    pub(crate) fn pair_of_incoming_channel(&self, name: &str) -> ComparisonResult<u32> {
        let pair = name.strip_prefix(side_letter(self.side)).and_then(|pair| pair.parse().ok());
        pair.ok_or_else(|| format!("unexpected channel {name}").into())
    }
}
