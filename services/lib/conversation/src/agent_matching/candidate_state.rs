//! An agent within a round: the free slots, and the rank among the others.

use super::matching_rules::{MatchingRules, SelectionPolicy, count_active_conversations};
use super::round_input::{AgentCandidate, MatchRequest};
use frontdesk_core::ids::{AgentId, QueueId};
use frontdesk_presence_core::{AgentStatus, AgentView, ReservationState};

/// Copies the fields that a trace reads of every agent, because each view may cost a cache miss.
pub(super) struct CandidateState<'a> {
    pub(super) agent: &'a AgentView,
    pub(super) id: AgentId,
    pub(super) has_own_queue_limits: bool,
    pending_queues: &'a [QueueId],
    pub(super) is_online: bool,
    /// Taken slots, including those of this round.
    taken_slots: u64,
    /// Free slots, without those that this round has taken.
    pub(super) free_slots: u32,
    /// Open offers, including those of this round.
    open_offers: u32,
    /// The agent's slots are saved for a heavier conversation.
    pub(super) has_saved_slots: bool,
}

/// The agent with the smallest rank is asked first. Agents without a connection come last.
pub(super) type CandidateRank = (bool, usize, [u64; 3], AgentId);

impl<'a> CandidateState<'a> {
    pub(super) fn new(candidate: &'a AgentCandidate) -> Self {
        let agent: &AgentView = &candidate.agent;
        let open_offers =
            agent.reservations.iter().filter(|r| matches!(r.state, ReservationState::Reserved(_)));
        Self {
            agent,
            id: agent.id,
            has_own_queue_limits: !agent.profile.queue_limits.is_empty(),
            pending_queues: &candidate.pending_queues,
            is_online: agent.is_online(),
            taken_slots: u64::from(agent.used_slots) + u64::from(candidate.pending_slots),
            free_slots: agent.free_slots().saturating_sub(candidate.pending_slots),
            open_offers: u32::try_from(open_offers.count() + candidate.pending_queues.len())
                .unwrap_or(u32::MAX),
            has_saved_slots: false,
        }
    }

    /// Whether the agent is signed in. The status may be Online, Busy or Away.
    pub(super) fn is_signed_in(&self) -> bool {
        self.agent.status != AgentStatus::Offline
    }

    /// Whether the agent can still get an offer in this round.
    pub(super) fn can_get_offer(&self) -> bool {
        self.free_slots > 0 && !self.has_saved_slots
    }

    pub(super) fn take_slots(&mut self, weight: u32) {
        self.free_slots = self.free_slots.saturating_sub(weight);
        self.taken_slots += u64::from(weight);
        self.open_offers = self.open_offers.saturating_add(1);
    }

    /// Conversations of the queue that the agent had before the round, including those in wrap-up.
    pub(super) fn count_conversations_with_wrap_up(&self, queue: &QueueId) -> u32 {
        let pending = self.pending_queues.iter().filter(|of| *of == queue).count();
        u32::try_from(self.agent.reservations_counted_for_limit(queue).count() + pending)
            .unwrap_or(u32::MAX)
    }

    /// The same without wrap-up. This number counts for `max_active`.
    pub(super) fn count_active_conversations(&self, queue: &QueueId) -> u32 {
        let pending = self.pending_queues.iter().filter(|of| *of == queue).count();
        count_active_conversations(self.agent, queue)
            .saturating_add(u32::try_from(pending).unwrap_or(u32::MAX))
    }

    /// Share of the capacity in use, in millionths.
    fn load_millionths(&self) -> u64 {
        self.taken_slots * 1_000_000 / u64::from(self.agent.profile.capacity.max(1))
    }

    /// A rank never decreases within a round.
    pub(super) fn rank_for_request(&self, request: &MatchRequest) -> CandidateRank {
        let agent = self.agent;
        let rules: &MatchingRules = &request.rules;
        let queue_rank = agent.queue_preference_rank(&request.queue).unwrap_or(usize::MAX);
        let load = self.load_millionths();
        let idle_since = agent.idle_since.as_millis();
        let by_policy = match rules.policy {
            SelectionPolicy::LeastLoaded => [0, load, idle_since],
            SelectionPolicy::LongestIdle => [0, idle_since, load],
            SelectionPolicy::BestProficiency => {
                let proficiency =
                    rules.skill_requirements.initially_required_skills().map_or(0, |skills| {
                        agent.profile.skills.proficiency_in_required_skills(skills)
                    });
                [u64::from(u32::MAX - proficiency), load, idle_since]
            }
            SelectionPolicy::RoundRobin => {
                [u64::from(self.open_offers), agent.last_assigned_at.as_millis(), load]
            }
        };
        (agent.gateways.is_empty(), queue_rank, by_policy, agent.id)
    }
}
