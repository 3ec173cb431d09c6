//! A client for presence that asks any voter of the presence group. A repeated command takes effect
//! once, because it keeps its request id.

use crate::api::presence::{Presence, PresenceChange, rejection_to_default_error};
use crate::api::proposal_sender::ProposalSender;
use crate::api::voter::Voter as _;
use crate::{ApiError, ClusterClient};
use async_trait::async_trait;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_presence_core::{
    AgentKey, AgentView, PresenceAction, PresenceRejection, PresenceReply,
};
use std::sync::Arc;
use tokio::sync::broadcast;

pub struct RemotePresence {
    cluster: Arc<ClusterClient>,
    proposals: ProposalSender,
}

impl RemotePresence {
    pub fn new(cluster: Arc<ClusterClient>) -> Self {
        let proposals = ProposalSender::start(Arc::new(cluster.any_voter_client().clone()));
        Self { cluster, proposals }
    }
}

#[async_trait]
impl Presence for RemotePresence {
    async fn propose_action(&self, action: PresenceAction) -> Result<PresenceReply, ApiError> {
        self.proposals.propose_action(action).await
    }

    async fn find_agent(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Option<AgentView>, ApiError> {
        let key = AgentKey { site: site.clone(), agent };
        self.cluster.any_voter_client().find_agent_view(&key).await
    }

    async fn list_agents(&self, site: Option<&SiteId>) -> Result<Vec<Arc<AgentView>>, ApiError> {
        self.cluster.any_voter_client().list_agent_views(site.cloned()).await
    }

    async fn list_recent_agents(&self, site: &SiteId) -> Result<Vec<Arc<AgentView>>, ApiError> {
        match self.cluster.list_streamed_agents(site) {
            Some(agents) => Ok(agents),
            None => self.list_agents(Some(site)).await,
        }
    }

    fn subscribe_presence_changes(&self) -> broadcast::Receiver<PresenceChange> {
        self.cluster.subscribe_agent_changes()
    }

    fn rejection_to_error(&self, rejection: PresenceRejection) -> ApiError {
        match rejection {
            // A gateway that the group has removed joins again within a second.
            PresenceRejection::UnknownNode => ApiError::unavailable(rejection.to_string()),
            other => rejection_to_default_error(other),
        }
    }
}
