//! Chooses the agent for a conversation: the target of its transfer, its previous agent, or the
//! best-ranked suitable one.

use super::request_constraints::RequestConstraints;
use super::round_state::{AgentChoice, MatchingRound};
use crate::agent_matching::candidate_state::CandidateRank;
use crate::agent_matching::request_classes::{CandidateIndex, RequestClassCandidates};
use frontdesk_core::ids::AgentId;

impl<'a> MatchingRound<'a> {
    pub(super) fn choose_agent(&mut self, constraints: &RequestConstraints<'a>) -> AgentChoice {
        let request = constraints.request;
        let no_choice = AgentChoice { agent: None, has_other_candidates: false };
        if constraints.is_queue_limit_reached {
            return no_choice;
        }

        let available = |id: AgentId| {
            let found = self.candidates_by_queue.index_of_agent(id);
            found.filter(|i| self.unavailability_reason(constraints, *i).is_none())
        };
        if let Some(only_agent) = constraints.reserved_for.or(constraints.held_for_previous) {
            return AgentChoice { agent: available(only_agent), ..no_choice };
        }

        let excluded = &request.entry.excluded_agents;
        let suitable = |id: AgentId| {
            available(id).filter(|i| constraints.mismatch_of(&self.candidates[*i]).is_none())
        };
        let previous_agent = request.entry.previous_agent.filter(|id| !excluded.contains(id));
        let previous_candidate = previous_agent.and_then(suitable);
        let rejected_candidate = excluded.iter().copied().find_map(suitable);
        if let Some(found) =
            previous_candidate.or_else(|| self.best_candidate_of_class(constraints))
        {
            return AgentChoice { agent: Some(found), has_other_candidates: true };
        }

        // Only agents who rejected are left. The one who rejected first is asked again, but not at
        // once.
        AgentChoice {
            agent: rejected_candidate.filter(|_| !constraints.is_too_soon_to_repeat),
            has_other_candidates: false,
        }
    }

    /// The best-ranked agent who is suitable for the conversation and has not rejected it.
    fn best_candidate_of_class(
        &mut self,
        constraints: &RequestConstraints<'a>,
    ) -> Option<CandidateIndex> {
        if self.open_candidates_by_queue[constraints.queue] == 0 {
            return None;
        }

        let key = constraints.class_key();
        let mut class = match self.classes.remove(&key) {
            Some(class) => class,
            None => self.build_class_candidates(constraints),
        };
        let rank = |i: CandidateIndex| self.rank_if_available(constraints, i);
        let is_allowed = |i: CandidateIndex| {
            !constraints.request.entry.excluded_agents.contains(&self.candidates[i].id)
        };
        let found = class.best_allowed_candidate(rank, is_allowed);
        self.classes.insert(key, class);
        found
    }

    fn build_class_candidates(
        &self,
        constraints: &RequestConstraints<'_>,
    ) -> RequestClassCandidates {
        let serving =
            self.candidates_by_queue.candidates_of_queue(constraints.queue).iter().copied();
        let suitable = serving.filter_map(|i| {
            let rank = self.rank_if_available(constraints, i)?;
            constraints.mismatch_of(&self.candidates[i]).is_none().then_some((rank, i))
        });
        RequestClassCandidates::new(suitable)
    }

    fn rank_if_available(
        &self,
        constraints: &RequestConstraints<'_>,
        i: CandidateIndex,
    ) -> Option<CandidateRank> {
        let candidate = &self.candidates[i];
        let is_free =
            candidate.can_get_offer() && self.unavailability_reason(constraints, i).is_none();
        is_free.then(|| candidate.rank_for_request(constraints.request))
    }
}
