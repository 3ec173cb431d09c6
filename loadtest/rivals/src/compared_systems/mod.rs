//! The systems that are compared. Each run starts new servers on this machine and creates the
//! adapter for them.

mod centrifugo;
mod frontdesk;
mod go_server;
mod nats;
mod postgres;
mod redis;
mod socketio;

pub(crate) use centrifugo::CENTRIFUGO_HISTORY_SIZE;
pub(crate) use go_server::GO_HEAP_GROWTH_PERCENT;

use self::centrifugo::{CentrifugoBroker, measure_centrifugo};
use crate::adapters::{CentrifugoCommandMode, RelayAdapter, SystemAdapter, SystemConnectionError};
use crate::load_driver::{self, ComparisonLoad, DriverError, DriverResult};
use crate::server_process::{ServerProcess, ServerProcessError};
use clap::ValueEnum;
use frontdesk_client::GatewayAddressError;
use frontdesk_loadtest::test_accounts::TestAccountsError;
use serde::{Deserialize, Serialize};
use std::io;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use tempfile::TempDir;
use tokio::process::Command;

/// A system of the comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum ComparedSystem {
    /// Bare relay, which only forwards messages.
    Relay,
    /// Socket.IO, one node.
    SocketIo,
    /// Socket.IO, two nodes connected by Redis.
    SocketIoRedis,
    /// Centrifugo, one node without history.
    Centrifugo,
    /// Centrifugo, two nodes connected by Redis, without history.
    CentrifugoRedis,
    /// Centrifugo, two nodes with their history in Redis.
    CentrifugoRedisHistory,
    /// Centrifugo, two nodes with their history in PostgreSQL.
    CentrifugoPostgresHistory,
    /// NATS JetStream, one server that syncs every write.
    NatsJetstream,
    /// Frontdesk, one process.
    Frontdesk,
    /// Frontdesk, a cluster with Redis and PostgreSQL.
    FrontdeskCluster,
    /// Added by [`with_baselines`], like the next one.
    #[value(skip)]
    BaselineFrontdesk,
    #[value(skip)]
    BaselineFrontdeskCluster,
}

impl ComparedSystem {
    /// The name in the table.
    pub fn display_name(self) -> &'static str {
        match self {
            Self::Relay => "bare relay, which only forwards messages",
            Self::SocketIo => "Socket.IO, one node",
            Self::SocketIoRedis => "Socket.IO, two nodes + Redis",
            Self::Centrifugo => "Centrifugo, one node",
            Self::CentrifugoRedis => "Centrifugo, two nodes + Redis",
            Self::CentrifugoRedisHistory => "Centrifugo, two nodes + history in Redis",
            Self::CentrifugoPostgresHistory => "Centrifugo, two nodes + history in PostgreSQL",
            Self::NatsJetstream => "NATS JetStream, one server",
            Self::Frontdesk => "Frontdesk, one process",
            Self::FrontdeskCluster => "Frontdesk, a cluster with Redis and PostgreSQL",
            Self::BaselineFrontdesk => "Frontdesk baseline, one process",
            Self::BaselineFrontdeskCluster => "Frontdesk baseline, a cluster",
        }
    }

    /// Whether a message is on disk before it is acknowledged.
    pub fn is_durable(self) -> bool {
        matches!(
            self,
            Self::CentrifugoPostgresHistory
                | Self::NatsJetstream
                | Self::Frontdesk
                | Self::FrontdeskCluster
                | Self::BaselineFrontdesk
                | Self::BaselineFrontdeskCluster
        )
    }

    pub(crate) fn required_programs(self) -> &'static [RequiredProgram] {
        use RequiredProgram as Program;
        match self {
            Self::Relay => &[Program::Relay],
            Self::SocketIo => &[Program::NodeJs],
            Self::SocketIoRedis => &[Program::NodeJs, Program::Redis],
            Self::Centrifugo => &[Program::Centrifugo],
            Self::CentrifugoRedis | Self::CentrifugoRedisHistory => {
                &[Program::Centrifugo, Program::Redis]
            }
            Self::CentrifugoPostgresHistory => &[Program::Centrifugo, Program::Postgres],
            Self::NatsJetstream => &[Program::NatsServer],
            Self::Frontdesk => &[Program::Frontdesk],
            Self::FrontdeskCluster => &[Program::Frontdesk, Program::Postgres, Program::Redis],
            Self::BaselineFrontdesk => &[Program::BaselineFrontdesk],
            Self::BaselineFrontdeskCluster => {
                &[Program::BaselineFrontdesk, Program::Postgres, Program::Redis]
            }
        }
    }
}

/// Puts each Frontdesk system's baseline directly before it, so that both meet the same conditions.
pub fn with_baselines(systems: &[ComparedSystem]) -> Vec<ComparedSystem> {
    let baseline = |system| match system {
        ComparedSystem::Frontdesk => Some(ComparedSystem::BaselineFrontdesk),
        ComparedSystem::FrontdeskCluster => Some(ComparedSystem::BaselineFrontdeskCluster),
        _ => None,
    };
    systems.iter().flat_map(|&system| baseline(system).into_iter().chain([system])).collect()
}

/// The report lists the versions in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RequiredProgram {
    Relay,
    Frontdesk,
    BaselineFrontdesk,
    /// With the packages of the Socket.IO server.
    NodeJs,
    Centrifugo,
    NatsServer,
    Postgres,
    Redis,
}

/// The adapter that connects the Socket.IO nodes through Redis.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum RedisAdapter {
    /// Every node receives every message.
    Classic,
    /// A node receives only the messages of its rooms (sharded publish/subscribe).
    Sharded,
}

#[derive(Debug, Clone)]
pub struct ProgramLocations {
    /// Folder with `frontdesk-relay`. The servers keep their data in it.
    pub binary_folder: PathBuf,
    pub frontdesk: PathBuf,
    pub baseline_frontdesk: Option<PathBuf>,
    pub centrifugo: PathBuf,
    pub nats_server: PathBuf,
    /// Folder with `server.mjs` and its packages.
    pub node_server_folder: PathBuf,
    pub redis_adapter: RedisAdapter,
    pub centrifugo_commands: CentrifugoCommandMode,
}

impl ProgramLocations {
    /// Without a baseline, Frontdesk is compared with itself.
    pub(crate) fn baseline_program(&self) -> &Path {
        self.baseline_frontdesk.as_ref().unwrap_or(&self.frontdesk)
    }
}

#[derive(Debug, thiserror::Error)]
pub enum ComparedSystemError {
    #[error(transparent)]
    Process(#[from] ServerProcessError),
    #[error("cannot find a free port: {0}")]
    Port(io::Error),
    #[error("cannot write the settings of a server: {0}")]
    Settings(io::Error),
    #[error("cannot create the PostgreSQL database: {0}")]
    Database(io::Error),
    #[error("cannot create a temporary folder: {0}")]
    Folder(io::Error),
    #[error(transparent)]
    Credentials(#[from] TestAccountsError),
    #[error(transparent)]
    Address(#[from] GatewayAddressError),
    #[error(transparent)]
    Link(#[from] SystemConnectionError),
    #[error(transparent)]
    Drive(#[from] DriverError),
}

#[derive(Debug, Clone, Serialize)]
pub struct SystemMeasurement {
    /// Names of the server processes, in the order of `server_cpu_seconds`.
    pub process_names: Vec<&'static str>,
    #[serde(flatten)]
    pub driver_result: DriverResult,
}

/// Starts the system, runs the load and stops the system.
pub async fn measure_system(
    system: ComparedSystem,
    locations: &ProgramLocations,
    load: &ComparisonLoad,
) -> Result<SystemMeasurement, ComparedSystemError> {
    let (current, baseline) = (&locations.frontdesk, locations.baseline_program());
    let centrifugo = |broker| measure_centrifugo(broker, locations, load);
    match system {
        ComparedSystem::Relay => measure_relay(locations, load).await,
        ComparedSystem::SocketIo => socketio::measure_one_node(locations, load).await,
        ComparedSystem::SocketIoRedis => socketio::measure_two_nodes(locations, load).await,
        ComparedSystem::Centrifugo => centrifugo(CentrifugoBroker::Memory).await,
        ComparedSystem::CentrifugoRedis => centrifugo(CentrifugoBroker::Redis).await,
        ComparedSystem::CentrifugoRedisHistory => {
            centrifugo(CentrifugoBroker::RedisWithHistory).await
        }
        ComparedSystem::CentrifugoPostgresHistory => {
            centrifugo(CentrifugoBroker::PostgresWithHistory).await
        }
        ComparedSystem::NatsJetstream => nats::measure_jetstream(locations, load).await,
        ComparedSystem::Frontdesk => frontdesk::measure_one_process(current, locations, load).await,
        ComparedSystem::FrontdeskCluster => {
            frontdesk::measure_cluster(current, locations, load).await
        }
        ComparedSystem::BaselineFrontdesk => {
            frontdesk::measure_one_process(baseline, locations, load).await
        }
        ComparedSystem::BaselineFrontdeskCluster => {
            frontdesk::measure_cluster(baseline, locations, load).await
        }
    }
}

#[derive(Deserialize)]
struct ListeningMessage {
    port: u16,
}

async fn start_listening_server(
    name: &'static str,
    command: Command,
) -> Result<(ServerProcess, u16), ServerProcessError> {
    let mut process = ServerProcess::start_server(name, command)?;
    let line = process.wait_for_ready_line().await?;
    let message: Result<ListeningMessage, _> = serde_json::from_str(&line);
    let port = message.map_err(|e| ServerProcessError::Unexpected(name, e))?.port;
    Ok((process, port))
}

/// Runs the load, and stops the processes in their order even when the run failed.
async fn measure_and_stop_servers(
    adapter: &impl SystemAdapter,
    load: &ComparisonLoad,
    processes: Vec<ServerProcess>,
) -> Result<SystemMeasurement, ComparedSystemError> {
    let process_ids: Vec<u32> = processes.iter().map(ServerProcess::process_id).collect();
    let result = load_driver::drive_load(adapter, load, &process_ids).await;
    let process_names = processes.iter().map(ServerProcess::server_name).collect();
    for process in processes {
        process.stop_server().await?;
    }
    Ok(SystemMeasurement { process_names, driver_result: result? })
}

async fn measure_relay(
    locations: &ProgramLocations,
    load: &ComparisonLoad,
) -> Result<SystemMeasurement, ComparedSystemError> {
    let command = Command::new(locations.binary_folder.join("frontdesk-relay"));
    let (process, port) = start_listening_server("relay", command).await?;
    let adapter = RelayAdapter { port, message_bytes: load.message_bytes };
    measure_and_stop_servers(&adapter, load, vec![process]).await
}

/// A folder beside the programs. The system's temporary folder may be in memory, where writes are
/// not durable.
fn create_data_folder(locations: &ProgramLocations) -> Result<TempDir, ComparedSystemError> {
    tempfile::tempdir_in(&locations.binary_folder).map_err(ComparedSystemError::Folder)
}

/// A port that was free a moment ago. Another program may take it.
fn find_free_port() -> Result<u16, ComparedSystemError> {
    let address = TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr());
    Ok(address.map_err(ComparedSystemError::Port)?.port())
}

#[cfg(test)]
mod tests {
    use super::ComparedSystem::*;
    use super::with_baselines;

    #[test]
    fn baseline_runs_directly_before_its_system() {
        assert_eq!(
            with_baselines(&[FrontdeskCluster, Relay, Frontdesk]),
            [BaselineFrontdeskCluster, FrontdeskCluster, Relay, BaselineFrontdesk, Frontdesk]
        );
    }
}
