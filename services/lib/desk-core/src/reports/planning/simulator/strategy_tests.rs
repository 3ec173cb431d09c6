//! Compares a day of a centre with skills with a simple rule: first come, first served, agents in
//! turn. That takes long, so only the suite `slow/seeds` runs it.

use super::tests::{agent_on_duty, patient_arrival};
use super::*;
use crate::test_support::queue_id;
use frontdesk_conversation::agent_matching::{
    AgentCandidate, MatchRequest, MatchingRules, SelectionPolicy,
};
use frontdesk_core::ids::{AgentId, ConversationId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::AgentProfile;
use frontdesk_presence_core::skills::{SkillRequirementStep, SkillRequirements, Skills};
use std::collections::HashMap;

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
