//! Builds a board from the data of the other roles, without a clock or any calls. Its size is
//! bounded, however large the site is.

use frontdesk_core::ids::QueueId;
use frontdesk_core::presence::{AgentStatus, AgentView};
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::{agent_view_to_agent_state, timestamp_to_proto};
use frontdesk_proto::v1;
use frontdesk_rpc::{
    QueueConfig, QueueDayCounts, QueueView, SiteConfig, convert::queue_view_to_proto,
};
use prost::Message as _;
use std::cmp::Reverse;
use std::collections::HashMap;
use std::sync::Arc;

/// Maximum number of agents on a board. Available agents come first.
const MAX_BOARD_AGENTS: usize = 2_000;
/// Maximum size of a board in bytes. Even three times as much, which JSON may need, stays below the
/// hard limit of an outbox. 2,000 agents of 130 bytes take 260 KB.
const MAX_BOARD_BYTES: usize = 512 * 1024;

/// The data of the other roles about a site.
pub(super) struct BoardData {
    pub(super) loaded_at: Timestamp,
    pub(super) config: Arc<SiteConfig>,
    pub(super) queues: Vec<QueueView>,
    pub(super) agents: Vec<Arc<AgentView>>,
    pub(super) day_counts: Arc<HashMap<QueueId, QueueDayCounts>>,
}

pub(super) fn build_board(data: BoardData) -> v1::BoardPush {
    let queues = data.queues.iter().map(|view| build_board_queue(view, &data)).collect();
    let mut board = v1::BoardPush {
        at: Some(timestamp_to_proto(data.loaded_at)),
        queues,
        time_zone: data.config.time_zone_of_today().to_owned(),
        agents: build_board_agents(data.agents),
    };
    while board.encoded_len() > MAX_BOARD_BYTES && !board.agents.is_empty() {
        board.agents.truncate(board.agents.len() / 2);
    }
    board
}

fn build_board_queue(view: &QueueView, data: &BoardData) -> v1::BoardQueue {
    let id = &view.queue.queue;
    let config = data.config.find_queue(id);
    let hours = config.and_then(|config| data.config.opening_hours_of_queue(config));
    let counts = data.day_counts.get(id).copied().unwrap_or_default();
    let count_agents = |status: AgentStatus| {
        let has_status =
            |agent: &&Arc<AgentView>| is_agent_present(agent) && agent.status == status;
        saturating_u32(
            data.agents.iter().filter(has_status).filter(|agent| agent.serves_queue(id)).count(),
        )
    };
    v1::BoardQueue {
        state: Some(queue_view_to_proto(view)),
        assigned: view.assigned,
        agents_online: count_agents(AgentStatus::Online),
        agents_busy: count_agents(AgentStatus::Busy),
        agents_away: count_agents(AgentStatus::Away),
        free_slots: count_free_conversation_slots(id, config, &data.agents),
        is_open: hours.is_none_or(|hours| hours.is_open(data.loaded_at)),
        answered_in_time: counts.answered_in_time,
        arrivals: counts.arrivals,
        served: counts.served,
        abandoned: counts.abandoned,
    }
}

fn is_agent_present(agent: &AgentView) -> bool {
    agent.status != AgentStatus::Offline && agent.is_reachable()
}

/// The number of chats that the agents of a queue could still take.
fn count_free_conversation_slots(
    id: &QueueId,
    config: Option<&QueueConfig>,
    agents: &[Arc<AgentView>],
) -> u32 {
    let rules = config.map(|config| config.rules.clone()).unwrap_or_default();
    let weight = config.map_or(1, |config| config.weight);
    rules.count_free_conversation_slots(id, weight, agents.iter().map(Arc::as_ref))
}

/// Available agents first, then sorted by name.
fn build_board_agents(mut agent_views: Vec<Arc<AgentView>>) -> Vec<v1::BoardAgent> {
    agent_views.sort_by_key(|agent| {
        let is_online = agent.status != AgentStatus::Offline;
        (Reverse(is_online), agent.profile.name.clone(), agent.id)
    });
    agent_views.truncate(MAX_BOARD_AGENTS);
    let board_agents = agent_views.iter().map(|agent| v1::BoardAgent {
        state: Some(agent_view_to_agent_state(agent)),
        conversation_count: agent.count_active_chats(),
    });
    board_agents.collect()
}

fn saturating_u32(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}
