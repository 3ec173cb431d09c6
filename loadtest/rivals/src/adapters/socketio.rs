//! Socket.IO 5 inside Engine.IO 4, with one room for each conversation. A packet is text: one digit
//! for the type in each layer, an id where an answer is expected, and JSON.

use crate::ComparisonResult;
use crate::arguments::{ComparisonArgs, RedisAdapter};
use crate::client_protocol::{ClientEvent, ClientProtocol, PlannedClient};
use crate::compared_systems::ComparedSystem;
use crate::load_driver::{DriverResult, drive_load};
use crate::message_label::MessageLabel;
use crate::server_group::ServerGroup;
use bytes::Bytes;
use serde_json::json;
use tokio::process::Command;

/// Connects by WebSocket at once instead of upgrading from long polling.
const WEBSOCKET_PATH: &str = "/socket.io/?EIO=4&transport=websocket";
const OPEN: &str = "0";
const PING: &str = "2";
const PONG: &str = "3";
const CONNECT: &str = "40";
const EVENT: &str = "42";
const ACKNOWLEDGEMENT: &str = "43";
const JOIN_REQUEST_ID: u32 = 0;

pub(crate) async fn measure_socketio(
    system: ComparedSystem,
    arguments: &ComparisonArgs,
    servers: &mut ServerGroup,
) -> ComparisonResult<DriverResult> {
    let (names, redis): (&[&str], _) = match system {
        ComparedSystem::SocketIo => (&["node"], None),
        _ => (&["node 1", "node 2"], Some(servers.start_redis().await?)),
    };
    let adapter = match arguments.redis_adapter {
        RedisAdapter::Classic => "classic",
        RedisAdapter::Sharded => "sharded",
    };

    let mut urls = Vec::new();
    for name in names {
        let mut command = Command::new("node");
        command.arg(arguments.node.join("server.mjs")).env("NODE_ENV", "production");
        if let Some(redis) = redis {
            command.args(["--redis", &redis.port().to_string(), adapter]);
        }
        let port = &servers.start_announcing_server(name, command).await?["port"];
        urls.push(format!("ws://127.0.0.1:{port}{WEBSOCKET_PATH}"));
    }

    let new_client = async |client: PlannedClient| {
        Ok((client.choose_node(&urls).clone(), SocketIoClient { pairs: client.pairs }))
    };
    drive_load(&arguments.build_comparison_load(), &servers.process_ids(), new_client).await
}

struct SocketIoClient {
    pairs: Vec<u32>,
}

impl ClientProtocol for SocketIoClient {
    const SENDS_TEXT: bool = true;

    /// The server speaks first.
    fn first_packets(&self) -> Vec<Vec<u8>> {
        Vec::new()
    }

    /// The driver's texts contain nothing that JSON must escape.
    fn encode_message(&self, id: u32, label: MessageLabel, text: String) -> Vec<u8> {
        format!(r#"{EVENT}{id}["message","c{}","{text}"]"#, label.pair).into()
    }

    fn decode_frame(&mut self, frame: Bytes, events: &mut Vec<ClientEvent>) -> ComparisonResult {
        let packet = std::str::from_utf8(&frame)?;
        if let Some(event) = packet.strip_prefix(EVENT) {
            let [_name, room, text]: [&str; 3] = serde_json::from_str(event)?;
            let pair = room.trim_start_matches('c').parse()?;
            events.push(ClientEvent::Received { pair, text: frame.slice_ref(text.as_bytes()) });
        } else if let Some(answer) = packet.strip_prefix(ACKNOWLEDGEMENT) {
            match answer.trim_end_matches("[]").parse::<u32>()? {
                JOIN_REQUEST_ID => events.extend(self.pairs.drain(..).map(ClientEvent::PairReady)),
                id => events.push(ClientEvent::Acknowledged(id)),
            }
        } else if packet.starts_with(OPEN) {
            events.push(ClientEvent::Reply(CONNECT.into()));
        } else if packet.starts_with(CONNECT) {
            let rooms = Vec::from_iter(self.pairs.iter().map(|pair| format!("c{pair}")));
            let join = format!("{EVENT}{JOIN_REQUEST_ID}{}", json!(["join", rooms]));
            events.push(ClientEvent::Reply(join.into()));
        } else if packet == PING {
            events.push(ClientEvent::Reply(PONG.into()));
        } else {
            return Err(format!("unexpected packet: {packet}").into());
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packets_become_events_and_others_are_rejected() {
        let mut client = SocketIoClient { pairs: vec![7] };
        let mut events = Vec::new();
        for (packet, event) in [
            (r#"0{"sid":"a"}"#, ClientEvent::Reply("40".into())),
            (r#"40{"sid":"b"}"#, ClientEvent::Reply(r#"420["join",["c7"]]"#.into())),
            ("430[]", ClientEvent::PairReady(7)),
            ("4312[]", ClientEvent::Acknowledged(12)),
            ("2", ClientEvent::Reply("3".into())),
            (r#"42["message","c7","hi"]"#, ClientEvent::Received { pair: 7, text: "hi".into() }),
        ] {
            client.decode_frame(packet.into(), &mut events).unwrap();
            assert_eq!(events.pop(), Some(event));
        }
        for packet in ["", "4", "41", "44{}", "43[]", "43x[]", "42{}", "4é"] {
            assert!(client.decode_frame(packet.into(), &mut events).is_err(), "{packet}");
        }
    }
}
