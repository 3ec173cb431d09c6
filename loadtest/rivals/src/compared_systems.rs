//! The systems that are compared.

use clap::ValueEnum;
use serde::Serialize;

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
