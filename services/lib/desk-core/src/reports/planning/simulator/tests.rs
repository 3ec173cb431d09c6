//! Compares the simulation with queueing theory (M/M/N and M/M/N+M).

use super::*;
use crate::reports::planning::staffing::ChatLoad;
use crate::reports::planning::staffing::simulation::draw_arrivals;
use crate::reports::planning::test_support::chat_load;
use crate::test_support::{at_secs, queue_id};
use frontdesk_conversation::agent_matching::MatchingRules;
use frontdesk_conversation::queue::QueueLimits;
use frontdesk_core::ids::QueueId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::AgentProfile;

const ALL_TIME: (Timestamp, Timestamp) = (Timestamp::ZERO, Timestamp::from_millis(u64::MAX));

pub(super) fn agent_on_duty(capacity: u32, queues: Vec<QueueId>) -> SimulatedAgent {
    let profile = AgentProfile { capacity, queues, ..AgentProfile::default() };
    SimulatedAgent { profile, shifts: vec![ALL_TIME] }
}

pub(super) fn plain_queue() -> SimulatedQueue {
    SimulatedQueue::queue_without_limits(MatchingRules::default())
}

pub(super) fn patient_arrival(
    at: Timestamp,
    queue: QueueId,
    handling_time: Millis,
) -> SimulatedArrival {
    SimulatedArrival { at, queue, handling_time, patience: None, transfers: vec![] }
}

/// A centre with one queue, whose agents have one slot each.
pub(super) fn single_queue_centre(agents: usize) -> SimulatedCentre {
    let agents = vec![agent_on_duty(1, vec![]); agents];
    SimulatedCentre::new([(queue_id("one"), plain_queue())].into(), agents)
}

/// Parts of a simulation. Each is a few hundred times as long as the effects of a busy period, so
/// that the parts are nearly independent.
const BATCH_COUNT: usize = 40;

/// An estimate, and half the width of its 99.9 % confidence interval. It is the mean over all parts
/// but the first, corrected by how much more work than average came in each part. This work is
/// known and explains most differences between parts (a control variate; Asmussen, Glynn:
/// *Stochastic Simulation*, V.2).
fn estimate_with_interval(values: &[f64], work: &[f64]) -> (f64, f64) {
    /// The value of Student's t with 37 degrees of freedom.
    const T: f64 = 3.574;
    let means = |all: &[f64]| -> Vec<f64> {
        let parts = all.chunks_exact(all.len() / BATCH_COUNT).skip(1).take(BATCH_COUNT - 1);
        parts.map(|part| part.iter().sum::<f64>() / part.len() as f64).collect()
    };
    let ys = means(values);
    let xs = means(work);
    let count = ys.len() as f64;
    let mean = |all: &[f64]| all.iter().sum::<f64>() / count;
    let y = mean(&ys);
    let x = mean(&xs);
    let spread: f64 = xs.iter().map(|v| (v - x).powi(2)).sum();
    let slope = xs.iter().zip(&ys).map(|(a, b)| (a - x) * (b - y)).sum::<f64>() / spread;
    let rest = |(a, b): (&f64, &f64)| (b - y - slope * (a - x)).powi(2);
    let variance = xs.iter().zip(&ys).map(rest).sum::<f64>() / (count - 2.0);
    (y - slope * x, T * (variance * (1.0 / count + x * x / spread)).sqrt())
}

/// How much more work each arrival brings than the average one. The sum tends to 0.
fn surplus_work(arrivals: &[SimulatedArrival], load: &ChatLoad) -> Vec<f64> {
    let mut before = Timestamp::ZERO;
    let surplus = |arrival: &SimulatedArrival| {
        let gap = arrival.at.since(std::mem::replace(&mut before, arrival.at));
        let secs = |millis: Millis| millis.get() as f64 / 1_000.0;
        secs(arrival.handling_time) / load.handling_seconds - secs(gap) * load.arrivals_per_second
    };
    arrivals.iter().map(surplus).collect()
}

/// Simulates the load with ten agents. Each quantity has a name, its value for a wait in seconds
/// (infinite if the visitor gave up), and the mean that the theory predicts.
fn assert_matches_theory(load: &ChatLoad, seed: u64, count: usize, quantities: &[WaitQuantity]) {
    let arrivals = draw_arrivals(load, seed, count);
    let work = surplus_work(&arrivals, load);
    let outcomes = single_queue_centre(10).simulate(&arrivals, &mut RoutingStrategy).outcomes;
    let wait_of = |outcome: &ArrivalOutcome| {
        outcome.served_arrival().map_or(f64::INFINITY, |served| served.wait.get() as f64 / 1_000.0)
    };
    for &(name, value_of, theory) in quantities {
        let values: Vec<f64> = outcomes.iter().map(wait_of).map(value_of).collect();
        let (mean, half) = estimate_with_interval(&values, &work);
        assert!((mean - theory).abs() <= half, "{name}: {mean} ± {half}, theory {theory}");
        assert!(half <= 0.2 * theory, "{name}: the confidence interval is too wide");
    }
}

type WaitQuantity = (&'static str, fn(f64) -> f64, f64);

#[test]
fn waits_match_erlang_c() {
    let load = chat_load(0.1, 78.0, None);
    let theory = load.predict_outcome(10, 20.0);
    let quantities: [WaitQuantity; 3] = [
        ("mean wait", |wait| wait, theory.mean_wait_seconds),
        ("share that waits", |wait| f64::from(wait > 0.0), theory.waiting_share),
        ("share in 20 s", |wait| f64::from(wait <= 20.0), theory.in_time_share),
    ];
    assert_matches_theory(&load, 7, 160_000, &quantities);
}

#[test]
fn abandonment_matches_erlang_a() {
    let load = chat_load(0.12, 100.0, Some(120.0));
    let theory = load.predict_outcome(10, 30.0);
    let quantities: [WaitQuantity; 2] = [
        ("share that gives up", |wait| f64::from(wait.is_infinite()), theory.abandoned_share),
        ("share in 30 s", |wait| f64::from(wait <= 30.0), theory.in_time_share),
    ];
    assert_matches_theory(&load, 11, 40_000, &quantities);
}

/// One chat alone takes a minute. Each of two chats at once takes half as long again.
#[test]
fn concurrent_chats_take_longer() {
    let centre = SimulatedCentre {
        agents: vec![agent_on_duty(2, vec![])],
        slowdown: ConcurrencySlowdown::new(&[100, 150]),
        ..single_queue_centre(0)
    };
    let one = |secs| patient_arrival(at_secs(secs), queue_id("one"), Millis::from_secs(60));
    // The first chat is alone for 30 s; its second half then takes 45 s. By then 30 s of the second
    // chat are done, and its other 30 s pass alone.
    let result = centre.simulate(&[one(0), one(30)], &mut RoutingStrategy);
    assert_eq!(result.busy_slot_millis, [(75 + 75) * 1_000]);
}

#[test]
fn transferred_conversation_keeps_wait_and_rejected_is_unserved() {
    let full = SimulatedQueue {
        limits: QueueLimits { max_waiting: Some(1), ..QueueLimits::NONE },
        ..plain_queue()
    };
    let mut centre = single_queue_centre(1);
    centre.queues.insert(queue_id("two"), full);
    let one = |secs: u64, name: &str, then: Vec<SimulatedTransfer>| SimulatedArrival {
        transfers: then,
        ..patient_arrival(at_secs(secs), queue_id(name), Millis::from_secs(60))
    };

    let next = SimulatedTransfer { queue: queue_id("two"), handling_time: Millis::from_secs(10) };
    let arrivals = [one(0, "one", vec![next]), one(1, "two", vec![]), one(2, "two", vec![])];
    let result = centre.simulate(&arrivals, &mut RoutingStrategy);
    // The first conversation is transferred at 60 s. It began before the second one, so it is
    // served first.
    let waits = result.outcomes.iter().map(|f| f.served_arrival().map(|s| s.wait.get() / 1_000));
    assert_eq!(waits.collect::<Vec<_>>(), [Some(0), Some(69), None]);
    let reason = frontdesk_conversation::UnservedReason::QueueFull;
    assert_eq!(result.outcomes[2], ArrivalOutcome::TurnedAway { reason, after: Millis::ZERO });
    assert_eq!(result.transfers, 1);

    let queue_results = results_by_queue(arrivals.iter().map(|a| &a.queue), &result, |_| {
        Some(Millis::from_secs(30))
    });
    let two = &queue_results[&queue_id("two")];
    assert_eq!(
        (two.arrivals, two.served, two.turned_away, two.busy_slot_millis),
        (2, 1, 1, 70_000)
    );
    assert_eq!(
        (two.wait_percentile(50), two.service_level()),
        (Some(Millis::from_secs(69)), Some(0.0))
    );
}
