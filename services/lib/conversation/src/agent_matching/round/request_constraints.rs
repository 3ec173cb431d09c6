//! Determines what a conversation requires now, and which limits of its queue are reached.

use super::round_state::MatchingRound;
use crate::agent_matching::candidate_state::CandidateState;
use crate::agent_matching::matching_rules::MatchingRules;
use crate::agent_matching::request_classes::{CandidateIndex, RequestClassKey};
use crate::agent_matching::requirements::{
    ConversationRequirements, CurrentRequirements, current_requirements,
};
use crate::agent_matching::round_input::MatchRequest;
use crate::agent_matching::round_outcome::AgentRejection;
use frontdesk_core::ids::AgentId;
use frontdesk_core::language::Language;

/// The current requirements of one conversation.
pub(super) struct RequestConstraints<'r> {
    pub(super) request: &'r MatchRequest,
    pub(super) queue: usize,
    pub(super) requirements: CurrentRequirements<'r>,
    /// The target agent of a transfer, while the conversation is reserved for that agent.
    pub(super) reserved_for: Option<AgentId>,
    /// The previous agent, while the conversation waits for that agent.
    pub(super) held_for_previous: Option<AgentId>,
    /// All agents together have as many conversations of the queue as allowed.
    pub(super) is_queue_limit_reached: bool,
    pub(super) is_too_soon_to_repeat: bool,
}

impl<'r> RequestConstraints<'r> {
    pub(super) fn class_key(&self) -> RequestClassKey<'r> {
        RequestClassKey::new(self.queue, self.request, &self.requirements)
    }

    pub(super) fn mismatch_of(&self, candidate: &CandidateState<'_>) -> Option<AgentRejection> {
        requirement_mismatch_reason(candidate, self.request, &self.requirements)
    }
}

impl<'a> MatchingRound<'a> {
    pub(super) fn determine_constraints(
        &mut self,
        request: &'a MatchRequest,
        queue: usize,
    ) -> RequestConstraints<'a> {
        let entry = &request.entry;
        let rules: &MatchingRules = &request.rules;
        let now = self.now;
        let requirements = self.requirements_of_request(request, queue);
        let signed_in_candidate = |id: &AgentId| {
            self.candidates_by_queue
                .index_of_agent(*id)
                .map(|i| &self.candidates[i])
                .filter(|candidate| candidate.is_signed_in())
        };

        let reserved_for = entry
            .exclusive_agent(rules.wait_for_assignee)
            .filter(|(_, until)| now < *until)
            .map(|(agent, _)| agent);
        let is_held =
            now < entry.waiting_for_previous_agent_since() + rules.wait_for_previous_agent;
        let held_for_previous =
            entry.previous_agent.filter(|id| is_held && !entry.excluded_agents.contains(id));
        let is_suitable = |id: &AgentId| {
            signed_in_candidate(id).is_some_and(|candidate| {
                requirement_mismatch_reason(candidate, request, &requirements).is_none()
            })
        };

        // A conversation waits for an assignee who is offline. A transfer does not.
        let is_worth_waiting_for =
            |id: &AgentId| entry.arrival.has_turned_live() || signed_in_candidate(id).is_some();
        RequestConstraints {
            request,
            queue,
            reserved_for: reserved_for.filter(is_worth_waiting_for),
            held_for_previous: held_for_previous.filter(is_suitable),
            is_queue_limit_reached: self.is_queue_limit_reached(request, queue),
            is_too_soon_to_repeat: request.ask_again_at.is_some_and(|at| now < at),
            requirements,
        }
    }

    fn requirements_of_request(
        &mut self,
        request: &'a MatchRequest,
        queue: usize,
    ) -> CurrentRequirements<'a> {
        let candidates = &self.candidates;
        let candidates_by_queue = &self.candidates_by_queue;
        let known_classes = &mut self.fulfillable_classes;
        let all =
            ConversationRequirements::from_waiting_conversation(&request.rules, &request.entry);
        let is_fulfillable = |step: Option<usize>, language: Option<&'a Language>| {
            let requirements = all.requirements_at_step(step, language);
            let has = |i: &CandidateIndex| {
                candidates[*i].is_signed_in()
                    && requirement_mismatch_reason(&candidates[*i], request, &requirements)
                        .is_none()
            };
            let key = RequestClassKey::new(queue, request, &requirements);
            *known_classes
                .entry(key)
                .or_insert_with(|| candidates_by_queue.candidates_of_queue(queue).iter().any(has))
        };
        current_requirements(all, self.now.since(request.entry.waiting_since), is_fulfillable)
    }

    fn is_queue_limit_reached(&mut self, request: &MatchRequest, queue: usize) -> bool {
        let Some(max) = request.rules.max_active else { return false };
        let candidates = &self.candidates;
        let count = || {
            candidates
                .iter()
                .map(|candidate| candidate.count_active_conversations(&request.queue))
                .sum()
        };
        *self.active_by_queue.entry(queue).or_insert_with(count) >= max
    }
}

/// Why an agent is not suitable for a conversation, even with free slots.
pub(super) fn requirement_mismatch_reason(
    candidate: &CandidateState<'_>,
    request: &MatchRequest,
    requirements: &CurrentRequirements<'_>,
) -> Option<AgentRejection> {
    if !candidate.agent.serves_queue(&request.queue) {
        return Some(AgentRejection::NotServing);
    }
    requirements.skill_or_language_mismatch(candidate.agent)
}
