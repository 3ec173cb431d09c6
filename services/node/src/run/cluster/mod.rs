//! Runs a process of a cluster: one role, such as `frontdesk gateway`, or all in `frontdesk node`.
//!
//! `frontdesk_wiring` connects the roles. This module gives it PostgreSQL, Redis and the listeners.

mod admission;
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
use crate::settings::FrontdeskSettings;
use crate::shared::process_role::ProcessRole;
use error::ClusterRoleError;
use frontdesk_rpc::tls::{TlsError, load_or_renew_local_certificates};
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use futures::FutureExt as _;
use std::path::Path;

/// Creates the certificates of a local authority in a folder. Valid existing ones are kept.
pub(crate) fn create_local_certificates(folder: &Path) -> Result<(), TlsError> {
    load_or_renew_local_certificates(folder, SystemClock.now()).map(drop)
}

/// Runs until SIGINT or SIGTERM.
pub(crate) async fn run_cluster_role(
    role: ProcessRole,
    settings: FrontdeskSettings,
) -> Result<(), ClusterRoleError> {
    let mut process = role_process::RoleProcess::initialize_process(role, settings)?;
    check_format_with_voters(&process.channels, &process.settings.cluster).await?;
    let process_tasks = process.server.tasks.clone();
    let joins_voters = role.includes(ProcessRole::Presence) && process.settings.cluster.auto_join;
    let joining_voters = presence::join_voters(process.settings.clone());
    let running_roles = if role == ProcessRole::Presence {
        presence::run_presence(&mut process).boxed_local()
    } else {
        members::run_member(&mut process).boxed_local()
    };

    let result = tokio::select! {
        result = running_roles => result,
        Err(error) = joining_voters, if joins_voters => Err(error),
        error = wait_until_too_old() => Err(VersionMismatch::TooOld(error).into()),
    };
    process_tasks.stop().await;
    result
}
