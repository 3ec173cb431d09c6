//! Runs one role of a cluster, such as `frontdesk gateway`.
//!
//! `frontdesk_wiring` connects the roles. This module gives it PostgreSQL, Redis and the listeners.

mod backends;
mod error;
mod gateway;
mod internal_listener;
mod members;
mod presence;
mod process_info;
mod readiness;
mod role_process;
mod voter_identity;

use crate::format_check::{VersionMismatch, check_format_with_voters, wait_until_too_old};
use crate::process_role::ProcessRole;
use crate::settings::FrontdeskSettings;
use error::ClusterRoleError;
use frontdesk_rpc::tls::{TlsError, load_or_renew_local_certificates};
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use futures::FutureExt as _;
use std::path::Path;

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
