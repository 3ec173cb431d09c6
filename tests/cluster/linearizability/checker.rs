//! Checks whether a history of reservations is linearizable, with the algorithm of Wing and Gong
//! and Lowe's cache of visited states.
//!
//! An operation takes effect once between its call and its answer. Without an answer, it may take
//! effect at any time after its call, or never. The model has no time, so no reservation may expire.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap, HashMap};
use std::time::Duration;

/// The slots of every agent.
pub(crate) const CAPACITY: u32 = 6;
/// The search gives up after so many states of one agent.
const MAX_STATES: usize = 500_000;
/// The calls that are printed to explain a violation. Earlier ones rarely matter.
const PRINTED_CALLS: usize = 30;

/// An agent's reserved slots by conversation.
pub(crate) type ReservedSlots = BTreeMap<u32, u32>;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SlotRequest {
    Reserve { conversation: u32, weight: u32 },
    Release { conversation: u32 },
    Read,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SlotAnswer {
    Granted,
    TooFewFreeSlots,
    Released,
    Reserved(ReservedSlots),
}

/// Its times count from the start of the history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SlotOperation {
    pub(crate) agent: u32,
    pub(crate) request: SlotRequest,
    pub(crate) called_at: Duration,
    pub(crate) answer: Option<(Duration, SlotAnswer)>,
}

impl SlotOperation {
    pub(crate) fn answered_at(&self) -> Duration {
        self.answer.as_ref().map_or(Duration::MAX, |(at, _)| *at)
    }

    /// The model: the slots after this operation, or `None` if its answer is impossible.
    pub(crate) fn apply_to(&self, before: &ReservedSlots) -> Option<ReservedSlots> {
        let mut after = before.clone();
        let expected = match self.request {
            SlotRequest::Reserve { conversation, weight } => {
                after.insert(conversation, weight);
                if after.values().sum::<u32>() <= CAPACITY {
                    SlotAnswer::Granted
                } else {
                    after.clone_from(before);
                    SlotAnswer::TooFewFreeSlots
                }
            }
            SlotRequest::Release { conversation } => {
                after.remove(&conversation);
                SlotAnswer::Released
            }
            SlotRequest::Read => SlotAnswer::Reserved(before.clone()),
        };
        self.answer.as_ref().is_none_or(|(_, answer)| *answer == expected).then_some(after)
    }
}

/// Checks each agent alone, because agents are independent. The error has the operations of which
/// one had to come next, although none could.
pub(crate) fn check_linearizability(history: &[SlotOperation]) -> Result<(), Vec<SlotOperation>> {
    let mut history = history.to_vec();
    history.sort_by_key(|operation| (operation.agent, operation.called_at));
    history.chunk_by(|a, b| a.agent == b.agent).try_for_each(find_valid_order)
}

/// The beginning of an order. It names operations by their index.
#[derive(Clone, Default)]
struct OrderPrefix {
    /// So many operations were called before any remaining one was answered.
    called_count: usize,
    /// Those of them that have an answer and are not in the order yet.
    pending: BTreeSet<usize>,
    answered_count: usize,
    /// The operations without an answer that are in the order.
    assumed: BTreeSet<usize>,
    slots: ReservedSlots,
}

impl OrderPrefix {
    fn admit_calls(mut self, operations: &[SlotOperation]) -> Self {
        while let Some(next) = operations.get(self.called_count)
            && self.pending.iter().all(|n| next.called_at <= operations[*n].answered_at())
        {
            self.pending.extend(next.answer.is_some().then_some(self.called_count));
            self.called_count += 1;
        }
        self
    }

    fn followed_by(&self, index: usize, operations: &[SlotOperation]) -> Option<Self> {
        let mut longer = Self { slots: operations[index].apply_to(&self.slots)?, ..self.clone() };
        if longer.pending.remove(&index) {
            longer.answered_count += 1;
        } else if !longer.assumed.insert(index) {
            return None;
        }
        Some(longer.admit_calls(operations))
    }
}

fn find_valid_order(operations: &[SlotOperation]) -> Result<(), Vec<SlotOperation>> {
    let unanswered =
        Vec::from_iter((0..operations.len()).filter(|n| operations[*n].answer.is_none()));
    let mut prefixes = vec![OrderPrefix::default().admit_calls(operations)];
    let mut visited: HashMap<_, Vec<usize>> = HashMap::new();
    // The most answers and then the fewest assumptions come first. So the search uses an operation
    // without an answer only when the answers require it.
    let mut queue: BinaryHeap<(usize, Reverse<usize>, usize)> = [(0, Reverse(0), 0)].into();
    while let Some((_, _, index)) = queue.pop() {
        let prefix = prefixes[index].clone();
        if prefix.pending.is_empty() {
            return Ok(());
        }
        assert!(prefixes.len() <= MAX_STATES, "the search ended without a result");

        let called = unanswered.iter().take_while(|n| **n < prefix.called_count);
        let candidates = prefix.pending.iter().chain(called);
        for longer in candidates.filter_map(|n| prefix.followed_by(*n, operations)) {
            let state = (longer.called_count, longer.pending.clone(), longer.slots.clone());
            let alike = visited.entry(state).or_default();
            // All that can follow here can also follow the same state with fewer assumptions.
            if !alike.iter().any(|n| prefixes[*n].assumed.is_subset(&longer.assumed)) {
                alike.push(prefixes.len());
                queue.push((longer.answered_count, Reverse(longer.assumed.len()), prefixes.len()));
                prefixes.push(longer);
            }
        }
    }

    let best = prefixes.iter().min_by_key(|prefix| Reverse(prefix.answered_count));
    let OrderPrefix { called_count, pending, slots, .. } = best.expect("the empty order exists");
    println!("The longest valid order ends with the slots {slots:?}. The last calls were:");
    for operation in &operations[called_count.saturating_sub(PRINTED_CALLS)..*called_count] {
        println!("  {operation:?}");
    }
    Err(pending.iter().map(|n| operations[*n].clone()).collect())
}
