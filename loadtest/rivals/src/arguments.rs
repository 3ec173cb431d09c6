//! The command line of `frontdesk-rivals`.

use crate::compared_systems::ComparedSystem;
use crate::load_driver::ComparisonLoad;
use crate::message_label;
use clap::{Parser, ValueEnum};
use serde::Serialize;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// `frontdesk dev --extra-agents` creates agents who can have this many chats.
const MAX_CHATS_PER_AGENT: i64 = 50;
/// A message that arrives later than this after the run counts as lost.
const ARRIVAL_TIMEOUT: Duration = Duration::from_secs(15);

/// Compares the CPU time of a message in Frontdesk, Socket.IO, Centrifugo, NATS JetStream and a
/// bare relay.
#[derive(Debug, Parser)]
#[command(version)]
pub struct ComparisonArgs {
    /// Systems to measure, in this order.
    #[arg(long, value_delimiter = ',', value_enum,
        default_values_t = ComparedSystem::value_variants().to_vec())]
    pub systems: Vec<ComparedSystem>,
    /// Number of rounds. Each runs every system once.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    pub rounds: u32,
    /// Length of the measurement in each run, in seconds.
    #[arg(long, default_value_t = 15, value_parser = clap::value_parser!(u64).range(1..=600))]
    pub seconds: u64,
    /// Warm-up before the measurement, in seconds.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(..=600))]
    pub warm_up: u64,
    /// Number of conversations, each between a visitor and an agent.
    #[arg(long, default_value_t = 500, value_parser = clap::value_parser!(u32).range(1..=5_000))]
    pub pairs: u32,
    /// Conversations of each agent, who has one connection for all of them.
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=MAX_CHATS_PER_AGENT))]
    pub chats: u32,
    /// Messages that each side of a conversation keeps unacknowledged.
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u32).range(1..=64))]
    pub unacknowledged_messages: u32,
    /// Length of a message, in bytes.
    #[arg(long, default_value_t = 128,
        value_parser = clap::value_parser!(u16).range(message_label::MIN_MESSAGE_BYTES as i64..=512))]
    pub bytes: u16,
    /// Adapter that connects the Socket.IO nodes through Redis.
    #[arg(long, value_enum, default_value_t = RedisAdapter::Classic)]
    pub redis_adapter: RedisAdapter,
    /// How two Centrifugo nodes run the commands of a connection.
    #[arg(long, value_enum, default_value_t = CentrifugoCommandMode::Concurrent)]
    pub centrifugo_commands: CentrifugoCommandMode,
    /// The Frontdesk binary to measure.
    #[arg(long, value_name = "PATH", default_value_os_t = binary_folder().join("frontdesk"))]
    pub frontdesk: PathBuf,
    /// A second Frontdesk binary. It runs as a baseline before each selected Frontdesk system.
    #[arg(long, value_name = "PATH")]
    pub baseline_frontdesk: Option<PathBuf>,
    /// The Centrifugo binary.
    #[arg(long, value_name = "PATH", default_value = "centrifugo")]
    pub centrifugo: PathBuf,
    /// The NATS binary.
    #[arg(long, value_name = "PATH", default_value = "nats-server")]
    pub nats_server: PathBuf,
    /// Folder of the Node.js server.
    #[arg(long, default_value = "loadtest/rivals/node")]
    pub node: PathBuf,
    /// Folder in which rivals.json and rivals.md are written.
    #[arg(long, value_name = "DIR")]
    pub results: Option<PathBuf>,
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

impl ComparisonArgs {
    pub fn build_comparison_load(&self) -> ComparisonLoad {
        ComparisonLoad {
            pairs: self.pairs,
            agents: self.pairs.div_ceil(self.chats) as usize,
            unacknowledged_window: self.unacknowledged_messages,
            message_bytes: self.bytes.into(),
            warm_up: Duration::from_secs(self.warm_up),
            measured_time: Duration::from_secs(self.seconds),
            arrival_timeout: ARRIVAL_TIMEOUT,
        }
    }

    pub(crate) fn frontdesk_binary(&self, system: ComparedSystem) -> &Path {
        use ComparedSystem::{BaselineFrontdesk, BaselineFrontdeskCluster};
        match (system, &self.baseline_frontdesk) {
            (BaselineFrontdesk | BaselineFrontdeskCluster, Some(baseline)) => baseline,
            _ => &self.frontdesk,
        }
    }
}

/// The folder of this program. The servers keep their data in it, because the system's temporary
/// folder may be in memory, where writes are not durable.
pub fn binary_folder() -> PathBuf {
    std::env::current_exe().unwrap_or_default().with_file_name("")
}
