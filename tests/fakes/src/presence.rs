//! A fake `presence`: the state machine of the group, without Raft.

use crate::{Calls, demo_site, test_gateway_id};
use async_trait::async_trait;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AgentId, ConnectionId, SiteId};
use frontdesk_presence_core::{
    AgentKey, AgentProfile, AgentStatus, AgentView, NodeRole, PresenceAction, PresenceCommand,
    PresenceReply, PresenceState, RequestId,
};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::presence::{Presence, PresenceChange};
use frontdesk_runtime::clock::Clock;
use parking_lot::Mutex;
use std::sync::Arc;
use tokio::sync::broadcast;
use uuid::Uuid;

pub struct FakePresence {
    calls: Arc<Calls>,
    clock: Arc<dyn Clock>,
    /// With the index of the last command.
    state: Mutex<(PresenceState, u64)>,
    changes: broadcast::Sender<PresenceChange>,
}

impl FakePresence {
    pub(crate) fn new(calls: Arc<Calls>, clock: Arc<dyn Clock>) -> Self {
        let changes = broadcast::channel(256).0;
        let presence = Self { calls, clock, state: Mutex::default(), changes };
        let node = test_gateway_id();
        let role = NodeRole::Gateway;
        let address = "".into();
        presence.expect_action(PresenceAction::JoinNode {
            node,
            role,
            address,
            delivery_key: None,
            newest_format: DataFormat::NEWEST,
        });
        presence
    }

    /// The key of an agent of the demo site.
    pub fn key_of(agent: AgentId) -> AgentKey {
        AgentKey { site: demo_site(), agent }
    }

    fn apply_action(&self, action: PresenceAction) -> PresenceReply {
        let (state, index) = &mut *self.state.lock();
        *index += 1;
        let request = RequestId::from_uuid(Uuid::now_v7());
        let proposed_at = self.clock.now();
        let applied = state.apply_command(*index, PresenceCommand { request, proposed_at, action });
        applied.changed_agents.into_iter().for_each(|agent| self.announce(agent));
        applied.reply
    }

    /// Applies a command that presence must not refuse.
    pub fn expect_action(&self, action: PresenceAction) {
        let reply = self.apply_action(action);
        assert!(!matches!(reply, PresenceReply::Rejected(_)), "{reply}");
    }

    /// Sends a view to the subscribers, whether it is current or not.
    pub fn announce(&self, agent: Arc<AgentView>) {
        let _ = self.changes.send(PresenceChange { agent });
    }

    /// The agent connects and goes online.
    pub fn connect_agent(&self, agent: AgentId, profile: AgentProfile) {
        let key = Self::key_of(agent);
        let gateway = test_gateway_id();
        let connection = ConnectionId::from_uuid(agent.as_uuid());
        self.expect_action(PresenceAction::Connect { key, profile, gateway, connection });
        self.set_status(agent, AgentStatus::Online);
    }

    pub fn disconnect_agent(&self, agent: AgentId) {
        let key = Self::key_of(agent);
        let gateway = test_gateway_id();
        let connection = ConnectionId::from_uuid(agent.as_uuid());
        self.expect_action(PresenceAction::Disconnect { key, gateway, connection });
    }

    pub fn set_status(&self, agent: AgentId, status: AgentStatus) {
        let key = Self::key_of(agent);
        let reason = "".into();
        self.expect_action(PresenceAction::SetStatus { key, status, reason });
    }

    pub fn agent_view(&self, agent: AgentId) -> Arc<AgentView> {
        self.state.lock().0.find_agent(&Self::key_of(agent)).unwrap().clone()
    }

    pub fn agent_views(&self) -> Vec<Arc<AgentView>> {
        self.state.lock().0.agents().cloned().collect()
    }

    /// The connections of all agents.
    pub fn connection_count(&self) -> u32 {
        self.agent_views().iter().flat_map(|view| &view.gateways).map(|(_, count)| count).sum()
    }
}

#[async_trait]
impl Presence for FakePresence {
    async fn propose_action(&self, action: PresenceAction) -> Result<PresenceReply, ApiError> {
        self.calls.answer("presence", "propose_action", || Ok(self.apply_action(action))).await
    }

    async fn find_agent(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Option<AgentView>, ApiError> {
        let key = AgentKey { site: site.clone(), agent };
        let view = self.state.lock().0.find_agent(&key).map(|view| AgentView::clone(view));
        self.calls.answer("presence", "find_agent_view", || Ok(view)).await
    }

    async fn list_agents(&self, site: Option<&SiteId>) -> Result<Vec<Arc<AgentView>>, ApiError> {
        let mut views = self.agent_views();
        views.retain(|view| site.is_none_or(|site| view.site == *site));
        self.calls.answer("presence", "list_agent_views", || Ok(views)).await
    }

    fn subscribe_presence_changes(&self) -> broadcast::Receiver<PresenceChange> {
        self.changes.subscribe()
    }
}
