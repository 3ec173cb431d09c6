//! Builds a board from the data of the other roles, without a clock or any calls.

use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_conversation_rpc::api::queueing::QueueView;
use frontdesk_core::ids::QueueId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::team::team_roster::TeamRoster;
use frontdesk_desk_rpc::convert::queue_view_to_proto;
use frontdesk_desk_rpc::statistics::QueueDayCounts;
use frontdesk_presence_core::{AgentStatus, AgentView};
use frontdesk_proto::v1;
use std::collections::HashMap;
use std::sync::Arc;

/// All watchers of a site share it.
pub(crate) struct SiteBoard {
    pub(crate) loaded_at: Timestamp,
    /// Has neither the time nor agents.
    pub(crate) figures: v1::BoardPush,
    pub(crate) roster: Arc<TeamRoster>,
}

/// The data of the other roles about a site.
pub(crate) struct BoardData {
    pub(crate) loaded_at: Timestamp,
    pub(crate) config: Arc<SiteConfig>,
    pub(crate) queues: Vec<QueueView>,
    pub(crate) roster: Arc<TeamRoster>,
    pub(crate) day_counts: Arc<HashMap<QueueId, QueueDayCounts>>,
}

pub(crate) fn build_board(data: BoardData) -> SiteBoard {
    let online = data.roster.all_members().filter(|agent| agent.status == AgentStatus::Online);
    let figures = v1::BoardPush {
        queues: data.queues.iter().map(|view| build_board_queue(view, &data)).collect(),
        time_zone: data.config.time_zone_of_today().to_owned(),
        agents_online: saturating_u32(online.count()),
        ..Default::default()
    };
    SiteBoard { loaded_at: data.loaded_at, figures, roster: data.roster.clone() }
}

fn build_board_queue(view: &QueueView, data: &BoardData) -> v1::BoardQueue {
    let id = &view.queue.queue;
    let config = data.config.find_queue(id);
    let hours = config.and_then(|config| data.config.opening_hours_of_queue(config));
    let counts = data.day_counts.get(id).copied().unwrap_or_default();
    let count_agents = |status: AgentStatus| {
        let has_status = |agent: &&AgentView| is_agent_present(agent) && agent.status == status;
        saturating_u32(
            data.roster
                .all_members()
                .filter(has_status)
                .filter(|agent| agent.serves_queue(id))
                .count(),
        )
    };
    v1::BoardQueue {
        state: Some(queue_view_to_proto(view)),
        assigned: view.assigned,
        agents_online: count_agents(AgentStatus::Online),
        agents_busy: count_agents(AgentStatus::Busy),
        agents_away: count_agents(AgentStatus::Away),
        free_slots: count_free_conversation_slots(id, config, &data.roster),
        is_open: hours.is_none_or(|hours| hours.is_open(data.loaded_at)),
        answered_in_time: counts.answered_in_time,
        new: counts.new,
        replied: counts.replied,
        missed: counts.missed,
    }
}

fn is_agent_present(agent: &AgentView) -> bool {
    agent.status != AgentStatus::Offline && agent.is_reachable()
}

/// The number of chats that the agents of a queue could still take.
fn count_free_conversation_slots(
    id: &QueueId,
    config: Option<&QueueConfig>,
    roster: &TeamRoster,
) -> u32 {
    let rules = config.map(|config| config.rules.clone()).unwrap_or_default();
    let weight = config.map_or(1, |config| config.weight);
    rules.count_free_conversation_slots(id, weight, roster.all_members())
}

pub(crate) fn saturating_u32(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}
