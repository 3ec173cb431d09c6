//! Starts Socket.IO as one node, or as two nodes with their own Redis.

use super::redis::start_redis;
use super::{
    ComparedSystemError, ProgramLocations, RedisAdapter, SystemMeasurement, create_data_folder,
    measure_and_stop_servers, start_listening_server,
};
use crate::adapters::SocketIoAdapter;
use crate::load_driver::ComparisonLoad;
use tokio::process::Command;

fn node_server_command(locations: &ProgramLocations) -> Command {
    let mut command = Command::new("node");
    command.arg(locations.node_server_folder.join("server.mjs")).env("NODE_ENV", "production");
    command
}

pub(super) async fn measure_one_node(
    locations: &ProgramLocations,
    load: &ComparisonLoad,
) -> Result<SystemMeasurement, ComparedSystemError> {
    let (process, port) = start_listening_server("node", node_server_command(locations)).await?;
    let adapter = SocketIoAdapter { ports: vec![port], message_bytes: load.message_bytes };
    measure_and_stop_servers(&adapter, load, vec![process]).await
}

pub(super) async fn measure_two_nodes(
    locations: &ProgramLocations,
    load: &ComparisonLoad,
) -> Result<SystemMeasurement, ComparedSystemError> {
    let folder = create_data_folder(locations)?;
    let (redis, redis_port) = start_redis(folder.path()).await?;
    let adapter_name = match locations.redis_adapter {
        RedisAdapter::Classic => "classic",
        RedisAdapter::Sharded => "sharded",
    };
    let mut processes = Vec::new();
    let mut ports = Vec::new();
    for name in ["node 1", "node 2"] {
        let mut command = node_server_command(locations);
        command.args(["--redis", &redis_port.to_string(), adapter_name]);
        let (process, port) = start_listening_server(name, command).await?;
        processes.push(process);
        ports.push(port);
    }
    // Redis stops last, because the nodes fail without it.
    processes.push(redis);
    let adapter = SocketIoAdapter { ports, message_bytes: load.message_bytes };
    measure_and_stop_servers(&adapter, load, processes).await
}
