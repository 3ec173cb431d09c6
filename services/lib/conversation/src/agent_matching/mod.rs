//! Decides which agent gets which waiting conversation, in rounds.
//!
//! A round takes the waiting conversations by their score, which is the waiting time plus the
//! priority. A conversation may be held for one agent, such as the target of a transfer. Otherwise
//! it goes to its previous agent if that one is suitable and free, and if not, the queue's
//! `SelectionPolicy` chooses the agent. An agent is suitable with the required skills and
//! language, and these requirements can relax as the customer waits. An agent who has declined is
//! asked again only when nobody else is left.
//!
//! A round must never give an agent more than its capacity, nor assign a conversation twice. It
//! only proposes: presence decides whether an agent has free slots, and the conversation decides
//! who is assigned.

mod candidate_state;
mod eligibility;
mod matching_rules;
#[cfg(test)]
mod proptests;
mod request_classes;
pub mod requirements;
mod round;
mod round_input;
mod round_outcome;
#[cfg(test)]
mod round_proptests;
#[cfg(test)]
pub mod tests;

pub use eligibility::{EligibilityCache, EligibilityStep, RequirementKey, estimate_wait};
pub use matching_rules::{AcceptanceMode, LanguageRequirement, MatchingRules, SelectionPolicy};
pub use round_input::{AgentCandidate, MatchRequest};
pub use round_outcome::{
    AgentRejection, AgentVerdict, MAX_RECORDED_VERDICTS, MatchOutcome, MatchTrace,
    ProposedAssignment,
};

use frontdesk_core::time::Timestamp;

/// Decides one round over all given queues, highest score first.
pub fn run_matching_round(
    requests: &[MatchRequest],
    candidates: &[AgentCandidate],
    now: Timestamp,
) -> MatchOutcome {
    run_limited_matching_round(requests, candidates, now, usize::MAX)
}

/// Like `run_matching_round`, but ends after `max_assignments`, so that a round stays short.
pub fn run_limited_matching_round(
    requests: &[MatchRequest],
    candidates: &[AgentCandidate],
    now: Timestamp,
    max_assignments: usize,
) -> MatchOutcome {
    let mut by_score: Vec<&MatchRequest> = requests.iter().collect();
    by_score.sort_by_cached_key(|request| request.entry.order_key());
    let mut round = round::MatchingRound::new(requests, candidates, now);
    for request in by_score {
        if !round.has_open_candidate() {
            break;
        }
        if round.assignment_count() >= max_assignments {
            return MatchOutcome { has_more: true, ..round.into_outcome() };
        }
        round.match_request_with_agent(request);
    }
    round.into_outcome()
}
