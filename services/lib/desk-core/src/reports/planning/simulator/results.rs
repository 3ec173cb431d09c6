//! The result of a simulation, in total and for each queue.

use frontdesk_conversation::UnservedReason;
use frontdesk_core::ids::QueueId;
use frontdesk_core::time::Millis;
use std::collections::BTreeMap;

/// The result for one arrival.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum ArrivalOutcome {
    /// It still waits, or the staff ended it before an agent had it.
    #[default]
    Waiting,
    Served(ServedArrival),
    /// The visitor left before an agent had the conversation.
    GaveUp {
        after: Millis,
    },
    /// The queue did not serve it.
    TurnedAway {
        reason: UnservedReason,
        after: Millis,
    },
}

/// How an arrival was served.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ServedArrival {
    pub wait: Millis,
    /// Index in `SimulatedCentre::agents`.
    pub agent: usize,
    /// Whether the agent had the skills of the queue's first step.
    pub is_skilled: bool,
}

impl ArrivalOutcome {
    pub fn served_arrival(&self) -> Option<ServedArrival> {
        match self {
            Self::Served(served) => Some(*served),
            Self::Waiting | Self::GaveUp { .. } | Self::TurnedAway { .. } => None,
        }
    }
}

#[derive(Debug, Clone, Default)]
pub struct SimulationResult {
    /// In the order of the arrivals.
    pub outcomes: Vec<ArrivalOutcome>,
    /// The number of transfers.
    pub transfers: u64,
    /// How long chats took slots of each agent: slots × milliseconds.
    pub busy_slot_millis: Vec<u64>,
    /// The same by queue.
    pub busy_slot_millis_by_queue: BTreeMap<QueueId, u64>,
}

impl SimulationResult {
    pub(super) fn empty(arrivals: usize, agents: usize) -> Self {
        Self {
            outcomes: vec![ArrivalOutcome::Waiting; arrivals],
            busy_slot_millis: vec![0; agents],
            ..Self::default()
        }
    }

    pub(super) fn add_busy_slot_time(
        &mut self,
        agent: usize,
        queue: &QueueId,
        time: Millis,
        slots: u32,
    ) {
        let slot_millis = time.get() * u64::from(slots);
        if let Some(busy_slot_millis) = self.busy_slot_millis.get_mut(agent) {
            *busy_slot_millis += slot_millis;
        }
        *self.busy_slot_millis_by_queue.entry(queue.clone()).or_default() += slot_millis;
    }
}

/// The results for the conversations of a queue. The module `statistics` defines the terms.
/// Durations include the time in which the queue is closed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct QueueResult {
    pub arrivals: u64,
    pub served: u64,
    /// Visitors who left before an agent had the conversation.
    pub gave_up: u64,
    /// Conversations that the queue did not serve.
    pub turned_away: u64,
    /// Waits of served conversations, shortest first.
    pub waits: Vec<Millis>,
    /// Served within the target.
    pub served_in_target: u64,
    /// Conversations that count for the service level.
    pub counted_for_target: u64,
    pub busy_slot_millis: u64,
}

impl QueueResult {
    /// Adds the conversations of another queue.
    pub fn add_queue_result(&mut self, other: &Self) {
        self.arrivals += other.arrivals;
        self.served += other.served;
        self.gave_up += other.gave_up;
        self.turned_away += other.turned_away;
        self.waits.extend(&other.waits);
        self.waits.sort_unstable();
        self.served_in_target += other.served_in_target;
        self.counted_for_target += other.counted_for_target;
        self.busy_slot_millis += other.busy_slot_millis;
    }

    /// The wait that this percentage of served conversations does not exceed (nearest rank).
    pub fn wait_percentile(&self, percent: usize) -> Option<Millis> {
        let rank = (self.waits.len() * percent).div_ceil(100).max(1);
        self.waits.get(rank - 1).copied()
    }

    pub fn service_level(&self) -> Option<f64> {
        (self.counted_for_target > 0)
            .then(|| self.served_in_target as f64 / self.counted_for_target as f64)
    }

    fn add_outcome(&mut self, outcome: &ArrivalOutcome, target: Option<Millis>) {
        self.arrivals += 1;
        let exceeds_target = |after: Millis| u64::from(target.is_some_and(|target| after > target));
        match *outcome {
            ArrivalOutcome::Waiting => {}
            ArrivalOutcome::Served(ServedArrival { wait, .. }) => {
                self.served += 1;
                self.waits.push(wait);
                self.counted_for_target += u64::from(target.is_some());
                self.served_in_target += u64::from(target.is_some_and(|target| wait <= target));
            }
            ArrivalOutcome::GaveUp { after } => {
                self.gave_up += 1;
                self.counted_for_target += exceeds_target(after);
            }
            ArrivalOutcome::TurnedAway { reason, .. } => {
                self.turned_away += 1;
                let counts = target.is_some() && reason != UnservedReason::OutOfHours;
                self.counted_for_target += u64::from(counts);
            }
        }
    }
}

/// The results by the first queue of each arrival.
pub fn results_by_queue<'q>(
    arrival_queues: impl IntoIterator<Item = &'q QueueId>,
    result: &SimulationResult,
    target: impl Fn(&QueueId) -> Option<Millis>,
) -> BTreeMap<QueueId, QueueResult> {
    let mut queue_results: BTreeMap<QueueId, QueueResult> = BTreeMap::new();
    for (queue, outcome) in arrival_queues.into_iter().zip(&result.outcomes) {
        queue_results.entry(queue.clone()).or_default().add_outcome(outcome, target(queue));
    }
    for (queue, busy_slot_millis) in &result.busy_slot_millis_by_queue {
        queue_results.entry(queue.clone()).or_default().busy_slot_millis += busy_slot_millis;
    }
    queue_results.values_mut().for_each(|queue_result| queue_result.waits.sort_unstable());
    queue_results
}
