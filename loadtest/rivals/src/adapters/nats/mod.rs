//! NATS JetStream over WebSocket. A stream stores each message and then republishes it to a plain
//! subscription of the recipient. A consumer would cost more, because it reads the message again
//! and keeps a position.

mod framing;

use self::framing::{NatsMessage, NatsOperation};
use crate::ComparisonResult;
use crate::arguments::ComparisonArgs;
use crate::client_protocol::{ClientEvent, ClientProtocol, PlannedClient};
use crate::load_driver::{DriverResult, drive_load};
use crate::message_label::MessageLabel;
use crate::server_group::ServerGroup;
use bytes::{Bytes, BytesMut};
use frontdesk_loadtest::message_payload::ChatSide;
use serde::Deserialize;
use serde_json::json;

/// A stream syncs one message at a time. Several streams sync in parallel, which costs less.
const NATS_STREAM_COUNT: u32 = 32;
/// Prefix of the subjects to which the streams republish. The recipient's name follows.
const DELIVERED_PREFIX: &str = "out.";
const CREATE_STREAM_REQUEST_ID: u32 = 0;

pub(crate) async fn measure_jetstream(
    arguments: &ComparisonArgs,
    servers: &mut ServerGroup,
) -> ComparisonResult<DriverResult> {
    let folder = servers.folder.path().to_owned();
    let settings = |port: u16| {
        json!({
            // The plain TCP port is not used. With -1, NATS chooses a free one.
            "host": "127.0.0.1",
            "port": -1,
            "log_file": folder.join("nats.log"),
            "websocket": { "host": "127.0.0.1", "port": port, "no_tls": true, "compression": false },
            "jetstream": { "store_dir": folder, "sync_interval": "always" },
        })
    };
    let address = servers.start_go_server("nats", &arguments.nats_server, settings).await?;
    let new_client = async |client| Ok((format!("ws://{address}/"), NatsClient::new(client)));
    drive_load(&arguments.build_comparison_load(), &servers.process_ids(), new_client).await
}

/// The name of the stream, which is also the first part of its subjects.
fn stream_of_pair(pair: u32) -> String {
    format!("chat{}", pair % NATS_STREAM_COUNT)
}

struct NatsClient {
    client: PlannedClient,
    /// Prefix of the subjects on which answers arrive. The request id follows.
    answer_prefix: String,
    /// The first agent creates the streams before its pairs are ready.
    streams_to_create: u32,
    unparsed_bytes: BytesMut,
}

impl NatsClient {
    fn new(client: PlannedClient) -> Self {
        let is_first_agent = (client.side, client.agent) == (ChatSide::Agent, 0);
        Self {
            answer_prefix: format!("{}{}.", client.side, client.pairs[0]),
            streams_to_create: if is_first_agent { NATS_STREAM_COUNT } else { 0 },
            unparsed_bytes: BytesMut::new(),
            client,
        }
    }

    /// Creates the next stream, or reports that the pairs are ready.
    fn continue_setup(&mut self, events: &mut Vec<ClientEvent>) {
        if self.streams_to_create == 0 {
            return events.extend(self.client.pairs.drain(..).map(ClientEvent::PairReady));
        }

        self.streams_to_create -= 1;
        let name = stream_of_pair(self.streams_to_create);
        let stored = format!("{name}.>");
        let settings = json!({
            "name": name,
            "storage": "file",
            "subjects": [stored],
            "republish": { "src": stored, "dest": format!("{DELIVERED_PREFIX}>") },
        });
        let subject = format!("$JS.API.STREAM.CREATE.{name}");
        let reply_subject = format!("{}{CREATE_STREAM_REQUEST_ID}", self.answer_prefix);
        let request = framing::encode_request(&subject, &reply_subject, &settings.to_string());
        events.push(ClientEvent::Reply(request.into()));
    }

    fn handle_message(
        &mut self,
        NatsMessage { subject, payload }: NatsMessage,
        events: &mut Vec<ClientEvent>,
    ) -> ComparisonResult {
        if let Some(channel) = subject.strip_prefix(DELIVERED_PREFIX) {
            let pair = self.client.pair_of_incoming_channel(channel)?;
            events.push(ClientEvent::Received { pair, text: payload });
            return Ok(());
        }
        check_jetstream_answer(&payload)?;
        match subject.strip_prefix(&self.answer_prefix).and_then(|id| id.parse().ok()) {
            Some(CREATE_STREAM_REQUEST_ID) => self.continue_setup(events),
            Some(id) => events.push(ClientEvent::Acknowledged(id)),
            None => return Err(format!("unknown subject {subject}").into()),
        }
        Ok(())
    }
}

impl ClientProtocol for NatsClient {
    const PACKETS_PER_FRAME: usize = usize::MAX;

    fn first_packets(&self) -> Vec<Vec<u8>> {
        let channels = self.client.pairs.iter().map(|&pair| self.client.incoming_channel(pair));
        let subjects = channels.map(|channel| format!("{DELIVERED_PREFIX}{channel}"));
        let subjects = subjects.chain([format!("{}*", self.answer_prefix)]).enumerate();
        let subscribe: String =
            subjects.map(|(id, s)| framing::encode_subscription(&s, id)).collect();
        // NATS does not confirm subscriptions, but it answers a ping after handling them.
        vec![framing::CONNECT.into(), subscribe.into(), framing::PING.into()]
    }

    fn encode_message(&self, id: u32, label: MessageLabel, text: String) -> Vec<u8> {
        let channel = self.client.outgoing_channel(label.pair);
        let subject = format!("{}.{channel}", stream_of_pair(label.pair));
        let reply_subject = format!("{}{id}", self.answer_prefix);
        let message_id = format!("{channel}.{}", label.message_number);
        framing::encode_request_with_message_id(&subject, &reply_subject, &message_id, &text).into()
    }

    fn decode_frame(&mut self, frame: Bytes, events: &mut Vec<ClientEvent>) -> ComparisonResult {
        self.unparsed_bytes.extend_from_slice(&frame);
        while let Some(operation) = framing::take_operation(&mut self.unparsed_bytes)? {
            match operation {
                NatsOperation::Info => {}
                NatsOperation::Ping => events.push(ClientEvent::Reply(framing::PONG.into())),
                NatsOperation::Pong => self.continue_setup(events),
                NatsOperation::Message(message) => self.handle_message(message, events)?,
            }
        }
        Ok(())
    }
}

/// The fields with which JetStream reports that it did not store a message or create a stream.
#[derive(Deserialize)]
struct JetStreamAnswer {
    error: Option<serde::de::IgnoredAny>,
    #[serde(default)]
    duplicate: bool,
}

fn check_jetstream_answer(payload: &[u8]) -> ComparisonResult {
    match serde_json::from_slice(payload) {
        Ok(JetStreamAnswer { error: None, duplicate: false }) => Ok(()),
        _ if payload.is_empty() => Err("NATS has no stream for a message".into()),
        _ => Err(format!("NATS refused: {}", String::from_utf8_lossy(payload)).into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_stored_message_is_acknowledged() {
        assert!(check_jetstream_answer(br#"{"stream":"chat","seq":7}"#).is_ok());
        for rejection in [
            r#"{"error":{"code":503},"stream":"chat","seq":0}"#,
            r#"{"stream":"chat","seq":7,"duplicate":true}"#,
            "",
        ] {
            assert!(check_jetstream_answer(rejection.as_bytes()).is_err(), "{rejection}");
        }
    }
}
