//! Small values that the tests of several modules need.

use frontdesk_core::ids::{AgentId, QueueId};
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::skills::Skills;
use frontdesk_presence_core::{AgentProfile, AgentStatus, AgentView};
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
