//! Describes an agent to a receiver that knows an earlier state. An agent has up to 100
//! reservations, and a command changes one of them.

use super::agent_view::AgentView;
use frontdesk_core::ids::ConversationId;
use serde::{Deserialize, Serialize};

#[derive(Debug, Serialize, Deserialize)]
pub struct AgentDelta {
    /// Has only the new and the changed reservations.
    pub partial_view: AgentView,
    pub released: Vec<ConversationId>,
}

impl AgentDelta {
    pub fn between_views(known: Option<&AgentView>, mut view: AgentView) -> Self {
        let mut current = std::mem::take(&mut view.reservations).into_iter().peekable();
        let mut released = Vec::new();
        for old in known.iter().flat_map(|known| &known.reservations) {
            match current.next_if(|new| new.conversation == old.conversation) {
                Some(new) if new == *old => {}
                Some(new) => view.reservations.push(new),
                None => released.push(old.conversation),
            }
        }
        view.reservations.extend(current);
        Self { partial_view: view, released }
    }

    pub fn apply_to_view(self, known: Option<&AgentView>) -> AgentView {
        let mut reservations = known.map(|known| known.reservations.clone()).unwrap_or_default();
        reservations.retain(|old| !self.released.contains(&old.conversation));
        for new in self.partial_view.reservations {
            match reservations.iter_mut().find(|old| old.conversation == new.conversation) {
                Some(old) => *old = new,
                None => reservations.push(new),
            }
        }
        reservations.shrink_to_fit();
        AgentView { reservations, ..self.partial_view }
    }
}
