//! The state of one round: the agents, and what this round has assigned to them.

use crate::agent_matching::candidate_state::CandidateState;
use crate::agent_matching::request_classes::{
    CandidateIndex, CandidatesByQueue, RequestClassCandidates, RequestClassKey,
};
use crate::agent_matching::round_input::{AgentCandidate, MatchRequest};
use crate::agent_matching::round_outcome::{AgentRejection, MatchOutcome};
use frontdesk_core::time::Timestamp;
use std::collections::HashMap;
use std::sync::Arc;

pub(crate) struct MatchingRound<'a> {
    pub(super) candidates: Vec<CandidateState<'a>>,
    pub(super) candidates_by_queue: CandidatesByQueue<'a>,
    /// How many agents can still get an offer: in all, and by queue.
    pub(super) open_candidates: usize,
    pub(super) open_candidates_by_queue: Vec<usize>,
    /// Whether any signed-in agent fulfils the requirements of a class. Filled on demand.
    pub(super) fulfillable_classes: HashMap<RequestClassKey<'a>, bool>,
    pub(super) classes: HashMap<RequestClassKey<'a>, RequestClassCandidates>,
    /// Why each agent is not suitable for a class, even with free slots. Filled on demand.
    pub(super) mismatches_by_class: HashMap<RequestClassKey<'a>, Arc<[Option<AgentRejection>]>>,
    /// Conversations that agents have, by queue. Only for queues with a limit.
    pub(super) active_by_queue: HashMap<usize, u32>,
    /// Conversations that this round has assigned, by agent and queue.
    pub(super) assigned_by_candidate: HashMap<(CandidateIndex, usize), u32>,
    pub(super) now: Timestamp,
    pub(super) outcome: MatchOutcome,
    /// Recorded verdicts about conversations that no agent gets.
    pub(super) recorded_verdicts: usize,
}

/// The agent who gets a conversation.
pub(super) struct AgentChoice {
    pub(super) agent: Option<CandidateIndex>,
    /// Whether an agent who has not rejected the conversation can be asked.
    pub(super) has_other_candidates: bool,
}

impl<'a> MatchingRound<'a> {
    pub(crate) fn new(
        requests: &'a [MatchRequest],
        agent_candidates: &'a [AgentCandidate],
        now: Timestamp,
    ) -> Self {
        let candidates: Vec<CandidateState<'_>> =
            agent_candidates.iter().map(CandidateState::new).collect();
        let candidates_by_queue = CandidatesByQueue::new(requests, &candidates);
        let open_candidates =
            candidates.iter().filter(|candidate| candidate.can_get_offer()).count();
        let queue_count =
            requests.iter().map(|r| candidates_by_queue.index_of_queue(r) + 1).max().unwrap_or(0);
        let is_open = |i: &&CandidateIndex| candidates[**i].can_get_offer();
        let open_candidates_by_queue = (0..queue_count)
            .map(|queue| {
                candidates_by_queue.candidates_of_queue(queue).iter().filter(is_open).count()
            })
            .collect();
        Self {
            candidates,
            candidates_by_queue,
            open_candidates,
            open_candidates_by_queue,
            fulfillable_classes: HashMap::new(),
            classes: HashMap::new(),
            mismatches_by_class: HashMap::new(),
            active_by_queue: HashMap::new(),
            assigned_by_candidate: HashMap::new(),
            now,
            outcome: MatchOutcome::default(),
            recorded_verdicts: 0,
        }
    }

    pub(crate) fn has_open_candidate(&self) -> bool {
        self.open_candidates > 0
    }

    pub(crate) fn assignment_count(&self) -> usize {
        self.outcome.assignments.len()
    }

    pub(crate) fn into_outcome(self) -> MatchOutcome {
        self.outcome
    }
}
