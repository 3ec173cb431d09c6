//! Simulates recorded live chats with another team or other settings.

use super::new_agent_shifts::simulated_agent_from_opening_hours;
use super::simulator::{
    QueueResult, RecordedArrival, RoutingStrategy, SimulatedAgent, SimulatedCentre, SimulatedQueue,
    SimulationResult, prepare_replay, results_by_queue,
};
use crate::reports::statistics::{AgentActivity, AgentConcurrency};
use crate::sites::configuration::SiteConfig;
use frontdesk_conversation::automation::queue_routes;
use frontdesk_conversation::automation::queue_routes::VisitContext;
use frontdesk_conversation::conversation_record::{ConversationRecord, Episode, EpisodeStart};
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_core::ids::{AgentId, ConversationId, QueueId};
use frontdesk_core::time::TimeRange;
use frontdesk_presence_core::AgentProfile;
use std::collections::{BTreeMap, BTreeSet};

/// The episodes of each conversation, each with its queue in the simulation.
pub type RoutedEpisodes = BTreeMap<ConversationId, Vec<(Episode, QueueId)>>;

/// The settings and the team of a simulation.
#[derive(Debug, Clone)]
pub struct ReplayScenario {
    pub period: TimeRange,
    pub site: SiteConfig,
    pub real_profiles: BTreeMap<AgentId, AgentProfile>,
    pub changed_profiles: BTreeMap<AgentId, AgentProfile>,
    pub absent_agents: BTreeSet<AgentId>,
    pub new_agents: Vec<AgentProfile>,
    /// Replaces the capacity of every agent.
    pub capacity: Option<u32>,
}

/// The result of the real chats, or of the simulated ones.
#[derive(Debug, Clone)]
pub struct TeamResult {
    pub agents: usize,
    pub queues: BTreeMap<QueueId, QueueResult>,
    /// The share of the agents' capacity that was taken while they were present.
    pub occupancy: Option<f64>,
    pub transfers: u64,
}

impl ReplayScenario {
    /// The live episodes of the period. The scenario's routes choose again where those of
    /// `real_site` have chosen. A queue that a page has named stays.
    pub fn route_episodes(
        &self,
        mut record: ConversationRecord,
        real_site: &SiteConfig,
    ) -> Vec<(Episode, QueueId)> {
        let period = self.period.0..self.period.1;
        record
            .episodes
            .retain(|one| one.start == EpisodeStart::Live && period.contains(&one.began_at));
        let Some(first) = record.episodes.first() else { return Vec::new() };
        let [real, chosen] = [real_site, &self.site].map(|site| choose_queue(site, &record, first));
        let was_routed = real == first.queue;
        let route = |mut episode: Episode| {
            episode.keep_only_live_part();
            let queue = if was_routed && episode.queue == real { &chosen } else { &episode.queue };
            let queue = queue_or_default(&self.site, queue);
            (episode, queue)
        };
        record.episodes.into_iter().map(route).collect()
    }

    /// Returns the real result, then the simulated one.
    pub fn compare_with_reality(&self, episodes: &RoutedEpisodes) -> [TeamResult; 2] {
        let site = &self.site;
        let mut arrivals = Vec::new();
        for (&conversation, episodes) in episodes {
            let episodes = episodes.iter();
            arrivals.extend(episodes.map(|(episode, queue)| RecordedArrival {
                conversation,
                episode,
                queue,
            }));
        }

        arrivals.sort_by_key(|arrival| arrival.episode.began_at);
        let (ids, real_team) = self.find_real_team(&arrivals);
        let recorded = prepare_replay(
            &arrivals,
            self.period.1,
            &ids,
            |queue| queue_or_default(site, queue),
            |queue| site.find_queue(queue).map_or(1, |queue| queue.weight),
        );

        let centre = build_simulated_centre(site, self.change_team(&ids, &real_team));
        let simulated = centre.simulate(&recorded.arrivals, &mut RoutingStrategy);
        let queues = recorded.arrivals.iter().map(|arrival| &arrival.queue);
        [
            self.summarize_result(&real_team, &recorded.arrival_queues, &recorded.real_result),
            self.summarize_result(&centre.agents, queues, &simulated),
        ]
    }

    fn summarize_result<'q>(
        &self,
        team: &[SimulatedAgent],
        arrival_queues: impl IntoIterator<Item = &'q QueueId>,
        result: &SimulationResult,
    ) -> TeamResult {
        let target = |queue: &QueueId| self.site.find_queue(queue)?.answer_within;
        let taken: u64 = result.busy_slot_millis.iter().sum();
        let present = total_present_slot_millis(team);
        TeamResult {
            agents: team.len(),
            queues: results_by_queue(arrival_queues, result, target),
            occupancy: (present > 0).then(|| taken as f64 / present as f64),
            transfers: result.transfers,
        }
    }

    fn find_real_team(
        &self,
        arrivals: &[RecordedArrival<'_>],
    ) -> (Vec<AgentId>, Vec<SimulatedAgent>) {
        let mut activity = AgentActivity::default();
        let mut served: BTreeMap<AgentId, BTreeSet<QueueId>> = BTreeMap::new();
        let mut assignments = Vec::new();
        for episode in arrivals.iter().map(|arrival| arrival.episode) {
            activity.add_episode(episode);
            for assignment in &episode.assignments {
                served.entry(assignment.agent).or_default().insert(assignment.queue.clone());
                let end = assignment.to.unwrap_or(assignment.from);
                assignments.push((assignment.agent, (assignment.from, end)));
            }
        }

        let concurrency = AgentConcurrency::from_conversation_times(assignments);
        // For a deleted account, capacity and queues are derived from the recorded work.
        let profile_from_records = |agent: AgentId| AgentProfile {
            capacity: u32::try_from(concurrency.max_concurrency(agent)).unwrap_or(u32::MAX).max(1),
            queues: served.get(&agent).into_iter().flatten().cloned().collect(),
            ..AgentProfile::default()
        };
        let simulated_agent = |(agent, shifts): (AgentId, Vec<TimeRange>)| {
            let profile = self.real_profiles.get(&agent).cloned();
            let profile = profile.unwrap_or_else(|| profile_from_records(agent));
            (agent, SimulatedAgent { profile, shifts })
        };
        activity.presence_periods().into_iter().map(simulated_agent).unzip()
    }

    fn change_team(&self, ids: &[AgentId], real_team: &[SimulatedAgent]) -> Vec<SimulatedAgent> {
        let present = ids.iter().zip(real_team).filter(|(id, _)| !self.absent_agents.contains(*id));
        let mut team = Vec::from_iter(present.map(|(id, agent)| SimulatedAgent {
            profile: self.changed_profiles.get(id).unwrap_or(&agent.profile).clone(),
            shifts: agent.shifts.clone(),
        }));
        for profile in &self.new_agents {
            team.push(simulated_agent_from_opening_hours(&self.site, profile, self.period));
        }
        if let Some(capacity) = self.capacity {
            team.iter_mut().for_each(|agent| agent.profile.capacity = capacity);
        }
        team
    }
}

fn choose_queue(site: &SiteConfig, record: &ConversationRecord, first: &Episode) -> QueueId {
    let facts = &record.routing_facts;
    let visit = VisitContext {
        page: &facts.page,
        language: &record.language,
        attributes: &facts.attributes,
        text: &facts.first_message,
        channel: &record.channel,
        now: first.began_at,
        calendars: &site.calendars,
    };
    let chosen = queue_routes::choose_route(&site.routes, &visit).route;
    chosen.map_or(&site.default_queue, |route| &route.queue).clone()
}

/// Returns the queue to use, because the recorded queue may no longer exist.
fn queue_or_default(site: &SiteConfig, queue: &QueueId) -> QueueId {
    if site.find_queue(queue).is_some() { queue.clone() } else { site.default_queue.clone() }
}

/// The agents' total capacity: slots × milliseconds of presence.
fn total_present_slot_millis(agents: &[SimulatedAgent]) -> u64 {
    let agent_capacity = |agent: &SimulatedAgent| -> u64 {
        let length = |(from, to): &TimeRange| to.since(*from).get();
        agent.shifts.iter().map(length).sum::<u64>() * u64::from(agent.profile.capacity)
    };
    agents.iter().map(agent_capacity).sum()
}

fn build_simulated_centre(site: &SiteConfig, agents: Vec<SimulatedAgent>) -> SimulatedCentre {
    let queue = |queue: &QueueConfig| {
        let hours = site.opening_hours_of_queue(queue).cloned();
        let priority_minutes = queue.priority_minutes;
        let weight = queue.weight;
        let wrap_up = queue.wrap_up;
        let rules = queue.rules.clone();
        let limits = queue.limits.clone();
        (
            queue.id.clone(),
            SimulatedQueue { priority_minutes, weight, wrap_up, rules, hours, limits },
        )
    };
    SimulatedCentre::new(site.queues.iter().map(queue).collect(), agents)
}
