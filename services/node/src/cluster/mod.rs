//! Runs one role of a cluster, such as `frontdesk gateway`.
//!
//! `frontdesk_wiring` connects the roles. This module gives it PostgreSQL, Redis and the listeners.

mod backends;
mod gateway;
mod internal_listener;
mod members;
mod presence;
mod process_info;
mod role_process;
mod voter_identity;

use crate::format_check::{VersionMismatch, check_format_with_voters, wait_until_too_old};
use crate::process_role::ProcessRole;
use crate::settings::FrontdeskSettings;
use frontdesk_core::ids::InvalidId;
use frontdesk_desk::DeskError;
use frontdesk_gateway::GatewayStartError;
use frontdesk_presence::PresenceStartError;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::tls::{TlsError, load_or_renew_local_certificates};
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use frontdesk_sessions::SessionsStartError;
use futures::FutureExt as _;
use std::path::Path;

#[derive(Debug, thiserror::Error)]
pub(crate) enum ClusterRoleError {
    #[error(transparent)]
    Process(#[from] crate::process::ProcessStartError),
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
}

/// Creates the certificates of a local authority in a folder. Valid existing ones are kept.
pub(crate) fn create_local_certificates(folder: &Path) -> Result<(), TlsError> {
    load_or_renew_local_certificates(folder, SystemClock.now()).map(drop)
}

/// Runs a role until SIGINT or SIGTERM.
pub(crate) async fn run_cluster_role(
    role: ProcessRole,
    settings: FrontdeskSettings,
) -> Result<(), ClusterRoleError> {
    let process = role_process::RoleProcess::initialize_process(role, settings)?;
    check_format_with_voters(&process.channels, &process.settings.cluster).await?;
    let process_tasks = process.server.tasks.clone();
    let running_role = match role {
        ProcessRole::Gateway => gateway::run_gateway(process).boxed_local(),
        ProcessRole::Sessions => members::run_sessions(process).boxed_local(),
        ProcessRole::Presence => presence::run_presence(process).boxed_local(),
        ProcessRole::Routing => members::run_routing(process).boxed_local(),
        ProcessRole::Queueing => members::run_queueing(process).boxed_local(),
        ProcessRole::Desk => members::run_desk(process).boxed_local(),
        ProcessRole::Assistant => members::run_assistant(process).boxed_local(),
        ProcessRole::Courier => members::run_courier(process).boxed_local(),
    };

    let result = tokio::select! {
        result = running_role => result,
        error = wait_until_too_old() => Err(VersionMismatch::TooOld(error).into()),
    };
    process_tasks.stop().await;
    result
}
