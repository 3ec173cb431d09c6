//! Confirms that people can reach the service, so that the silence timers of this process run.
//! `frontdesk_core::silence` explains why they must not run otherwise.
//!
//! On one machine that is the case while the port is open and the process gets to run. A process of
//! a cluster may well run while nobody can be served, so it looks at the other roles.

use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::ids::{AgentId, ConversationId, SiteId};
use frontdesk_presence::has_roles_for_clients;
use frontdesk_rpc::api::presence::Presence;
use frontdesk_rpc::{ApiError, ClusterClient};
use frontdesk_runtime::clock::Clock;
use frontdesk_runtime::{CONFIRMATION_INTERVAL, Job, ReachabilityWatch};
use std::sync::Arc;
use std::time::Duration;

/// The pause after a failed check. It is short, because a timer that begins before the first
/// confirmation counts as interrupted.
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// For one machine whose port is open. The first confirmation is made at once.
pub(crate) fn confirm_while_running(watch: ReachabilityWatch, clock: Arc<dyn Clock>) -> Job {
    watch.confirm_service(clock.now());
    Job::every("server.reachability", CONFIRMATION_INTERVAL, move || {
        watch.confirm_service(clock.now());
        std::future::ready(())
    })
}

#[derive(Clone)]
pub(crate) struct ClusterCheck {
    pub(crate) cluster: Arc<ClusterClient>,
    pub(crate) sessions: Arc<dyn Sessions>,
    pub(crate) presence: Arc<dyn Presence>,
    pub(crate) watch: ReachabilityWatch,
    pub(crate) clock: Arc<dyn Clock>,
}

impl ClusterCheck {
    pub(crate) fn into_job(self) -> Job {
        let confirm = move || self.clone().confirm_when_reachable();
        Job::every("cluster.reachability", CONFIRMATION_INTERVAL, confirm)
    }

    async fn confirm_when_reachable(self) {
        let mut view = self.cluster.watch_cluster_view();
        // An error means that the process is stopping.
        while view.wait_for(|view| has_roles_for_clients(view.nodes())).await.is_ok() {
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
