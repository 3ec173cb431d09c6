//! The last known state of all agents. It may be outdated: presence decides whether an agent has
//! capacity.

use frontdesk_core::ids::{AgentId, ConversationId, NodeId, SiteId};
use frontdesk_presence_core::{AgentStatus, AgentView, ReservationState};
use std::collections::HashMap;
use std::sync::Arc;

#[derive(Default)]
pub(crate) struct AgentViews {
    agents_by_site: HashMap<SiteId, HashMap<AgentId, Arc<AgentView>>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AgentUpdateEffect {
    /// Nothing has changed.
    Outdated,
    /// The agent may have more capacity than before, or serves other queues.
    Changed,
    /// The agent is offline. Its conversations must go to others.
    WentOffline,
}

impl AgentViews {
    /// Stores an agent's state, unless a newer one is known.
    pub(crate) fn update_agent(&mut self, view: Arc<AgentView>) -> AgentUpdateEffect {
        let agents = self.agents_by_site.entry(view.site.clone()).or_default();
        let previous = agents.get(&view.id);
        if previous.is_some_and(|known| known.revision >= view.revision) {
            return AgentUpdateEffect::Outdated;
        }
        let was_signed_in = previous.is_none_or(|known| known.status != AgentStatus::Offline);
        let went_offline = was_signed_in && view.status == AgentStatus::Offline;
        agents.insert(view.id, view);
        if went_offline { AgentUpdateEffect::WentOffline } else { AgentUpdateEffect::Changed }
    }

    pub(crate) fn find_agent(&self, site: &SiteId, agent: AgentId) -> Option<&Arc<AgentView>> {
        self.agents_by_site.get(site)?.get(&agent)
    }

    pub(crate) fn agents_of_site(&self, site: &SiteId) -> impl Iterator<Item = &Arc<AgentView>> {
        self.agents_by_site.get(site).into_iter().flat_map(HashMap::values)
    }

    pub(crate) fn all_agents(&self) -> Vec<Arc<AgentView>> {
        self.agents_by_site.values().flat_map(HashMap::values).cloned().collect()
    }

    /// The gateways that the agent is connected to.
    pub(crate) fn connected_gateways(&self, site: &SiteId, agent: AgentId) -> Vec<NodeId> {
        let view = self.find_agent(site, agent);
        view.map(|v| v.gateways.iter().map(|(node, _)| node.clone()).collect()).unwrap_or_default()
    }
}

pub(crate) fn has_active_reservation(view: &AgentView, conversation: ConversationId) -> bool {
    let mut reservations = view.reservations.iter();
    reservations.any(|r| r.conversation == conversation && r.state == ReservationState::Active)
}
