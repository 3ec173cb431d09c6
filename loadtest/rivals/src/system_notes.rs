//! The note under the report's table for each system: how it is set up and what it leaves out.

use crate::adapters::{CentrifugoCommandMode, NATS_STREAM_COUNT};
use crate::compared_systems::{
    CENTRIFUGO_HISTORY_SIZE, ComparedSystem, GO_HEAP_GROWTH_PERCENT, RedisAdapter,
};

pub(crate) fn system_note(
    system: ComparedSystem,
    redis_adapter: RedisAdapter,
    centrifugo_commands: CentrifugoCommandMode,
) -> String {
    let adapter = match redis_adapter {
        RedisAdapter::Classic => "createAdapter",
        RedisAdapter::Sharded => "createShardedAdapter",
    };
    let commands = match centrifugo_commands {
        CentrifugoCommandMode::Sequential => "A node runs the commands of a connection in turn.",
        CentrifugoCommandMode::Concurrent => {
            "A node runs commands concurrently, and a client sends one message of a conversation \
             at a time."
        }
    };
    match system {
        ComparedSystem::Relay => {
            "The relay is one thread that forwards small binary frames. It stores nothing and \
             authenticates nobody."
                .into()
        }
        ComparedSystem::SocketIo => {
            "Socket.IO uses WebSocket only, no compression, and one room for each conversation. It \
             acknowledges a message after forwarding it. It stores nothing and authenticates \
             nobody."
                .into()
        }
        ComparedSystem::SocketIoRedis => format!(
            "With two Socket.IO nodes, visitor and agent are on different nodes, so every message \
             goes through Redis ({adapter}). Redis stores nothing on disk."
        ),
        ComparedSystem::Centrifugo => format!(
            "Centrifugo uses WebSocket with Protobuf, no compression, one channel for each \
             direction of a conversation, and GOGC={GO_HEAP_GROWTH_PERCENT}. Clients publish \
             directly and are not authenticated. One node stores nothing."
        ),
        ComparedSystem::CentrifugoRedis => format!(
            "With two Centrifugo nodes, visitor and agent are on different nodes, so every message \
             goes through Redis. Nothing is stored. {commands}"
        ),
        ComparedSystem::CentrifugoRedisHistory => format!(
            "Centrifugo's history in Redis keeps the last {CENTRIFUGO_HISTORY_SIZE} messages of a \
             channel in memory. Repeated messages are not recognised. {commands}"
        ),
        ComparedSystem::CentrifugoPostgresHistory => format!(
            "With its history in PostgreSQL, Centrifugo commits each message in its own \
             transaction, and both nodes poll for new ones. Repeated messages are not recognised. \
             {commands}"
        ),
        ComparedSystem::NatsJetstream => format!(
            "NATS uses WebSocket, {NATS_STREAM_COUNT} streams in files with `sync_interval: always`, \
             and GOGC={GO_HEAP_GROWTH_PERCENT}. It syncs each message separately, recognises \
             repeated ones by their id, and delivers by `republish`. Clients are not authenticated."
        ),
        ComparedSystem::Frontdesk => {
            "`frontdesk dev` stores every message in SQLite and syncs it to disk before it \
             acknowledges it. Clients use WebSocket with Protobuf. Only the limits for one client \
             were raised."
                .into()
        }
        ComparedSystem::FrontdeskCluster => {
            "`frontdesk cluster up` starts two gateways, two `sessions` processes, three voters, \
             two queueing processes, two routers, a desk, a courier, Redis and PostgreSQL. The CPU \
             time includes all of them. Every message is synced to disk before it is acknowledged. \
             Visitors and agents are spread over the gateways."
                .into()
        }
        ComparedSystem::BaselineFrontdesk => {
            "The baseline of one process is another Frontdesk binary with the same settings.".into()
        }
        ComparedSystem::BaselineFrontdeskCluster => {
            "The baseline of the cluster is another Frontdesk binary with the same settings.".into()
        }
    }
}
