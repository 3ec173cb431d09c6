//! Starts Centrifugo as one node, or as two nodes with their own Redis or PostgreSQL.

use super::go_server::start_go_server;
use super::postgres::start_postgres;
use super::redis::start_redis;
use super::{
    ComparedSystemError, ProgramLocations, SystemMeasurement, create_data_folder, find_free_port,
    measure_and_stop_servers,
};
use crate::adapters::{CentrifugoAdapter, CentrifugoCommandMode};
use crate::load_driver::ComparisonLoad;
use crate::server_process::ServerProcess;
use serde_json::{Value, json};
use std::path::Path;

/// Messages that the history of a channel keeps.
pub(crate) const CENTRIFUGO_HISTORY_SIZE: u32 = 100;
/// More than the conversations of an agent, so that no command waits for another.
const CONCURRENT_COMMANDS: u32 = 64;
/// Large enough that a batch of an agent needs few reads and writes.
const SOCKET_BUFFER_BYTES: u32 = 32 << 10;
/// Lifts the limits for a frame and for a client's queue above anything that the driver sends.
const LIFTED_LIMIT_BYTES: u32 = 64 << 20;

/// The way of a message between two clients.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum CentrifugoBroker {
    Memory,
    Redis,
    RedisWithHistory,
    PostgresWithHistory,
}

pub(super) async fn measure_centrifugo(
    broker: CentrifugoBroker,
    locations: &ProgramLocations,
    load: &ComparisonLoad,
) -> Result<SystemMeasurement, ComparedSystemError> {
    let folder = create_data_folder(locations)?;
    let (broker_process, broker_settings) = start_broker(broker, folder.path()).await?;
    let (node_names, command_mode): (&[&'static str], _) = match broker {
        // A command never waits for the memory broker, so concurrency would only add work.
        CentrifugoBroker::Memory => (&["centrifugo"], CentrifugoCommandMode::Sequential),
        _ => (&["centrifugo 1", "centrifugo 2"], locations.centrifugo_commands),
    };
    let (mut processes, mut ports) = (Vec::new(), Vec::new());
    for name in node_names {
        let port = find_free_port()?;
        let mut settings = node_settings(port, command_mode);
        settings["broker"] = broker_settings.clone();
        settings["channel"] = json!({ "without_namespace": channel_settings(broker) });
        let program = &locations.centrifugo;
        processes.push(start_go_server(name, program, folder.path(), &settings, port).await?);
        ports.push(port);
    }
    // The broker stops last, because the nodes fail without it.
    processes.extend(broker_process);
    let adapter = CentrifugoAdapter { ports, command_mode, message_bytes: load.message_bytes };
    measure_and_stop_servers(&adapter, load, processes).await
}

/// Returns the broker's process, if it has one, and the settings with which a node uses it.
async fn start_broker(
    broker: CentrifugoBroker,
    folder: &Path,
) -> Result<(Option<ServerProcess>, Value), ComparedSystemError> {
    match broker {
        CentrifugoBroker::Memory => Ok((None, json!({ "enabled": true, "type": "memory" }))),
        CentrifugoBroker::Redis | CentrifugoBroker::RedisWithHistory => {
            let (process, port) = start_redis(folder).await?;
            let redis = json!({ "address": [format!("127.0.0.1:{port}")] });
            Ok((Some(process), json!({ "enabled": true, "type": "redis", "redis": redis })))
        }
        CentrifugoBroker::PostgresWithHistory => {
            let (process, url) = start_postgres(folder).await?;
            // Without `use_notify`, nodes poll for new messages and read many with one query.
            let database = json!({ "dsn": url, "binary_data": true, "use_notify": false });
            Ok((
                Some(process),
                json!({ "enabled": true, "type": "postgres", "postgres": database }),
            ))
        }
    }
}

/// Compression, presence, and join and leave messages are off by default.
fn node_settings(port: u16, command_mode: CentrifugoCommandMode) -> Value {
    let concurrency = match command_mode {
        CentrifugoCommandMode::Sequential => 1,
        CentrifugoCommandMode::Concurrent => CONCURRENT_COMMANDS,
    };
    json!({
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

fn channel_settings(broker: CentrifugoBroker) -> Value {
    match broker {
        CentrifugoBroker::Memory | CentrifugoBroker::Redis => json!({}),
        CentrifugoBroker::RedisWithHistory | CentrifugoBroker::PostgresWithHistory => json!({
            "history_size": CENTRIFUGO_HISTORY_SIZE,
            "history_ttl": "1h",
            "force_recovery": true,
        }),
    }
}
