//! The reasons why the process of a role cannot start or must stop.

use crate::format_check::VersionMismatch;
use frontdesk_core::ids::InvalidId;
use frontdesk_desk::DeskError;
use frontdesk_gateway::GatewayStartError;
use frontdesk_presence::PresenceStartError;
use frontdesk_rpc::ApiError;
use frontdesk_sessions::SessionsStartError;

#[derive(Debug, thiserror::Error)]
pub(crate) enum ClusterRoleError {
    #[error(transparent)]
    Process(#[from] crate::run::process::ProcessStartError),
    #[error("{0}")]
    Settings(String),
    #[error(transparent)]
    AdminToken(#[from] crate::health_listener::AdminTokenTooShort),
    #[error("{0}")]
    Io(#[from] std::io::Error),
    #[error("cannot listen on {address}: {source}")]
    Listen { address: std::net::SocketAddr, source: std::io::Error },
    #[error("cluster.tls: {0}")]
    Tls(#[from] frontdesk_rpc::tls::TlsError),
    #[error(transparent)]
    Store(#[from] frontdesk_store::postgres::PostgresOpenError),
    #[error(transparent)]
    Ownership(#[from] frontdesk_wiring::OwnershipError),
    #[error(transparent)]
    Key(#[from] crate::keys::encryption::KeyStartError),
    #[error(transparent)]
    Files(#[from] frontdesk_desk_store::s3::S3SettingsError),
    #[error(transparent)]
    Bus(#[from] frontdesk_bus::RedisSettingsError),
    #[error(transparent)]
    Presence(#[from] PresenceStartError),
    #[error(transparent)]
    Desk(#[from] DeskError),
    #[error(transparent)]
    Courier(#[from] frontdesk_courier::CourierStartError),
    #[error(transparent)]
    Sessions(#[from] SessionsStartError),
    #[error(transparent)]
    Gateway(#[from] GatewayStartError),
    #[error(transparent)]
    Api(#[from] ApiError),
    #[error(transparent)]
    Id(#[from] InvalidId),
    #[error(transparent)]
    Version(#[from] VersionMismatch),
    #[error("the group has removed this voter and added it again with the id {0}: start it again")]
    NewVoterId(frontdesk_rpc::api::voter::VoterId),
}
