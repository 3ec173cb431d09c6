//! Turns recorded conversations into arrivals for a simulation.
//!
//! The arrivals keep what is known: when each conversation began, how long each agent had it, and
//! when the visitor gave up. The rest is estimated:
//!
//! - How much longer a served visitor would have waited is drawn from an exponential distribution.
//!   Its mean is the sum of all waits, divided by the number of visitors who gave up.
//! - A conversation that no agent had would have taken as long as a served one of the same queue
//!   or, if there is none, of any queue.
//! - Agents are present when `statistics::AgentActivity` says so.
//!
//! The random numbers depend only on the conversation ids, so the result is always the same.

use super::centre::{SimulatedArrival, SimulatedTransfer};
use super::results::{ArrivalOutcome, ServedArrival, SimulationResult};
use super::seeded_random::SeededRandom;
use frontdesk_conversation::conversation_record::{Episode, EpisodeEnd};
use frontdesk_core::ids::{AgentId, ConversationId, QueueId};
use frontdesk_core::time::{Millis, Timestamp};
use std::collections::{BTreeMap, HashMap};

/// The length of a chat if the records contain none.
const DEFAULT_HANDLING_TIME: Millis = Millis::from_mins(10);

/// An episode, and the queue to which it goes in the simulation.
#[derive(Debug, Clone, Copy)]
pub struct RecordedArrival<'r> {
    pub conversation: ConversationId,
    /// The recorded episode.
    pub episode: &'r Episode,
    /// The queue that the simulated rules choose.
    pub queue: &'r QueueId,
}

/// The arrivals, and what happened to them in reality.
#[derive(Debug, Clone, Default)]
pub struct ReplayInput {
    /// Input for a simulation.
    pub arrivals: Vec<SimulatedArrival>,
    /// The real first queue of each arrival.
    pub arrival_queues: Vec<QueueId>,
    /// The real result. Its agents are those of `agent_ids`, in the same order.
    pub real_result: SimulationResult,
}

/// Converts recorded conversations. Open episodes count as ended at `until`. `transfer_queue`
/// returns the queue of a transferred conversation under the simulated rules. `weight` returns how
/// many slots a conversation takes.
pub fn prepare_replay(
    arrivals: &[RecordedArrival<'_>],
    until: Timestamp,
    agent_ids: &[AgentId],
    transfer_queue: impl Fn(&QueueId) -> QueueId,
    weight: impl Fn(&QueueId) -> u32,
) -> ReplayInput {
    let agents: HashMap<AgentId, usize> = agent_ids.iter().copied().zip(0..).collect();
    let mean_patience_secs =
        estimate_mean_patience_secs(arrivals.iter().map(|arrival| arrival.episode));
    let handling_times = RecordedHandlingTimes::collect_handling_times(arrivals, until);
    let mut input = ReplayInput {
        real_result: SimulationResult::empty(0, agent_ids.len()),
        ..ReplayInput::default()
    };
    for arrival in arrivals {
        let mut random = SeededRandom::new(arrival_seed(arrival));
        let episode = arrival.episode;
        let duration_of = |i: usize| assignment_duration(episode, i, until);
        let outcome = recorded_outcome(episode, &agents);
        let waited = match outcome {
            ArrivalOutcome::Served(served) => served.wait,
            ArrivalOutcome::GaveUp { after } | ArrivalOutcome::TurnedAway { after, .. } => after,
            ArrivalOutcome::Waiting => {
                episode.ended.map_or(until, |(at, _)| at).since(episode.began_at)
            }
        };

        let extra_patience = mean_patience_secs.map(|mean| random.next_exponential(mean));
        let handling_time = match episode.assignments.len() {
            0 => handling_times.draw_handling_time(&episode.queue, &mut random),
            _ => duration_of(0),
        };

        let transfer = |(i, assignment): (
            usize,
            &frontdesk_conversation::conversation_record::AssignmentPeriod,
        )| {
            SimulatedTransfer {
                queue: transfer_queue(&assignment.queue),
                handling_time: duration_of(i),
            }
        };
        input.arrivals.push(SimulatedArrival {
            at: episode.began_at,
            queue: arrival.queue.clone(),
            handling_time,
            patience: match outcome {
                ArrivalOutcome::GaveUp { .. } => Some(waited),
                _ => extra_patience
                    .map(|extra_patience| Millis::new(waited.get() + extra_patience.get().max(1))),
            },
            transfers: episode.assignments.iter().enumerate().skip(1).map(transfer).collect(),
        });
        input.arrival_queues.push(episode.queue.clone());
        input.real_result.outcomes.push(outcome);
        input.real_result.transfers += episode.assignments.len().saturating_sub(1) as u64;

        for (i, assignment) in episode.assignments.iter().enumerate() {
            let agent = agents.get(&assignment.agent).copied().unwrap_or(usize::MAX);
            input.real_result.add_busy_slot_time(
                agent,
                &assignment.queue,
                duration_of(i),
                weight(&assignment.queue),
            );
        }
    }
    input
}

fn arrival_seed(arrival: &RecordedArrival<'_>) -> u64 {
    let (high, low) = arrival.conversation.as_uuid().as_u64_pair();
    high ^ low ^ arrival.episode.began_at.as_millis()
}

fn assignment_duration(episode: &Episode, assignment_index: usize, until: Timestamp) -> Millis {
    let assignment = &episode.assignments[assignment_index];
    assignment.to.unwrap_or(until).since(assignment.from)
}

fn recorded_outcome(episode: &Episode, agents: &HashMap<AgentId, usize>) -> ArrivalOutcome {
    match (episode.first_assigned, episode.ended) {
        (Some((at, agent)), _) => ArrivalOutcome::Served(ServedArrival {
            wait: at.since(episode.began_at),
            agent: agents.get(&agent).copied().unwrap_or(usize::MAX),
            is_skilled: true,
        }),
        (None, None | Some((_, EpisodeEnd::ByStaff))) => ArrivalOutcome::Waiting,
        (None, Some((at, end))) => {
            let after = at.since(episode.began_at);
            match end {
                EpisodeEnd::Unserved(reason) => ArrivalOutcome::TurnedAway { reason, after },
                _ => ArrivalOutcome::GaveUp { after },
            }
        }
    }
}

/// The most likely mean of an exponentially distributed patience, in seconds: the sum of all waits,
/// divided by the number of visitors who gave up. `None` if nobody gave up.
pub(super) fn estimate_mean_patience_secs<'e>(
    episodes: impl Iterator<Item = &'e Episode>,
) -> Option<f64> {
    let mut waited = 0;
    let mut gave_up = 0;
    for episode in episodes {
        match recorded_outcome(episode, &HashMap::new()) {
            ArrivalOutcome::Served(served) => waited += served.wait.get(),
            ArrivalOutcome::GaveUp { after } => {
                (waited, gave_up) = (waited + after.get(), gave_up + 1)
            }
            ArrivalOutcome::TurnedAway { after, .. } => waited += after.get(),
            ArrivalOutcome::Waiting => {}
        }
    }
    (gave_up > 0 && waited > 0).then(|| waited as f64 / 1_000.0 / f64::from(gave_up))
}

/// How long conversations took.
#[derive(Default)]
struct RecordedHandlingTimes {
    by_queue: BTreeMap<QueueId, Vec<Millis>>,
    all: Vec<Millis>,
}

impl RecordedHandlingTimes {
    fn collect_handling_times(arrivals: &[RecordedArrival<'_>], until: Timestamp) -> Self {
        let mut handling_times = Self::default();
        for arrival in arrivals {
            for (i, assignment) in arrival.episode.assignments.iter().enumerate() {
                let duration = assignment_duration(arrival.episode, i, until);
                handling_times.by_queue.entry(assignment.queue.clone()).or_default().push(duration);
                handling_times.all.push(duration);
            }
        }
        handling_times
    }

    fn draw_handling_time(&self, queue: &QueueId, random: &mut SeededRandom) -> Millis {
        let of_queue = self.by_queue.get(queue).filter(|all| !all.is_empty());
        match of_queue.unwrap_or(&self.all).as_slice() {
            [] => DEFAULT_HANDLING_TIME,
            all => all[random.next_below(all.len())],
        }
    }
}
