//! Commands for the voters: nodes, placement and the Raft group. The cluster's settings file
//! provides the addresses and certificates.

mod format;
mod health_addresses;
mod nodes;
mod placement;
mod raft;
mod recorded_actions;
mod reservations;
mod set_voters;

pub(crate) use set_voters::join_as_voter;

use super::CtlError;
use crate::cli::{CtlClusterCommand, FormatCommand, OutputFormat, RaftCommand, ShardedRole};
use crate::clock::now;
use crate::cluster_settings::load_cluster_tls;
use crate::format_check::check_format_with_voters;
use crate::settings::{self, FrontdeskSettings};
use frontdesk_core::presence::{ClusterNode, NodeRole, PresenceAction, PresenceReply, node_name};
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_rpc::api::voter::Voter as _;
use frontdesk_rpc::{ApiError, ChannelPool, ClusterClient, ClusterSettings};
use frontdesk_runtime::Supervisor;
use recorded_actions::RecordedActions;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// Limit for a request, including its repetitions.
const VOTER_REQUEST_TIMEOUT: Duration = Duration::from_secs(6);

/// The connection to the voters of a cluster.
pub(crate) struct ClusterLink {
    pub(crate) cluster: Arc<ClusterClient>,
    pub(crate) settings: FrontdeskSettings,
    /// Continue even if the action cannot be written to the audit log.
    allow_unrecorded: bool,
    recorded_actions: RecordedActions,
    tasks: Supervisor,
}

impl ClusterLink {
    /// Starts the client, which connects at the first request.
    pub(crate) fn open_cluster_link(settings: FrontdeskSettings) -> Result<Self, CtlError> {
        if settings.cluster.voters.is_empty() {
            let reason = "no voters are configured: name the cluster's settings file with --config";
            return Err(CtlError::Usage(reason.into()));
        }

        let channels = Arc::new(ChannelPool::new(load_cluster_tls(&settings.cluster)?));
        let client_settings = ClusterSettings {
            node: "ctl".parse()?,
            roles: Vec::new(),
            address: Arc::from(""),
            voter_addresses: settings.cluster.voter_addresses(),
        };
        let (cluster, tasks) = ClusterClient::start_client(client_settings, channels);
        let allow_unrecorded = false;
        let recorded_actions = RecordedActions::default();
        Ok(Self { cluster, settings, allow_unrecorded, recorded_actions, tasks })
    }

    /// Stops the client's tasks.
    pub(crate) async fn close_cluster_link(self) {
        self.tasks.stop().await;
    }

    async fn propose_action(&self, action: PresenceAction) -> Result<(), CtlError> {
        match self.cluster.propose_action(action).await? {
            PresenceReply::Rejected(reason) => Err(CtlError::Usage(reason.to_string())),
            _ => Ok(()),
        }
    }

    /// The current view of the presence group.
    pub(crate) async fn fetch_cluster_view(&self) -> Result<ClusterView, ApiError> {
        self.cluster.any_voter_client().read_cluster_view().await
    }
}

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

    let link = ClusterLink { allow_unrecorded, ..ClusterLink::open_cluster_link(settings)? };
    if matches!(command, CtlClusterCommand::Raft(RaftCommand::SetVoters(_))) {
        // The chart runs this with the old image before a rollback, which then changes nothing.
        let checked = check_format_with_voters(link.cluster.channel_pool(), &link.settings.cluster);
        checked.await.map_err(|error| CtlError::Usage(error.to_string()))?;
    }

    let result = match command {
        CtlClusterCommand::Nodes => nodes::print_nodes(&link, output).await,
        CtlClusterCommand::Drain { node, timeout } => {
            nodes::drain_node(&link, &node, Duration::from_secs(timeout)).await
        }
        CtlClusterCommand::Placement { role } => {
            placement::print_shard_placement(&link, output, role).await
        }
        CtlClusterCommand::Move { role, shards, to, .. } => {
            placement::move_shards(&link, role.into(), &shards, to.as_deref()).await
        }
        CtlClusterCommand::Reservations { agent } => {
            reservations::print_reservations(&link, output, agent.as_deref()).await
        }
        CtlClusterCommand::Format(FormatCommand::Status) => {
            format::print_format_status(&link, output).await
        }
        CtlClusterCommand::Format(FormatCommand::Activate { timeout }) => {
            format::activate_newest_format(&link, Duration::from_secs(timeout)).await
        }
        CtlClusterCommand::Raft(command) => raft::run_raft_command(&link, output, command).await,
    };
    link.close_cluster_link().await;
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
    let link = ClusterLink::open_cluster_link(settings::load_settings_file(config)?)?;
    let addresses = health_addresses::find_health_addresses(&link, names).await;
    let token = link.settings.telemetry.admin_token.clone();
    link.close_cluster_link().await;
    Ok((addresses?, token))
}

/// The names of the running processes of a role, each with its health address or the reason why
/// that is unknown.
pub(super) async fn fetch_role_health_addresses(
    role: NodeRole,
    settings: FrontdeskSettings,
) -> Result<Vec<(String, Result<String, CtlError>)>, CtlError> {
    let link = ClusterLink::open_cluster_link(settings)?;
    let addresses = health_addresses::find_role_health_addresses(&link, role).await;
    link.close_cluster_link().await;
    addresses
}

/// Finds a live process by its name, or by its node id with the incarnation.
fn find_live_process<'v>(view: &'v ClusterView, name: &str) -> Result<&'v ClusterNode, CtlError> {
    let found = view.nodes().find(|m| node_name(&m.id) == name || m.id.as_str() == name);
    found.ok_or_else(|| {
        CtlError::Usage(format!(
            "there is no running process {name}: `frontdesk ctl nodes` lists them"
        ))
    })
}

/// Formats the time until `time` for people.
fn format_time_until(time: Timestamp) -> String {
    format!("{:.0}s", time.since(now()).to_duration().as_secs_f64())
}
