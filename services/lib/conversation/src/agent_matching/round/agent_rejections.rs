//! Finds out why agents do not get a conversation, and records the reasons in the trace.

use super::request_constraints::RequestConstraints;
use super::round_state::{AgentChoice, MatchingRound};
use crate::agent_matching::request_classes::CandidateIndex;
use crate::agent_matching::round_outcome::{AgentRejection, AgentVerdict, MatchTrace};
use frontdesk_core::ids::AgentId;
use std::sync::Arc;

impl<'a> MatchingRound<'a> {
    pub(super) fn record_trace(
        &mut self,
        constraints: &RequestConstraints<'a>,
        choice: &AgentChoice,
    ) {
        let mismatches = self.mismatches_of_request_class(constraints);
        let verdict = |i: CandidateIndex| match self.rejection_reason(
            constraints,
            choice,
            (i, mismatches[i]),
        ) {
            Some(reason) => AgentVerdict::Rejected(reason),
            None if Some(i) == choice.agent => AgentVerdict::Chosen,
            None => AgentVerdict::Rejected(AgentRejection::Outranked),
        };

        let indexed_candidates = self.candidates.iter().enumerate();
        let candidates: Vec<_> =
            indexed_candidates.map(|(i, candidate)| (candidate.id, verdict(i))).collect();
        let chosen = |c: &&(AgentId, AgentVerdict)| c.1 == AgentVerdict::Chosen;
        debug_assert_eq!(
            candidates.iter().filter(chosen).count(),
            usize::from(choice.agent.is_some()),
            "the chosen agent has no reason for a rejection"
        );
        if choice.agent.is_none() {
            self.recorded_verdicts += candidates.len();
        }

        self.outcome.traces.push(MatchTrace {
            conversation: constraints.request.entry.conversation,
            required_skills: constraints.requirements.combined_skills(),
            language: constraints.requirements.language.cloned(),
            candidates,
        });
    }

    pub(super) fn rejection_reason(
        &self,
        constraints: &RequestConstraints<'_>,
        choice: &AgentChoice,
        (i, mismatch): (CandidateIndex, Option<AgentRejection>),
    ) -> Option<AgentRejection> {
        let candidate = &self.candidates[i];
        if let Some(target) = constraints.reserved_for {
            // A transfer may name an agent who does not serve the queue.
            if target != candidate.id {
                return Some(AgentRejection::HeldForTarget);
            }
        } else {
            if mismatch.is_some() {
                return mismatch;
            }
            if constraints.held_for_previous.is_some_and(|previous| previous != candidate.id) {
                return Some(AgentRejection::HeldForPrevious);
            }
        }
        if constraints.is_queue_limit_reached {
            return Some(AgentRejection::QueueLimitReached);
        }

        let is_excluded = constraints.request.entry.excluded_agents.contains(&candidate.id);
        if candidate.is_online && constraints.reserved_for.is_none() && is_excluded {
            if choice.has_other_candidates {
                return Some(AgentRejection::Excluded);
            }
            if constraints.is_too_soon_to_repeat {
                return Some(AgentRejection::AskedJustNow);
            }
        }
        self.unavailability_reason(constraints, i)
    }

    /// Why each agent is not suitable for a class, even with free slots. Computed once for all
    /// conversations of the class.
    fn mismatches_of_request_class(
        &mut self,
        constraints: &RequestConstraints<'a>,
    ) -> Arc<[Option<AgentRejection>]> {
        let all_mismatches =
            || self.candidates.iter().map(|c| constraints.mismatch_of(c)).collect();
        let key = constraints.class_key();
        self.mismatches_by_class.entry(key).or_insert_with(all_mismatches).clone()
    }

    /// Why this agent cannot be asked now. The other agents do not matter.
    pub(super) fn unavailability_reason(
        &self,
        constraints: &RequestConstraints<'_>,
        i: CandidateIndex,
    ) -> Option<AgentRejection> {
        let candidate = &self.candidates[i];
        if !candidate.is_online {
            return Some(AgentRejection::NotOnline);
        }
        if candidate.has_saved_slots {
            return Some(AgentRejection::SavedForHeavier);
        }
        if self.is_agent_limit_reached(constraints, i) {
            return Some(AgentRejection::AgentLimitReached);
        }
        (candidate.free_slots < constraints.request.entry.weight).then_some(AgentRejection::NoRoom)
    }

    /// Whether an agent has as many conversations of the queue as allowed.
    fn is_agent_limit_reached(
        &self,
        constraints: &RequestConstraints<'_>,
        i: CandidateIndex,
    ) -> bool {
        let RequestConstraints { request, queue, .. } = *constraints;
        let candidate = &self.candidates[i];
        if !candidate.has_own_queue_limits && request.rules.max_per_agent.is_none() {
            return false;
        }

        let limit = candidate.agent.queue_limit(&request.queue, request.rules.max_per_agent);
        limit.is_some_and(|limit| {
            let assigned = self.assigned_by_candidate.get(&(i, queue)).copied().unwrap_or_default();
            candidate.count_conversations_with_wrap_up(&request.queue).saturating_add(assigned)
                >= limit
        })
    }
}
