//! NATS JetStream over WebSocket. A stream stores each message and then republishes it to a plain
//! subscription of the recipient. A consumer would cost more, because it reads the message again
//! and keeps a position.

mod framing;

use self::framing::{NatsMessage, NatsOperation};
use super::batched_websocket::BatchedWebSocket;
use super::recipient_name::{parse_recipient_name, recipient_name};
use super::unanswered_messages::UnansweredMessages;
use super::{AdapterEvent, SystemAdapter, SystemConnection, SystemConnectionError};
use crate::message_label::MessageLabel;
use bytes::BytesMut;
use frontdesk_loadtest::message_payload::ChatSide;
use serde::Deserialize;
use serde_json::json;
use std::time::Duration;
use tokio_websockets::Message;

/// A stream syncs one message at a time. Several streams sync in parallel, which costs less.
pub(crate) const NATS_STREAM_COUNT: u32 = 32;
/// Prefix of the subjects to which the streams republish. The recipient's name follows.
const DELIVERED_PREFIX: &str = "out.";
const CREATE_STREAM_TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Debug, Clone, Copy)]
pub struct NatsAdapter {
    /// The server's WebSocket port.
    pub port: u16,
    /// Length of each text.
    pub message_bytes: usize,
}

impl SystemAdapter for NatsAdapter {
    type Connection = NatsConnection;

    async fn connect(
        &self,
        side: ChatSide,
        agent: usize,
        pairs: &[u32],
    ) -> Result<NatsConnection, SystemConnectionError> {
        let client_name = match side {
            ChatSide::Agent => format!("agent{agent}"),
            ChatSide::Visitor => format!("visitor{}", pairs[0]),
        };
        self.open_connection(&client_name, side, pairs).await
    }
}

impl NatsAdapter {
    /// Must be called once, before the first message.
    pub async fn create_streams(&self) -> Result<(), SystemConnectionError> {
        let mut connection = self.open_connection("setup", ChatSide::Agent, &[]).await?;
        for name in (0..NATS_STREAM_COUNT).map(stream_of_pair) {
            let stored = format!("{name}.>");
            let settings = json!({
                "name": name,
                "storage": "file",
                "subjects": [stored],
                "republish": { "src": stored, "dest": format!("{DELIVERED_PREFIX}>") },
            });
            let subject = format!("$JS.API.STREAM.CREATE.{name}");
            let answered = connection.request_and_check_answer(&subject, settings.to_string());
            let timeout_error =
                |_| SystemConnectionError::Protocol(format!("no answer to the request {subject}"));
            tokio::time::timeout(CREATE_STREAM_TIMEOUT, answered)
                .await
                .map_err(timeout_error)??;
        }
        Ok(())
    }

    async fn open_connection(
        &self,
        client_name: &str,
        side: ChatSide,
        pairs: &[u32],
    ) -> Result<NatsConnection, SystemConnectionError> {
        let answer_prefix = format!("{client_name}.");
        let delivered = |pair: &u32| format!("{DELIVERED_PREFIX}{}", recipient_name(side, *pair));
        let subjects = pairs.iter().map(delivered).chain([format!("{answer_prefix}*")]);
        let mut next_frame = framing::CONNECT.to_owned();
        next_frame.extend(subjects.enumerate().map(|(id, s)| framing::encode_subscription(&s, id)));
        // NATS does not confirm subscriptions, but it answers a ping after handling them.
        next_frame.push_str(framing::PING);
        let mut connection = NatsConnection {
            socket: BatchedWebSocket::connect_websocket(self.port, "/").await?,
            side,
            answer_prefix,
            unconfirmed_pairs: pairs.to_vec(),
            next_frame,
            unparsed_bytes: BytesMut::new(),
            unanswered: UnansweredMessages::default(),
            message_bytes: self.message_bytes,
        };
        connection.flush_messages().await?;
        Ok(connection)
    }
}

/// The name of the stream, which is also the first part of its subjects.
fn stream_of_pair(pair: u32) -> String {
    format!("chat{}", pair % NATS_STREAM_COUNT)
}

pub struct NatsConnection {
    socket: BatchedWebSocket,
    side: ChatSide,
    /// Prefix of the subjects on which answers arrive. The request id follows.
    answer_prefix: String,
    /// Pairs whose subscriptions have been requested but not confirmed yet.
    unconfirmed_pairs: Vec<u32>,
    /// All operations since the last flush. They travel in one frame.
    next_frame: String,
    unparsed_bytes: BytesMut,
    unanswered: UnansweredMessages,
    message_bytes: usize,
}

impl NatsConnection {
    async fn request_and_check_answer(
        &mut self,
        subject: &str,
        payload: String,
    ) -> Result<(), SystemConnectionError> {
        let reply_subject = format!("{}0", self.answer_prefix);
        self.next_frame.push_str(&framing::encode_request(subject, &reply_subject, &payload));
        self.flush_messages().await?;
        loop {
            for operation in self.receive_operations().await? {
                if let NatsOperation::Message(answer) = operation {
                    return check_jetstream_answer(&answer.payload);
                }
            }
        }
    }

    async fn receive_operations(&mut self) -> Result<Vec<NatsOperation>, SystemConnectionError> {
        for message in self.socket.receive_messages().await? {
            self.unparsed_bytes.extend_from_slice(message.as_payload());
        }
        std::iter::from_fn(|| framing::take_operation(&mut self.unparsed_bytes).transpose())
            .collect::<Result<_, _>>()
            .map_err(|error| SystemConnectionError::Protocol(error.to_string()))
    }

    fn handle_message(
        &mut self,
        NatsMessage { subject, payload }: NatsMessage,
    ) -> Result<AdapterEvent, SystemConnectionError> {
        let unexpected = || SystemConnectionError::Protocol(format!("unknown subject {subject}"));
        if let Some(recipient) = subject.strip_prefix(DELIVERED_PREFIX) {
            let pair = parse_recipient_name(recipient, self.side).ok_or_else(unexpected)?;
            let label = MessageLabel::parse_message_bytes(&payload, self.message_bytes);
            return Ok(AdapterEvent::MessageReceived { pair, label });
        }
        check_jetstream_answer(&payload)?;
        let id = subject.strip_prefix(&self.answer_prefix).and_then(|id| id.parse().ok());
        let (pair, number) = self.unanswered.take_answered_message(id.ok_or_else(unexpected)?)?;
        Ok(AdapterEvent::MessageAcknowledged { pair, number })
    }
}

/// The fields with which JetStream reports that it did not store a message or create a stream.
#[derive(Deserialize)]
struct JetStreamAnswer {
    error: Option<serde::de::IgnoredAny>,
    #[serde(default)]
    duplicate: bool,
}

fn check_jetstream_answer(payload: &[u8]) -> Result<(), SystemConnectionError> {
    match serde_json::from_slice(payload) {
        Ok(JetStreamAnswer { error: None, duplicate: false }) => Ok(()),
        _ if payload.is_empty() => Err(SystemConnectionError::Refused("no responders".into())),
        _ => Err(SystemConnectionError::Refused(String::from_utf8_lossy(payload).into())),
    }
}

impl SystemConnection for NatsConnection {
    fn queue_message(&mut self, pair: u32, number: u32, text: String) {
        let id = self.unanswered.assign_request_id(pair, number);
        let recipient = recipient_name(self.side.opposite_side(), pair);
        self.next_frame.push_str(&framing::encode_request_with_message_id(
            &format!("{}.{recipient}", stream_of_pair(pair)),
            &format!("{}{id}", self.answer_prefix),
            &format!("{recipient}.{number}"),
            &text,
        ));
    }

    async fn flush_messages(&mut self) -> Result<(), SystemConnectionError> {
        if !self.next_frame.is_empty() {
            let frame = std::mem::take(&mut self.next_frame).into_bytes();
            self.socket.queue_message(Message::binary(frame));
        }
        self.socket.flush_messages().await
    }

    async fn receive_events(
        &mut self,
        events: &mut Vec<AdapterEvent>,
    ) -> Result<(), SystemConnectionError> {
        for operation in self.receive_operations().await? {
            match operation {
                NatsOperation::Info => {}
                NatsOperation::Ping => self.next_frame.push_str(framing::PONG),
                NatsOperation::Pong => events.extend(
                    self.unconfirmed_pairs.drain(..).map(|pair| AdapterEvent::PairReady { pair }),
                ),
                NatsOperation::Message(message) => events.push(self.handle_message(message)?),
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_stored_message_is_acknowledged() {
        assert!(check_jetstream_answer(br#"{"stream":"chat","seq":7}"#).is_ok());
        for refusal in [
            r#"{"error":{"code":503},"stream":"chat","seq":0}"#,
            r#"{"stream":"chat","seq":7,"duplicate":true}"#,
            "",
        ] {
            assert!(check_jetstream_answer(refusal.as_bytes()).is_err(), "{refusal}");
        }
    }
}
