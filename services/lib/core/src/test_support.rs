//! Small values that the tests of several modules need.

use frontdesk_core::agent_matching::MatchRequest;
use frontdesk_core::conversation::{ContactStatus, QueueArrival, QueuedReason};
use frontdesk_core::ids::{AgentId, ConversationId, QueueId, Seq};
use frontdesk_core::presence::{AgentProfile, AgentStatus, AgentView};
use frontdesk_core::queue::WaitingConversation;
use frontdesk_core::skills::Skills;
use frontdesk_core::time::Timestamp;
use std::sync::Arc;
use uuid::Uuid;

pub(crate) fn at_secs(secs: u64) -> Timestamp {
    Timestamp::from_millis(secs * 1_000)
}

pub(crate) fn agent_id(id: u128) -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(id))
}

pub(crate) fn queue_id(name: &str) -> QueueId {
    name.parse().unwrap()
}

pub(crate) fn skills(all: &[(&str, u8)]) -> Skills {
    all.iter().map(|&(name, level)| (name.parse().unwrap(), level.try_into().unwrap())).collect()
}

/// A connected agent who serves `sales`.
pub(crate) fn agent_view(id: u128, capacity: u32, load: u32, status: AgentStatus) -> AgentView {
    let profile = AgentProfile { capacity, queues: vec![queue_id("sales")], ..Default::default() };
    let offline =
        AgentView::new_offline("shop".parse().unwrap(), agent_id(id), profile, at_secs(0));
    let gateways = vec![("gw-1".parse().unwrap(), 1)];
    AgentView { status, used_slots: load, gateways, revision: 1, ..offline }
}

pub(crate) fn waiting_request(id: u128, since: u64) -> MatchRequest {
    MatchRequest {
        queue: queue_id("sales"),
        entry: WaitingConversation {
            conversation: ConversationId::from_uuid(Uuid::from_u128(id)),
            version: Seq::new(1),
            waiting_since: at_secs(since),
            arrival: QueueArrival { at: at_secs(since), reason: QueuedReason::Started },
            contact_status: ContactStatus::NotRequested,
            priority_minutes: 0,
            extra_priority_minutes: 0,
            weight: 1,
            excluded_agents: vec![],
            reserved_for: None,
            previous_agent: None,
            transfer_skills: Skills::default(),
            language: None,
        },
        ask_again_at: None,
        rules: Arc::default(),
    }
}
