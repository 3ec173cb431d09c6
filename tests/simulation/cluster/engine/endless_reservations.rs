//! Reintroduces a bug: reservations of an agent's slots never expire.

use async_trait::async_trait;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{AgentView, PresenceAction, PresenceRejection, PresenceReply};
use frontdesk_rpc::api::presence::{Presence, PresenceChange};
use frontdesk_rpc::{ApiError, RemotePresence};
use std::sync::Arc;
use tokio::sync::broadcast;

const YEAR_2100: Timestamp = Timestamp::from_millis(4_102_444_800_000);

pub(crate) struct EndlessReservations(pub(crate) RemotePresence);

#[async_trait]
impl Presence for EndlessReservations {
    async fn propose_action(&self, mut action: PresenceAction) -> Result<PresenceReply, ApiError> {
        if let PresenceAction::Reserve { expires_at, .. } = &mut action {
            *expires_at = YEAR_2100;
        }
        self.0.propose_action(action).await
    }

    async fn find_agent(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Option<AgentView>, ApiError> {
        self.0.find_agent(site, agent).await
    }

    async fn list_agents(&self, site: Option<&SiteId>) -> Result<Vec<Arc<AgentView>>, ApiError> {
        self.0.list_agents(site).await
    }

    fn subscribe_presence_changes(&self) -> broadcast::Receiver<PresenceChange> {
        self.0.subscribe_presence_changes()
    }

    fn rejection_to_error(&self, rejection: PresenceRejection) -> ApiError {
        self.0.rejection_to_error(rejection)
    }
}
