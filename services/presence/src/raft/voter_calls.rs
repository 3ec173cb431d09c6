//! Answers the calls of other processes to this voter. A voter that cannot write rejects them, so
//! that the callers turn to another one.

use super::grpc_service::new_raft_service;
use super::update_stream::stream_cluster_updates;
use super::{GroupError, PresenceGroup};
use async_trait::async_trait;
use frontdesk_core::ids::{NodeId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{AgentKey, AgentView, PresenceAction, PresenceReply, RequestId};
use frontdesk_rpc::api::cluster_view::ClusterView;
use frontdesk_rpc::api::voter::{
    MembershipChange, PresenceGroupStatus, PresenceProposal, Voter, VoterId,
};
use frontdesk_rpc::{ApiError, LocalRoles};
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use std::sync::Arc;

impl PresenceGroup {
    /// Adds this voter to the services for other processes.
    pub fn register_voter_services(&self, roles: LocalRoles) -> LocalRoles {
        let raft = new_raft_service(self.clone());
        let streamed_group = self.clone();
        let open_update_stream = Arc::new(move |with_agents| {
            stream_cluster_updates(streamed_group.clone(), with_agents)
        });
        roles
            .add_voter(Arc::new(self.clone()), open_update_stream)
            .add_other_services(|routes| routes.add_service(raft))
    }
}

#[async_trait]
impl Voter for PresenceGroup {
    async fn propose_action(
        &self,
        request: RequestId,
        action: PresenceAction,
    ) -> Result<PresenceReply, ApiError> {
        self.check_disk_works()?;
        Ok(Self::propose_action(self, request, action).await?)
    }

    async fn propose_actions(
        &self,
        proposals: Vec<PresenceProposal>,
    ) -> Result<Vec<PresenceReply>, ApiError> {
        self.check_disk_works()?;
        Ok(Self::propose_actions(self, proposals).await?)
    }

    async fn find_agent_view(&self, key: &AgentKey) -> Result<Option<AgentView>, ApiError> {
        self.check_disk_works()?;
        let agent = self.read_latest_state(|state| state.find_agent(key).cloned()).await?;
        Ok(agent.map(Arc::unwrap_or_clone))
    }

    async fn list_agent_views(
        &self,
        site: Option<SiteId>,
    ) -> Result<Vec<Arc<AgentView>>, ApiError> {
        self.check_disk_works()?;
        let wanted = |a: &&Arc<AgentView>| site.as_ref().is_none_or(|site| a.site == *site);
        let all = self.read_latest_state(|state| state.agents().filter(wanted).cloned().collect());
        let all: Vec<Arc<AgentView>> = all.await?;
        // Only the reconcilers need all reservations, and 100,000 of them take 9 MB.
        Ok(match site {
            Some(_) => all.iter().map(|agent| Arc::new(agent.without_plain_chats())).collect(),
            None => all,
        })
    }

    async fn report_heartbeat(&self, node: &NodeId) -> Result<bool, ApiError> {
        self.check_disk_works()?;
        Ok(Self::report_heartbeat(self, node).await?)
    }

    async fn read_cluster_view(&self) -> Result<ClusterView, ApiError> {
        self.check_disk_works()?;
        let view = self.read_latest_state(|state| {
            let placement = state.all_placements().map(|(role_shard, p)| (role_shard, p.clone()));
            ClusterView::new(state.all_nodes().cloned().collect(), placement.collect())
                .with_identity(state.identity())
        });
        Ok(view.await?)
    }

    async fn read_group_status(&self) -> Result<PresenceGroupStatus, ApiError> {
        self.check_disk_works()?;
        Ok(Self::read_group_status(self))
    }

    async fn read_system_time(&self) -> Result<Timestamp, ApiError> {
        Ok(SystemClock.now())
    }

    async fn change_voters(&self, change: MembershipChange) -> Result<VoterId, ApiError> {
        self.check_disk_works()?;
        Ok(Self::change_voters(self, change).await?)
    }
}

/// Converts the group's errors for other processes.
impl From<GroupError> for ApiError {
    fn from(error: GroupError) -> Self {
        match error {
            GroupError::Rejected(reason) => Self::InvalidState(reason),
            GroupError::Overloaded
            | GroupError::Timeout(_)
            | GroupError::Stopped
            | GroupError::DiskFails => Self::unavailable(error.to_string()),
            GroupError::Settings(_) | GroupError::Storage(_) | GroupError::Malformed(_) => {
                Self::Internal(error.to_string())
            }
        }
    }
}
