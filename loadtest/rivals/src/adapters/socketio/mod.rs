//! Socket.IO over WebSocket, with one room for each conversation.

mod framing;

use self::framing::SocketIoPacket;
use super::batched_websocket::BatchedWebSocket;
use super::unanswered_messages::UnansweredMessages;
use super::{AdapterEvent, SystemAdapter, SystemConnection, SystemConnectionError, port_of_node};
use crate::message_label::MessageLabel;
use frontdesk_loadtest::message_payload::ChatSide;
use tokio_websockets::Message;

/// Connects by WebSocket at once instead of upgrading from long polling.
const WEBSOCKET_PATH: &str = "/socket.io/?EIO=4&transport=websocket";
/// Prefix of a room's name; the pair's number follows.
const ROOM_PREFIX: char = 'c';
const JOIN_EVENT: &str = "join";
const MESSAGE_EVENT: &str = "message";
/// Request id of the only `join` on a connection.
const JOIN_REQUEST_ID: u32 = 0;

#[derive(Debug, Clone)]
pub struct SocketIoAdapter {
    pub ports: Vec<u16>,
    /// Length of each text.
    pub message_bytes: usize,
}

impl SystemAdapter for SocketIoAdapter {
    type Connection = SocketIoConnection;

    async fn connect(
        &self,
        side: ChatSide,
        agent: usize,
        pairs: &[u32],
    ) -> Result<SocketIoConnection, SystemConnectionError> {
        let port = port_of_node(&self.ports, side, agent);
        let socket = BatchedWebSocket::connect_websocket(port, WEBSOCKET_PATH).await?;
        let mut connection = SocketIoConnection {
            socket,
            pairs_to_join: pairs.to_vec(),
            unanswered: UnansweredMessages::default(),
            message_bytes: self.message_bytes,
        };
        connection.connect_namespace().await?;
        let rooms: Vec<String> = pairs.iter().map(|pair| format!("{ROOM_PREFIX}{pair}")).collect();
        connection.socket.queue_message(Message::text(framing::encode_event_with_ack_id(
            JOIN_REQUEST_ID,
            &(JOIN_EVENT, rooms),
        )));
        connection.flush_messages().await?;
        Ok(connection)
    }
}

pub struct SocketIoConnection {
    socket: BatchedWebSocket,
    /// Pairs whose rooms have been requested but not confirmed yet.
    pairs_to_join: Vec<u32>,
    unanswered: UnansweredMessages,
    message_bytes: usize,
}

impl SocketIoConnection {
    /// Waits for the open packet and connects to the main namespace.
    async fn connect_namespace(&mut self) -> Result<(), SystemConnectionError> {
        loop {
            for message in self.socket.receive_messages().await? {
                match parse_websocket_message(&message)? {
                    SocketIoPacket::Open => {
                        self.socket.queue_message(Message::text(framing::CONNECT))
                    }
                    SocketIoPacket::Connected => return Ok(()),
                    other => return Err(unexpected_packet_error(&other)),
                }
            }
            self.socket.flush_messages().await?;
        }
    }

    fn handle_packet(
        &mut self,
        packet: &SocketIoPacket<'_>,
        events: &mut Vec<AdapterEvent>,
    ) -> Result<(), SystemConnectionError> {
        match packet {
            SocketIoPacket::Ping => self.socket.queue_message(Message::text(framing::PONG)),
            SocketIoPacket::Acknowledgement(JOIN_REQUEST_ID) => {
                events.extend(
                    self.pairs_to_join.drain(..).map(|pair| AdapterEvent::PairReady { pair }),
                );
            }
            SocketIoPacket::Acknowledgement(id) => {
                let (pair, number) = self.unanswered.take_answered_message(*id)?;
                events.push(AdapterEvent::MessageAcknowledged { pair, number });
            }
            SocketIoPacket::Event(event) if event.name == MESSAGE_EVENT => {
                let pair = event.room.strip_prefix(ROOM_PREFIX).and_then(|pair| pair.parse().ok());
                let pair = pair.ok_or_else(|| unexpected_packet_error(packet))?;
                events.push(AdapterEvent::MessageReceived {
                    pair,
                    label: MessageLabel::parse_message_text(&event.text, self.message_bytes),
                });
            }
            other => return Err(unexpected_packet_error(other)),
        }
        Ok(())
    }
}

fn parse_websocket_message(message: &Message) -> Result<SocketIoPacket<'_>, SystemConnectionError> {
    let text = message
        .as_text()
        .ok_or_else(|| SystemConnectionError::Protocol("a message is not text".into()))?;
    SocketIoPacket::parse_packet(text)
        .ok_or_else(|| SystemConnectionError::Protocol(format!("unknown packet: {text}")))
}

fn unexpected_packet_error(packet: &SocketIoPacket<'_>) -> SystemConnectionError {
    SystemConnectionError::Protocol(format!("unexpected packet: {packet:?}"))
}

impl SystemConnection for SocketIoConnection {
    fn queue_message(&mut self, pair: u32, number: u32, text: String) {
        let id = self.unanswered.assign_request_id(pair, number);
        let event = framing::encode_event_with_ack_id(
            id,
            &(MESSAGE_EVENT, format!("{ROOM_PREFIX}{pair}"), text),
        );
        self.socket.queue_message(Message::text(event));
    }

    async fn flush_messages(&mut self) -> Result<(), SystemConnectionError> {
        self.socket.flush_messages().await
    }

    async fn receive_events(
        &mut self,
        events: &mut Vec<AdapterEvent>,
    ) -> Result<(), SystemConnectionError> {
        for message in self.socket.receive_messages().await? {
            self.handle_packet(&parse_websocket_message(&message)?, events)?;
        }
        Ok(())
    }
}
