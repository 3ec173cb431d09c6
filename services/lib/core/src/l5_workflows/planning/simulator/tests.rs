//! Compares the simulation with queueing theory (M/M/N and M/M/N+M). Also compares a day of a
//! centre with skills with a simple rule: first come, first served, agents in turn.

use super::*;
use crate::agent_matching::{AgentCandidate, MatchRequest, MatchingRules, SelectionPolicy};
use crate::ids::{AgentId, ConversationId, QueueId};
use crate::planning::staffing::ChatLoad;
use crate::planning::staffing::simulation::draw_arrivals;
use crate::presence::AgentProfile;
use crate::queue::QueueLimits;
use crate::skills::{SkillRequirementStep, SkillRequirements, Skills};
use crate::test_support::{at_secs, chat_load, queue_id};
use crate::time::{Millis, Timestamp};
use std::collections::HashMap;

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

/// First come, first served, with agents in turn and without regard to skills.
#[derive(Default)]
struct RoundRobinStrategy {
    next: usize,
}

impl AssignmentStrategy for RoundRobinStrategy {
    fn assign_agents(
        &mut self,
        waiting: &[MatchRequest],
        candidates: &[AgentCandidate],
        _: Timestamp,
    ) -> (Vec<(ConversationId, AgentId)>, Option<Timestamp>) {
        let mut in_order: Vec<&MatchRequest> = waiting.iter().collect();
        in_order.sort_by_key(|request| request.entry.waiting_since);
        let mut free: Vec<u32> =
            candidates.iter().map(|candidate| candidate.agent.free_slots()).collect();
        let mut pairs = Vec::new();
        for request in in_order {
            let circle = (0..candidates.len()).map(|step| (self.next + step) % candidates.len());
            let mut able = circle.filter(|n| {
                free[*n] >= request.entry.weight
                    && candidates[*n].agent.serves_queue(&request.queue)
            });
            if let Some(n) = able.next() {
                free[n] -= request.entry.weight;
                self.next = n + 1;
                pairs.push((request.entry.conversation, candidates[n].agent.id));
            }
        }
        (pairs, None)
    }
}

const QUEUE_COUNT: usize = 20;
const AGENT_COUNT: usize = 200;

/// Twenty queues. Each needs a skill that a fifth of the agents has. Agents serve five queues, take
/// three chats at once, and work in three shifts.
fn skilled_centre(random: &mut SeededRandom) -> SimulatedCentre {
    let name = |n: usize| queue_id(&format!("queue-{n}"));
    let skill = |n: usize| format!("skill-{n}");
    let skills = |levels: &[(String, u8)]| -> Skills {
        let levels: HashMap<_, _> = levels.iter().cloned().collect();
        serde_json::from_value(serde_json::to_value(levels).unwrap()).unwrap()
    };
    let step = |after: u64, skills: Skills| SkillRequirementStep {
        after: Millis::from_secs(after),
        skills,
    };
    let rules = |n: usize| MatchingRules {
        skill_requirements: SkillRequirements::new(vec![
            step(0, skills(&[(skill(n), 3)])),
            step(45, skills(&[(skill(n), 1)])),
            step(90, Skills::default()),
        ])
        .unwrap(),
        policy: SelectionPolicy::BestProficiency,
        ..MatchingRules::default()
    };

    let staff = (0..AGENT_COUNT).map(|n| {
        let first = n % QUEUE_COUNT;
        let served: Vec<usize> = (0..5).map(|step| (first + step) % QUEUE_COUNT).collect();
        let levels: Vec<_> =
            served.iter().map(|q| (skill(*q), 1 + random.next_below(5) as u8)).collect();
        let queues = served.iter().map(|q| name(*q)).collect();
        let begin = Timestamp::from_millis(0) + Millis::from_mins(8 * 60 * (n as u64 % 3));
        let shifts = (0..8).map(|day| {
            let begin = begin + Millis::from_mins(day * 24 * 60);
            (begin, begin + Millis::from_mins(9 * 60))
        });
        let profile = AgentProfile { skills: skills(&levels), ..agent_on_duty(3, queues).profile };
        SimulatedAgent { profile, shifts: shifts.collect() }
    });

    let priority = |n: usize| if n.is_multiple_of(5) { 5 } else { 0 };
    let named_queue = |n: usize| {
        let wrap_up = Millis::from_secs(15);
        let queue = SimulatedQueue {
            priority_minutes: priority(n),
            wrap_up,
            ..SimulatedQueue::queue_without_limits(rules(n))
        };
        (name(n), queue)
    };
    SimulatedCentre {
        agents: staff.collect(),
        queues: (0..QUEUE_COUNT).map(named_queue).collect(),
        unskilled_time_percent: 150,
        unskilled_transfer_after: Some(Millis::from_secs(120)),
        slowdown: ConcurrencySlowdown::new(&[100, 105, 115]),
    }
}

/// Arrivals of so many days with two peaks each, drawn by thinning.
fn arrivals_of_days(random: &mut SeededRandom, day_count: u64) -> Vec<SimulatedArrival> {
    let peak = 0.4;
    let end = Timestamp::ZERO + Millis::from_mins(day_count * 24 * 60);
    let mut now = Timestamp::ZERO;
    let mut all = Vec::new();
    loop {
        now = now + random.next_exponential(1.0 / peak);
        if now >= end {
            return all;
        }
        let hour = now.as_millis() as f64 / 3_600_000.0 % 24.0;
        let bump = |at: f64, width: f64| (-((hour - at) / width).powi(2)).exp();
        let share = 0.35 + 0.65 * (bump(10.5, 2.0) + 0.8 * bump(15.0, 2.5)).min(1.0);
        if random.next_unit() < share {
            let queue = queue_id(&format!("queue-{}", random.next_below(QUEUE_COUNT)));
            let handling = random.next_exponential(480.0);
            let patience = Some(random.next_exponential(300.0));
            all.push(SimulatedArrival { patience, ..patient_arrival(now, queue, handling) });
        }
    }
}

#[derive(Debug)]
struct SimulationReport {
    p50: Millis,
    p95: Millis,
    in_time: f64,
    gave_up: f64,
    skilled: f64,
    handed_on: f64,
}

fn print_report(name: &str, result: &SimulationResult) -> SimulationReport {
    let all = result.outcomes.len() as f64;
    let served: Vec<ServedArrival> =
        result.outcomes.iter().filter_map(ArrivalOutcome::served_arrival).collect();
    let mut waits: Vec<Millis> = served.iter().map(|s| s.wait).collect();
    waits.sort();

    let count =
        |holds: &dyn Fn(&&ServedArrival) -> bool| served.iter().filter(holds).count() as f64;
    let report = SimulationReport {
        p50: waits[waits.len() / 2],
        p95: waits[waits.len() * 95 / 100],
        in_time: count(&|s| s.wait <= Millis::from_secs(30)) / all,
        gave_up: 1.0 - served.len() as f64 / all,
        skilled: count(&|s| s.is_skilled) / served.len() as f64,
        handed_on: result.transfers as f64 / served.len() as f64,
    };
    println!("{name}: {report:?}");
    report
}

/// `MODEL_DAYS=7` simulates a week.
#[test]
fn routing_beats_taking_turns() {
    let count = std::env::var("MODEL_DAYS").ok().and_then(|days| days.parse().ok()).unwrap_or(1);
    let mut random = SeededRandom::new(2_026);
    let centre = skilled_centre(&mut random);
    let arrivals = arrivals_of_days(&mut random, count);
    let routing = print_report("ours", &centre.simulate(&arrivals, &mut RoutingStrategy));
    let turns =
        print_report("in turns", &centre.simulate(&arrivals, &mut RoundRobinStrategy::default()));
    assert!(routing.in_time > turns.in_time && routing.gave_up < turns.gave_up);
    assert!(routing.p95 <= turns.p95 && routing.p50 <= turns.p50);
    assert!(routing.skilled > turns.skilled && routing.handed_on < turns.handed_on);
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
    let reason = crate::conversation::UnservedReason::QueueFull;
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
