//! Centrifugo with Protobuf over WebSocket. Clients publish directly, into one channel for each
//! direction of a conversation.

mod framing;
mod pair_turns;

use self::framing::{CentrifugoCommand, CentrifugoReply, ChannelPush};
use self::pair_turns::PairTurns;
use super::batched_websocket::BatchedWebSocket;
use super::recipient_name::{parse_recipient_name, recipient_name};
use super::unanswered_messages::UnansweredMessages;
use super::{AdapterEvent, SystemAdapter, SystemConnection, SystemConnectionError, port_of_node};
use crate::message_label::MessageLabel;
use clap::ValueEnum;
use frontdesk_loadtest::message_payload::ChatSide;
use serde::Serialize;
use tokio_websockets::Message;

const WEBSOCKET_PATH: &str = "/connection/websocket?format=protobuf";
/// Id 0 is reserved for pings and pushes. A reply names the kind of its command, so commands of
/// different kinds may share an id.
const FIRST_COMMAND_ID: u32 = 1;

/// How Centrifugo runs the commands of one connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum CentrifugoCommandMode {
    /// One after the other, which keeps their order.
    Sequential,
    /// At the same time. To keep the order, the client sends one message of a conversation at a
    /// time.
    Concurrent,
}

#[derive(Debug, Clone)]
pub struct CentrifugoAdapter {
    pub ports: Vec<u16>,
    /// Must agree with the settings of the servers.
    pub command_mode: CentrifugoCommandMode,
    /// Length of each text.
    pub message_bytes: usize,
}

impl SystemAdapter for CentrifugoAdapter {
    type Connection = CentrifugoConnection;

    async fn connect(
        &self,
        side: ChatSide,
        agent: usize,
        pairs: &[u32],
    ) -> Result<CentrifugoConnection, SystemConnectionError> {
        let port = port_of_node(&self.ports, side, agent);
        let mut next_frame = Vec::new();
        CentrifugoCommand::connect_command(FIRST_COMMAND_ID).append_to_frame(&mut next_frame);
        for &pair in pairs {
            let channel = recipient_name(side, pair);
            CentrifugoCommand::subscribe_command(FIRST_COMMAND_ID + pair, channel)
                .append_to_frame(&mut next_frame);
        }
        let is_concurrent = self.command_mode == CentrifugoCommandMode::Concurrent;
        let mut connection = CentrifugoConnection {
            socket: BatchedWebSocket::connect_websocket(port, WEBSOCKET_PATH).await?,
            side,
            next_frame,
            pair_turns: is_concurrent.then(PairTurns::new),
            unanswered: UnansweredMessages::default(),
            message_bytes: self.message_bytes,
        };
        connection.flush_messages().await?;
        Ok(connection)
    }
}

pub struct CentrifugoConnection {
    socket: BatchedWebSocket,
    side: ChatSide,
    /// All commands since the last flush. They travel in one frame.
    next_frame: Vec<u8>,
    /// `None` when the server keeps the order of commands.
    pair_turns: Option<PairTurns<CentrifugoCommand>>,
    unanswered: UnansweredMessages,
    message_bytes: usize,
}

impl CentrifugoConnection {
    fn handle_reply(
        &mut self,
        reply: CentrifugoReply,
    ) -> Result<Option<AdapterEvent>, SystemConnectionError> {
        match reply {
            CentrifugoReply { error: Some(refusal), .. } => {
                Err(SystemConnectionError::Refused(refusal.message))
            }
            CentrifugoReply { push: Some(push), .. } => self.handle_push(&push).map(Some),
            CentrifugoReply { id: 0, .. } => {
                CentrifugoCommand::pong_command().append_to_frame(&mut self.next_frame);
                Ok(None)
            }
            CentrifugoReply { publish: Some(_), id, .. } => {
                self.handle_acknowledgement(id).map(Some)
            }
            CentrifugoReply { subscribe: Some(_), id, .. } => {
                Ok(Some(AdapterEvent::PairReady { pair: id - FIRST_COMMAND_ID }))
            }
            CentrifugoReply { connect: Some(_), .. } => Ok(None),
            other => Err(SystemConnectionError::Protocol(format!("unexpected reply: {other:?}"))),
        }
    }

    fn handle_push(&self, push: &ChannelPush) -> Result<AdapterEvent, SystemConnectionError> {
        let pair = parse_recipient_name(&push.channel, self.side);
        let Some((pair, publication)) = pair.zip(push.publication.as_ref()) else {
            return Err(SystemConnectionError::Protocol(format!("unexpected push: {push:?}")));
        };
        let label = MessageLabel::parse_message_bytes(&publication.data, self.message_bytes);
        Ok(AdapterEvent::MessageReceived { pair, label })
    }

    fn handle_acknowledgement(&mut self, id: u32) -> Result<AdapterEvent, SystemConnectionError> {
        let (pair, number) = self.unanswered.take_answered_message(id)?;
        if let Some(next) = self.pair_turns.as_mut().and_then(|t| t.finish_and_start_next(pair)) {
            next.append_to_frame(&mut self.next_frame);
        }
        Ok(AdapterEvent::MessageAcknowledged { pair, number })
    }
}

impl SystemConnection for CentrifugoConnection {
    fn queue_message(&mut self, pair: u32, number: u32, text: String) {
        let id = self.unanswered.assign_request_id(pair, number);
        let channel = recipient_name(self.side.opposite_side(), pair);
        let command = CentrifugoCommand::publish_command(id, channel, text);
        let command_to_send = match &mut self.pair_turns {
            Some(turns) => turns.start_or_defer(pair, command),
            None => Some(command),
        };
        if let Some(command) = command_to_send {
            command.append_to_frame(&mut self.next_frame);
        }
    }

    async fn flush_messages(&mut self) -> Result<(), SystemConnectionError> {
        if !self.next_frame.is_empty() {
            self.socket.queue_message(Message::binary(std::mem::take(&mut self.next_frame)));
        }
        self.socket.flush_messages().await
    }

    async fn receive_events(
        &mut self,
        events: &mut Vec<AdapterEvent>,
    ) -> Result<(), SystemConnectionError> {
        for message in self.socket.receive_messages().await? {
            let replies = framing::decode_replies(message.into_payload().into())
                .map_err(|error| SystemConnectionError::Protocol(error.to_string()))?;
            for reply in replies {
                events.extend(self.handle_reply(reply)?);
            }
        }
        Ok(())
    }
}
