//! Groups conversations with the same requirements into classes. Each class keeps its suitable
//! agents sorted, so that usually only the first must be checked. Within a round, free slots only
//! decrease and ranks only increase, which keeps the sorting cheap.

use super::candidate_state::{CandidateRank, CandidateState};
use super::matching_rules::MatchingRules;
use super::requirements::CurrentRequirements;
use super::round_input::MatchRequest;
use frontdesk_core::ids::{AgentId, QueueId};
use frontdesk_core::language::Language;
use frontdesk_presence_core::skills::Skills;
use std::cell::OnceCell;
use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap};
use std::ptr;

/// An agent's index in the list of candidates.
pub(super) type CandidateIndex = usize;

/// Which agents serve which queue.
pub(super) struct CandidatesByQueue<'a> {
    agent_ids: Vec<AgentId>,
    /// Filled on demand, because most conversations name no agent.
    index_by_agent: OnceCell<HashMap<AgentId, CandidateIndex>>,
    /// Numbers of the queues with waiting conversations.
    index_by_queue: HashMap<&'a QueueId, usize>,
    /// By queue number.
    candidates_by_queue: Vec<Vec<CandidateIndex>>,
}

impl<'a> CandidatesByQueue<'a> {
    pub(super) fn new(requests: &'a [MatchRequest], candidates: &[CandidateState<'_>]) -> Self {
        let mut index_by_queue: HashMap<&QueueId, usize> = HashMap::new();
        for request in requests {
            let next = index_by_queue.len();
            index_by_queue.entry(&request.queue).or_insert(next);
        }

        let mut candidates_by_queue = vec![Vec::new(); index_by_queue.len()];
        for (i, candidate) in candidates.iter().enumerate() {
            match candidate.agent.profile.queues.as_slice() {
                [] => candidates_by_queue.iter_mut().for_each(|agents: &mut Vec<_>| agents.push(i)),
                named => {
                    for queue in named.iter().filter_map(|name| index_by_queue.get(name)) {
                        // An agent whose profile names a queue twice is listed once.
                        if candidates_by_queue[*queue].last() != Some(&i) {
                            candidates_by_queue[*queue].push(i);
                        }
                    }
                }
            }
        }

        let agent_ids = candidates.iter().map(|candidate| candidate.id).collect();
        Self { agent_ids, index_by_agent: OnceCell::new(), index_by_queue, candidates_by_queue }
    }

    pub(super) fn index_of_agent(&self, agent: AgentId) -> Option<CandidateIndex> {
        let build_index = || self.agent_ids.iter().copied().zip(0..).collect();
        self.index_by_agent.get_or_init(build_index).get(&agent).copied()
    }

    pub(super) fn index_of_queue(&self, request: &MatchRequest) -> usize {
        // Every request's queue has a number.
        self.index_by_queue.get(&request.queue).copied().unwrap_or(usize::MAX)
    }

    pub(super) fn candidates_of_queue(&self, queue: usize) -> &[CandidateIndex] {
        self.candidates_by_queue.get(queue).map_or(&[], Vec::as_slice)
    }
}

/// Conversations with the same key belong to one class.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct RequestClassKey<'r> {
    queue: usize,
    /// The address of the rules, which live as long as the requests.
    rules: *const MatchingRules,
    step: Option<usize>,
    language: Option<&'r Language>,
    transfer_skills: Option<&'r Skills>,
    weight: u32,
}

impl<'r> RequestClassKey<'r> {
    pub(super) fn new(
        queue: usize,
        request: &'r MatchRequest,
        requirements: &CurrentRequirements<'r>,
    ) -> Self {
        Self {
            queue,
            rules: ptr::from_ref(&*request.rules),
            step: requirements.step,
            language: requirements.language,
            transfer_skills: requirements.transfer_skills,
            weight: request.entry.weight,
        }
    }
}

/// The suitable agents of a class, best first. Their ranks may be outdated.
#[derive(Default)]
pub(super) struct RequestClassCandidates {
    ranked_candidates: BinaryHeap<Reverse<(CandidateRank, CandidateIndex)>>,
    /// The number of assignments in the round when no slots could be saved for this class.
    pub(super) no_slots_saved_at: Option<usize>,
}

impl RequestClassCandidates {
    pub(super) fn new(suitable: impl Iterator<Item = (CandidateRank, CandidateIndex)>) -> Self {
        Self { ranked_candidates: suitable.map(Reverse).collect(), no_slots_saved_at: None }
    }

    /// Returns the best-ranked agent that passes `is_allowed`. `rank` returns the current rank, or
    /// `None` for an agent who gets no more conversations of the class in this round.
    pub(super) fn best_allowed_candidate(
        &mut self,
        rank: impl Fn(CandidateIndex) -> Option<CandidateRank>,
        is_allowed: impl Fn(CandidateIndex) -> bool,
    ) -> Option<CandidateIndex> {
        let mut passed = Vec::new();
        let mut found = None;
        while let Some(Reverse((known_rank, i))) = self.ranked_candidates.pop() {
            let Some(current_rank) = rank(i) else { continue };
            if current_rank != known_rank {
                self.ranked_candidates.push(Reverse((current_rank, i)));
                continue;
            }
            passed.push(Reverse((current_rank, i)));
            if is_allowed(i) {
                found = Some(i);
                break;
            }
        }
        self.ranked_candidates.extend(passed);
        found
    }
}
