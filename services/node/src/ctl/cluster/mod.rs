//! Commands for the voters: nodes, placement and the Raft group. The cluster's settings file
//! provides the addresses and certificates.

mod connection;
mod format;
mod health_addresses;
mod nodes;
mod placement;
mod raft;
mod raft_command;
mod recorded_actions;
mod reservations;
mod set_voters;
mod takeover;

pub(crate) use format::activate_format_if_all_know_it;
pub(crate) use set_voters::join_as_voter;

use super::error::CtlError;
use crate::cli::{CtlClusterCommand, FormatCommand, OutputFormat, RaftCommand, ShardedRole};
use crate::format_check::check_format_with_voters;
use crate::settings::{self, FrontdeskSettings};
pub(crate) use connection::VoterGroupConnection;
use frontdesk_presence_core::NodeRole;
use std::path::PathBuf;
use std::time::Duration;

pub(super) async fn run_cluster_command(
    command: CtlClusterCommand,
    config: Option<PathBuf>,
    output: OutputFormat,
    allow_unrecorded: bool,
) -> Result<(), CtlError> {
    let settings = settings::load_settings_file(config)?;
    // Argo CD runs the chart's hooks also before its first sync, which creates the certificate.
    if let CtlClusterCommand::Raft(RaftCommand::SetVoters(args)) = &command
        && args.skip_without_leader
        && let Some(tls) = &settings.cluster.tls
        && matches!(tls.cert.try_exists(), Ok(false))
    {
        eprintln!("{} does not exist yet, so the voters stay as they are", tls.cert.display());
        return Ok(());
    }

    let connection = VoterGroupConnection {
        allow_unrecorded,
        ..VoterGroupConnection::open_connection(settings)?
    };
    if matches!(command, CtlClusterCommand::Raft(RaftCommand::SetVoters(_))) {
        // The chart runs this with the old image before a rollback, which then changes nothing.
        let checked = check_format_with_voters(
            connection.cluster.channel_pool(),
            &connection.settings.cluster,
        );
        checked.await.map_err(|error| CtlError::Usage(error.to_string()))?;
    }

    let result = match command {
        CtlClusterCommand::Nodes => nodes::print_nodes(&connection, output).await,
        CtlClusterCommand::Drain { node, timeout } => {
            nodes::drain_node(&connection, &node, Duration::from_secs(timeout)).await
        }
        CtlClusterCommand::Placement { role } => {
            placement::print_shard_placement(&connection, output, role).await
        }
        CtlClusterCommand::Move { role, shards, to, .. } => {
            placement::move_shards(&connection, role.into(), &shards, to.as_deref()).await
        }
        CtlClusterCommand::Reservations { agent } => {
            reservations::print_reservations(&connection, output, agent.as_deref()).await
        }
        CtlClusterCommand::Format(FormatCommand::Status) => {
            format::print_format_status(&connection, output).await
        }
        CtlClusterCommand::Format(FormatCommand::Activate { timeout }) => {
            format::activate_newest_format(&connection, Duration::from_secs(timeout)).await
        }
        CtlClusterCommand::TakeOverDatabase { yes } => {
            takeover::take_over_database(&connection, yes).await
        }
        CtlClusterCommand::Raft(command) => {
            raft_command::run_raft_command(&connection, output, command).await
        }
    };
    connection.close_connection().await;
    result
}

impl From<ShardedRole> for NodeRole {
    fn from(role: ShardedRole) -> Self {
        match role {
            ShardedRole::Sessions => Self::Sessions,
            ShardedRole::Queueing => Self::Queueing,
            ShardedRole::Routing => Self::Routing,
            ShardedRole::Courier => Self::Courier,
        }
    }
}

/// Returns the health addresses that the named processes report, and the admin token from the
/// settings.
pub(super) async fn fetch_health_addresses_and_token(
    names: &[String],
    config: Option<PathBuf>,
) -> Result<(Vec<String>, String), CtlError> {
    let connection = VoterGroupConnection::open_connection(settings::load_settings_file(config)?)?;
    let addresses = health_addresses::find_health_addresses(&connection, names).await;
    let token = connection.settings.telemetry.admin_token.clone();
    connection.close_connection().await;
    Ok((addresses?, token))
}

/// The names of the running processes of a role, each with its health address or the reason why
/// that is unknown.
pub(super) async fn fetch_role_health_addresses(
    role: NodeRole,
    settings: FrontdeskSettings,
) -> Result<Vec<(String, Result<String, CtlError>)>, CtlError> {
    let connection = VoterGroupConnection::open_connection(settings)?;
    let addresses = health_addresses::find_role_health_addresses(&connection, role).await;
    connection.close_connection().await;
    addresses
}
