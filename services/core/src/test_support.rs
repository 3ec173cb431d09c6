//! Small values that the tests of several modules need.

use crate::ids::{AgentId, QueueId};
use crate::matching::skills::Skills;
use crate::presence::{AgentProfile, AgentStatus, AgentView};
use crate::time::Timestamp;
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
    AgentView {
        site: "shop".parse().unwrap(),
        id: agent_id(id),
        profile: AgentProfile {
            capacity,
            queues: vec![queue_id("sales")],
            ..AgentProfile::default()
        },
        status,
        status_reason: "".into(),
        status_since: at_secs(0),
        used_slots: load,
        reservations: vec![],
        idle_since: at_secs(0),
        last_assigned_at: at_secs(0),
        missed_offers: 0,
        omitted_chats: 0,
        on_call: false,
        gateways: vec![("gw-1".parse().unwrap(), 1)],
        revision: 1,
    }
}
