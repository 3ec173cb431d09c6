//! Confirms that people can reach the service, so that the silence timers of this process run.
//! `frontdesk_core::silence` explains why they must not run otherwise.
//!
//! On one machine that is the case while the port is open and the process gets to run. A process of
//! a cluster may well run while nobody can be served, so it looks at the other roles.

use crate::wiring::Wiring;
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_core::presence::NodeRole;
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_rpc::api::presence::Presence;
use frontdesk_rpc::api::sessions::Sessions;
use frontdesk_rpc::{ApiError, ClusterClient};
use frontdesk_runtime::clock::Clock;
use frontdesk_runtime::{CONFIRMATION_INTERVAL, Job, ReachabilityWatch};
use std::sync::Arc;
use std::time::Duration;

/// The pause after a failed check. It is short, because a timer that begins before the first
/// confirmation counts as interrupted.
const RETRY_PAUSE: Duration = Duration::from_millis(500);

impl Wiring {
    /// On one machine, call it when the gateway accepts clients.
    pub fn start_silence_timers(&self) {
        let watch = self.reachability.clone();
        let clock = self.clock.clone();
        watch.confirm_service(clock.now());
        self.tasks.spawn_job(Job::every("server.reachability", CONFIRMATION_INTERVAL, move || {
            watch.confirm_service(clock.now());
            std::future::ready(())
        }));
    }

    pub(crate) fn watch_reachability_of_cluster(&mut self) {
        let Some(cluster) = self.peers.cluster.clone() else { return };
        let has_timers = !self.shard_hosts.is_empty() || cluster.has_role(NodeRole::Desk);
        if !has_timers {
            return;
        }

        let check = ClusterCheck {
            cluster,
            sessions: self.peers.sessions(),
            presence: self.peers.presence(),
            watch: self.reachability.clone(),
            clock: self.clock.clone(),
        };
        let confirm = move || check.clone().confirm_when_reachable();
        self.tasks.spawn_job(Job::every("cluster.reachability", CONFIRMATION_INTERVAL, confirm));
    }
}

#[derive(Clone)]
struct ClusterCheck {
    cluster: Arc<ClusterClient>,
    sessions: Arc<dyn Sessions>,
    presence: Arc<dyn Presence>,
    watch: ReachabilityWatch,
    clock: Arc<dyn Clock>,
}

impl ClusterCheck {
    async fn confirm_when_reachable(self) {
        let mut view = self.cluster.watch_cluster_view();
        // An error means that the process is stopping.
        while view.wait_for(|view| has_roles_for_clients(view)).await.is_ok() {
            match self.read_journal_and_presence().await {
                Ok(()) => return self.watch.confirm_service(self.clock.now()),
                // The failing role logs the problem itself.
                Err(error) => tracing::debug!(%error, "clients cannot be served, checking again"),
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// Any ids work, because "not found" also proves that the database and the quorum are there.
    async fn read_journal_and_presence(&self) -> Result<(), ApiError> {
        self.sessions
            .read_stored_heads(vec![ConversationId::from_uuid(Default::default())])
            .await?;

        let site: SiteId = "any".parse()?;
        self.presence.find_agent(&site, AgentId::from_uuid(Default::default())).await.map(drop)
    }
}

fn has_roles_for_clients(view: &ClusterView) -> bool {
    NodeRole::NEEDED_BY_CLIENTS.into_iter().all(|role| view.nodes_with_role(role).next().is_some())
}
