//! Centrifugo with Protobuf over WebSocket. Clients publish directly, into one channel for each
//! direction of a conversation.

mod framing;

use self::framing::{CentrifugoCommand, CentrifugoReply, ChannelPush};
use crate::ComparisonResult;
use crate::arguments::{CentrifugoCommandMode, ComparisonArgs};
use crate::client_protocol::{ClientEvent, ClientProtocol, PlannedClient};
use crate::compared_systems::ComparedSystem;
use crate::load_driver::{DriverResult, drive_load};
use crate::message_label::MessageLabel;
use crate::server_group::ServerGroup;
use bytes::Bytes;
use serde_json::{Value, json};

const WEBSOCKET_PATH: &str = "/connection/websocket?format=protobuf";
/// Id 0 is reserved for pings and pushes. A reply names the kind of its command, so commands of
/// different kinds may share an id.
const FIRST_COMMAND_ID: u32 = 1;
/// More than the conversations of an agent, so that no command waits for another.
const CONCURRENT_COMMANDS: u32 = 64;
/// Large enough that a batch of an agent needs few reads and writes.
const SOCKET_BUFFER_BYTES: u32 = 32 << 10;
/// Lifts the limits for a frame and for a client's queue above anything that the driver sends.
const LIFTED_LIMIT_BYTES: u32 = 64 << 20;

pub(crate) async fn measure_centrifugo(
    system: ComparedSystem,
    arguments: &ComparisonArgs,
    servers: &mut ServerGroup,
) -> ComparisonResult<DriverResult> {
    let broker = start_broker(system, servers).await?;
    let (names, mode): (&[&str], _) = match system {
        // A command never waits for the memory broker, so concurrency would only add work.
        ComparedSystem::Centrifugo => (&["centrifugo"], CentrifugoCommandMode::Sequential),
        _ => (&["centrifugo 1", "centrifugo 2"], arguments.centrifugo_commands),
    };
    let mut urls = Vec::new();
    for name in names {
        let settings = |port| node_settings(system, port, mode, &broker);
        let address = servers.start_go_server(name, &arguments.centrifugo, settings).await?;
        urls.push(format!("ws://{address}{WEBSOCKET_PATH}"));
    }

    let new_client = async |client: PlannedClient| {
        Ok((client.choose_node(&urls).clone(), CentrifugoClient { client, mode }))
    };
    drive_load(&arguments.build_comparison_load(), &servers.process_ids(), new_client).await
}

/// Returns the settings with which a node uses the broker.
async fn start_broker(
    system: ComparedSystem,
    servers: &mut ServerGroup,
) -> ComparisonResult<Value> {
    Ok(match system {
        ComparedSystem::Centrifugo => json!({ "enabled": true, "type": "memory" }),
        ComparedSystem::CentrifugoPostgresHistory => {
            let url = servers.start_postgres().await?;
            // Without `use_notify`, nodes poll for new messages and read many with one query.
            let database = json!({ "dsn": url, "binary_data": true, "use_notify": false });
            json!({ "enabled": true, "type": "postgres", "postgres": database })
        }
        _ => {
            let address = servers.start_redis().await?;
            json!({ "enabled": true, "type": "redis", "redis": { "address": [address] } })
        }
    })
}

/// Compression, presence, and join and leave messages are off by default.
fn node_settings(
    system: ComparedSystem,
    port: u16,
    command_mode: CentrifugoCommandMode,
    broker: &Value,
) -> Value {
    let concurrency = match command_mode {
        CentrifugoCommandMode::Sequential => 1,
        CentrifugoCommandMode::Concurrent => CONCURRENT_COMMANDS,
    };
    let channel = match system {
        ComparedSystem::Centrifugo | ComparedSystem::CentrifugoRedis => json!({}),
        _ => json!({ "history_size": 100, "history_ttl": "1h", "force_recovery": true }),
    };
    json!({
        "broker": broker,
        "channel": { "without_namespace": channel },
        "http_server": { "address": "127.0.0.1", "port": port },
        "log": { "level": "error" },
        "usage_stats": { "disabled": true },
        "client": {
            // Every client may connect, subscribe and publish without a token.
            "insecure": true,
            "concurrency": concurrency,
            "queue_max_size": LIFTED_LIMIT_BYTES,
            // At full load, a pong waits behind many messages.
            "pong_timeout": "20s",
        },
        "websocket": {
            "read_buffer_size": SOCKET_BUFFER_BYTES,
            "write_buffer_size": SOCKET_BUFFER_BYTES,
            "message_size_limit": LIFTED_LIMIT_BYTES,
            "write_timeout": "20s",
        },
    })
}

struct CentrifugoClient {
    client: PlannedClient,
    mode: CentrifugoCommandMode,
}

impl ClientProtocol for CentrifugoClient {
    const PACKETS_PER_FRAME: usize = usize::MAX;

    fn first_packets(&self) -> Vec<Vec<u8>> {
        let mut packets = vec![CentrifugoCommand::encode_connect(FIRST_COMMAND_ID)];
        for &pair in &self.client.pairs {
            let channel = self.client.incoming_channel(pair);
            packets.push(CentrifugoCommand::encode_subscribe(FIRST_COMMAND_ID + pair, channel));
        }
        packets
    }

    fn encode_message(&self, id: u32, label: MessageLabel, text: String) -> Vec<u8> {
        CentrifugoCommand::encode_publish(id, self.client.outgoing_channel(label.pair), text)
    }

    fn decode_frame(&mut self, frame: Bytes, events: &mut Vec<ClientEvent>) -> ComparisonResult {
        for reply in framing::decode_replies(frame)? {
            events.push(match reply {
                CentrifugoReply { error: Some(rejection), .. } => {
                    return Err(format!("Centrifugo refused: {}", rejection.message).into());
                }
                CentrifugoReply { push: Some(ChannelPush { channel, publication }), .. } => {
                    let text = publication.ok_or("a push is not a publication")?.data;
                    let pair = self.client.pair_of_incoming_channel(&channel)?;
                    ClientEvent::Received { pair, text }
                }
                CentrifugoReply { id: 0, .. } => {
                    ClientEvent::Reply(CentrifugoCommand::encode_pong())
                }
                CentrifugoReply { publish: Some(_), id, .. } => ClientEvent::Acknowledged(id),
                CentrifugoReply { subscribe: Some(_), id, .. } => {
                    ClientEvent::PairReady(id - FIRST_COMMAND_ID)
                }
                CentrifugoReply { connect: Some(_), .. } => continue,
                other => return Err(format!("unexpected reply: {other:?}").into()),
            });
        }
        Ok(())
    }

    fn server_keeps_order(&self) -> bool {
        self.mode == CentrifugoCommandMode::Sequential
    }
}
