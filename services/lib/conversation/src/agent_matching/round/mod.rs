//! Matches one conversation after the other with an agent, and records each result in the round.

mod agent_choice;
mod agent_rejections;
mod request_constraints;
mod round_state;

pub(super) use round_state::MatchingRound;

use super::matching_rules::MatchingRules;
use super::request_classes::{CandidateIndex, RequestClassCandidates};
use super::requirements::next_relaxation_after;
use super::round_input::MatchRequest;
use super::round_outcome::{AgentRejection, MAX_RECORDED_VERDICTS, ProposedAssignment};
use request_constraints::RequestConstraints;
use round_state::AgentChoice;

impl<'a> MatchingRound<'a> {
    pub(super) fn match_request_with_agent(&mut self, request: &'a MatchRequest) {
        let queue = self.candidates_by_queue.index_of_queue(request);
        let records_trace = self.recorded_verdicts + self.candidates.len() <= MAX_RECORDED_VERDICTS;
        let no_open_candidate = self.open_candidates_by_queue[queue] == 0
            && request.entry.exclusive_agent(request.rules.wait_for_assignee).is_none();
        if no_open_candidate && !records_trace {
            // An agent who becomes free causes another round.
            return;
        }

        let constraints = self.determine_constraints(request, queue);
        let choice = self.choose_agent(&constraints);
        if choice.agent.is_some() || records_trace {
            self.record_trace(&constraints, &choice);
        }

        match choice.agent {
            Some(i) => self.assign_request(request, queue, i),
            None => {
                self.schedule_recheck(&constraints);
                self.save_slots_for_heavy_request(&constraints, &choice);
            }
        }
    }

    fn schedule_recheck(&mut self, constraints: &RequestConstraints<'_>) {
        let request = constraints.request;
        if self.open_candidates_by_queue[constraints.queue] == 0 {
            // An agent who becomes free causes another round.
            return;
        }

        let entry = &request.entry;
        let rules: &MatchingRules = &request.rules;
        let since = entry.waiting_since;
        let recheck_times = [
            entry
                .exclusive_agent(rules.wait_for_assignee)
                .map(|(_, until)| until)
                .filter(|_| constraints.reserved_for.is_some()),
            constraints
                .held_for_previous
                .map(|_| entry.waiting_for_previous_agent_since() + rules.wait_for_previous_agent),
            request
                .ask_again_at
                .filter(|_| constraints.is_too_soon_to_repeat && !entry.excluded_agents.is_empty()),
            next_relaxation_after(request, self.now.since(since)).map(|after| since + after),
        ];
        let recheck_times = recheck_times.into_iter().flatten().filter(|due| *due > self.now);
        self.outcome.recheck_at = recheck_times.chain(self.outcome.recheck_at).min();
    }

    fn assign_request(&mut self, request: &MatchRequest, queue: usize, i: CandidateIndex) {
        let weight = request.entry.weight;
        let was_open = self.candidates[i].can_get_offer();
        self.candidates[i].take_slots(weight);
        if was_open && !self.candidates[i].can_get_offer() {
            self.remove_open_candidate(i);
        }
        *self.assigned_by_candidate.entry((i, queue)).or_default() += 1;
        if let Some(active) = self.active_by_queue.get_mut(&queue) {
            *active += 1;
        }

        self.outcome.assignments.push(ProposedAssignment {
            conversation: request.entry.conversation,
            queue: request.queue.clone(),
            agent: self.candidates[i].id,
            weight,
        });
    }

    /// The agent can get no more offers in this round.
    fn remove_open_candidate(&mut self, i: CandidateIndex) {
        self.open_candidates -= 1;
        for (queue, open_candidates) in self.open_candidates_by_queue.iter_mut().enumerate() {
            // The list is sorted, because it was filled in the order of the candidates.
            if self.candidates_by_queue.candidates_of_queue(queue).binary_search(&i).is_ok() {
                *open_candidates -= 1;
            }
        }
    }

    /// If a conversation needs more slots than any agent has free now, the agent with the most free
    /// slots gets no lighter conversations in this round. Otherwise lighter conversations would
    /// always take the slots first.
    fn save_slots_for_heavy_request(
        &mut self,
        constraints: &RequestConstraints<'a>,
        choice: &AgentChoice,
    ) {
        let request = constraints.request;
        let weight = request.entry.weight;
        // A single slot is either free or not, so there is nothing to save.
        if weight <= 1 || constraints.is_queue_limit_reached {
            return;
        }

        let assigned = self.assignment_count();
        let key = constraints.class_key();
        let is_held = constraints.reserved_for.or(constraints.held_for_previous).is_some();
        let is_plain = !is_held && request.entry.excluded_agents.is_empty();
        let is_known = |class: &RequestClassCandidates| class.no_slots_saved_at == Some(assigned);
        if is_plain && self.classes.get(&key).is_some_and(is_known) {
            return;
        }

        let could_fit = |i: &CandidateIndex| {
            let candidate = &self.candidates[*i];
            let rejection = || {
                let mismatch = constraints.mismatch_of(candidate);
                self.rejection_reason(constraints, choice, (*i, mismatch))
            };
            candidate.can_get_offer()
                && candidate.agent.profile.capacity >= weight
                && rejection() == Some(AgentRejection::NoRoom)
        };
        let serving =
            self.candidates_by_queue.candidates_of_queue(constraints.queue).iter().copied();
        let reserved_for =
            constraints.reserved_for.and_then(|id| self.candidates_by_queue.index_of_agent(id));
        let agent_with_most_slots = reserved_for
            .into_iter()
            .chain(serving)
            .filter(could_fit)
            .max_by_key(|i| (self.candidates[*i].free_slots, *i));
        match agent_with_most_slots {
            Some(i) => {
                self.candidates[i].has_saved_slots = true;
                self.remove_open_candidate(i);
            }
            None if is_plain => {
                if let Some(class) = self.classes.get_mut(&key) {
                    class.no_slots_saved_at = Some(assigned);
                }
            }
            None => {}
        }
    }
}
