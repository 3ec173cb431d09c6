//! One adapter for each system: it starts the servers and speaks their protocol.

pub(crate) mod centrifugo;
pub(crate) mod frontdesk;
pub(crate) mod nats;
pub mod relay;
pub(crate) mod socketio;

use crate::ComparisonResult;
use crate::arguments::ComparisonArgs;
use crate::compared_systems::ComparedSystem;
use crate::load_driver::DriverResult;
use crate::server_group::ServerGroup;

pub(crate) async fn start_and_drive_system(
    system: ComparedSystem,
    arguments: &ComparisonArgs,
    servers: &mut ServerGroup,
) -> ComparisonResult<DriverResult> {
    use ComparedSystem::*;
    match system {
        Relay => relay::measure_relay(arguments, servers).await,
        SocketIo | SocketIoRedis => socketio::measure_socketio(system, arguments, servers).await,
        Centrifugo | CentrifugoRedis | CentrifugoRedisHistory | CentrifugoPostgresHistory => {
            centrifugo::measure_centrifugo(system, arguments, servers).await
        }
        NatsJetstream => nats::measure_jetstream(arguments, servers).await,
        Frontdesk | FrontdeskCluster | BaselineFrontdesk | BaselineFrontdeskCluster => {
            frontdesk::measure_frontdesk(system, arguments, servers).await
        }
    }
}
