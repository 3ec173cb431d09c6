//! The bare relay, which has its own small binary protocol.

use super::batched_websocket::BatchedWebSocket;
use super::{AdapterEvent, SystemAdapter, SystemConnection, SystemConnectionError};
use crate::message_label::MessageLabel;
use crate::relay_server::{PairSideId, RelayFrame};
use frontdesk_loadtest::message_payload::ChatSide;
use tokio_websockets::Message;

#[derive(Debug, Clone, Copy)]
pub struct RelayAdapter {
    pub port: u16,
    /// Length of each text.
    pub message_bytes: usize,
}

impl SystemAdapter for RelayAdapter {
    type Connection = RelayConnection;

    async fn connect(
        &self,
        side: ChatSide,
        _agent: usize,
        pairs: &[u32],
    ) -> Result<RelayConnection, SystemConnectionError> {
        let socket = BatchedWebSocket::connect_websocket(self.port, "/").await?;
        let mut connection = RelayConnection { socket, side, message_bytes: self.message_bytes };
        for &pair in pairs {
            connection.queue_frame(&RelayFrame::Join(PairSideId { pair, side }));
        }
        connection.flush_messages().await?;
        Ok(connection)
    }
}

pub struct RelayConnection {
    socket: BatchedWebSocket,
    side: ChatSide,
    message_bytes: usize,
}

impl RelayConnection {
    fn queue_frame(&mut self, frame: &RelayFrame<'_>) {
        self.socket.queue_message(Message::binary(frame.encode_frame()));
    }
}

impl SystemConnection for RelayConnection {
    fn queue_message(&mut self, pair: u32, message_number: u32, text: String) {
        let sender = PairSideId { pair, side: self.side };
        self.queue_frame(&RelayFrame::Message { sender, message_number, text: text.as_bytes() });
    }

    async fn flush_messages(&mut self) -> Result<(), SystemConnectionError> {
        self.socket.flush_messages().await
    }

    async fn receive_events(
        &mut self,
        events: &mut Vec<AdapterEvent>,
    ) -> Result<(), SystemConnectionError> {
        for message in self.socket.receive_messages().await? {
            let frame = RelayFrame::parse_frame(message.as_payload());
            events.push(match frame {
                Some(RelayFrame::Join(side)) => AdapterEvent::PairReady { pair: side.pair },
                Some(RelayFrame::Acknowledged { pair, message_number: number }) => {
                    AdapterEvent::MessageAcknowledged { pair, number }
                }
                Some(RelayFrame::Message { sender, text, .. }) => {
                    let label = MessageLabel::parse_message_bytes(text, self.message_bytes);
                    AdapterEvent::MessageReceived { pair: sender.pair, label }
                }
                None => return Err(SystemConnectionError::Protocol("unknown frame".into())),
            });
        }
        Ok(())
    }
}
