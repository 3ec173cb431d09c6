//! The connection through which a command reads the view of the voters and proposes actions.

use crate::ctl::error::CtlError;
use crate::settings::FrontdeskSettings;
use crate::settings::cluster_settings::load_cluster_tls;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_presence_core::{ClusterNode, PresenceAction, PresenceReply, node_name};
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_rpc::api::voter::Voter as _;
use frontdesk_rpc::{ApiError, ChannelPool, ClusterClient, ClusterSettings};
use frontdesk_runtime::Supervisor;
use parking_lot::Mutex;
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

/// Limit for a request, including its repetitions.
pub(super) const VOTER_REQUEST_TIMEOUT: Duration = Duration::from_secs(6);

/// The connection to the voters of a cluster.
pub(crate) struct VoterGroupConnection {
    pub(crate) cluster: Arc<ClusterClient>,
    pub(crate) settings: FrontdeskSettings,
    /// Continue even if the action cannot be written to the audit log.
    pub(super) allow_unrecorded: bool,
    pub(super) recorded_actions: RecordedActions,
    pub(super) tasks: Supervisor,
}

impl VoterGroupConnection {
    /// Starts the client, which connects at the first request.
    pub(crate) fn open_connection(settings: FrontdeskSettings) -> Result<Self, CtlError> {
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
    pub(crate) async fn close_connection(self) {
        self.tasks.stop().await;
    }

    pub(super) async fn propose_action(&self, action: PresenceAction) -> Result<(), CtlError> {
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

/// Finds a live process by its name, or by its node id with the incarnation.
pub(super) fn find_live_process<'v>(
    view: &'v ClusterView,
    name: &str,
) -> Result<&'v ClusterNode, CtlError> {
    let found = view.nodes().find(|m| node_name(&m.id) == name || m.id.as_str() == name);
    found.ok_or_else(|| {
        CtlError::Usage(format!(
            "there is no running process {name}: `frontdesk ctl nodes` lists them"
        ))
    })
}

/// The entries that this command has written. They prevent duplicates when an action is repeated.
pub(super) type RecordedActions = Mutex<HashSet<(AuditAction, String)>>;
