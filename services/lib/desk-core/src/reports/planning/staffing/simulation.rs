//! Computes the number of agents with the simulator. Unlike the formulas, the simulator includes
//! how much longer a chat takes if the agent has several at once.

use super::erlang::{ChatLoad, StaffingOutcome};
use super::plan::{StaffingGoal, StaffingPlan};
use crate::reports::planning::simulator::{
    ArrivalOutcome, ConcurrencySlowdown, RoutingStrategy, SeededRandom, SimulatedAgent,
    SimulatedArrival, SimulatedCentre, SimulatedQueue,
};
use frontdesk_conversation::agent_matching::MatchingRules;
use frontdesk_core::ids::QueueId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::AgentProfile;

/// Arrivals of one simulation. With this number, the share that is served in time is exact to one
/// or two per cent.
const SIMULATED_ARRIVALS: usize = 10_000;
/// Arrivals at the beginning, before the centre is as busy as usual. They are not counted.
const WARM_UP_ARRIVALS: usize = SIMULATED_ARRIVALS / 20;
/// Larger numbers of agents are not simulated, because that would take minutes.
const MAX_SIMULATED_AGENTS: u32 = 500;
/// Maximum number of simulations.
const MAX_SIMULATIONS: u32 = 40;

impl StaffingGoal {
    /// The fewest agents that reach the goal in a simulation. `load.handling_seconds` is the
    /// duration of a chat for an agent without other chats. `slowdown` says how much longer it
    /// takes with other chats. The search begins at `first_guess`. `None` if no number within the
    /// limits reaches the goal.
    pub fn plan_staff_by_simulation(
        &self,
        load: &ChatLoad,
        slowdown: &ConcurrencySlowdown,
        first_guess: u32,
    ) -> Option<StaffingPlan> {
        let arrivals = draw_arrivals(load, 1, SIMULATED_ARRIVALS);
        let plan_with = |agents: u32| {
            let slots = f64::from(agents.saturating_mul(self.chats_per_agent));
            let slowest =
                load.handling_seconds / slowdown.work_speed(self.chats_per_agent as usize);
            // The queue would grow for as long as the simulation runs.
            let is_hopeless =
                load.patience_seconds.is_none() && load.arrivals_per_second * slowest >= slots;
            let may_run = (1..=MAX_SIMULATED_AGENTS).contains(&agents) && !is_hopeless;
            let outcome = may_run.then(|| simulate_outcome(&arrivals, agents, self, slowdown))?;
            let is_reached = outcome.in_time_share >= self.service_level
                && outcome.occupancy <= self.max_occupancy;
            is_reached.then_some(StaffingPlan {
                present_agents: agents,
                paid_agents: self.paid_agents_for(agents),
                outcome,
            })
        };
        if first_guess > MAX_SIMULATED_AGENTS {
            return None;
        }

        let first_guess = first_guess.max(1);
        match plan_with(first_guess) {
            Some(plan) => {
                let fewer = (first_guess.saturating_sub(MAX_SIMULATIONS)..first_guess)
                    .rev()
                    .map_while(&plan_with);
                Some(fewer.last().unwrap_or(plan))
            }
            None => (first_guess + 1..=MAX_SIMULATED_AGENTS.min(first_guess + MAX_SIMULATIONS))
                .find_map(&plan_with),
        }
    }
}

fn only_queue_id() -> QueueId {
    "one".parse().expect("a slug")
}

pub(in crate::reports::planning) fn draw_arrivals(
    load: &ChatLoad,
    seed: u64,
    count: usize,
) -> Vec<SimulatedArrival> {
    let mut random = SeededRandom::new(seed);
    let mut at = Timestamp::ZERO;
    let mut next_arrival = || {
        at = at + random.next_exponential(1.0 / load.arrivals_per_second);
        let handling_time = random.next_exponential(load.handling_seconds);
        let patience = load.patience_seconds.map(|mean| random.next_exponential(mean));
        SimulatedArrival { at, queue: only_queue_id(), handling_time, patience, transfers: vec![] }
    };
    (0..count).map(|_| next_arrival()).collect()
}

fn simulate_outcome(
    arrivals: &[SimulatedArrival],
    agents: u32,
    goal: &StaffingGoal,
    slowdown: &ConcurrencySlowdown,
) -> StaffingOutcome {
    let profile = AgentProfile { capacity: goal.chats_per_agent, ..AgentProfile::default() };
    let always = vec![(Timestamp::ZERO, Timestamp::from_millis(u64::MAX))];
    let queue = SimulatedQueue::queue_without_limits(MatchingRules::default());
    let team = vec![SimulatedAgent { profile, shifts: always }; agents as usize];
    let mut centre = SimulatedCentre::new([(only_queue_id(), queue)].into(), team);
    centre.slowdown = slowdown.clone();

    let result = centre.simulate(arrivals, &mut RoutingStrategy);
    let counted = &result.outcomes[WARM_UP_ARRIVALS..];
    let share = |holds: &dyn Fn(&ArrivalOutcome) -> bool| {
        counted.iter().filter(|outcome| holds(outcome)).count() as f64 / counted.len() as f64
    };
    let waited = |outcome: &ArrivalOutcome| match outcome {
        ArrivalOutcome::Served(served) => served.wait,
        ArrivalOutcome::GaveUp { after } => *after,
        ArrivalOutcome::Waiting | ArrivalOutcome::TurnedAway { .. } => Millis::ZERO,
    };
    let within = Millis::new((goal.target_seconds * 1_000.0) as u64);
    let seconds = |millis: u64| millis as f64 / 1_000.0;
    let sum: u64 = counted.iter().map(|outcome| waited(outcome).get()).sum();
    let duration_ms = arrivals.last().map_or(0, |last| last.at.as_millis());
    let slots = f64::from(agents) * f64::from(goal.chats_per_agent);
    StaffingOutcome {
        waiting_share: share(&|outcome| waited(outcome) > Millis::ZERO),
        in_time_share: share(&|outcome| {
            outcome.served_arrival().is_some_and(|served| served.wait <= within)
        }),
        abandoned_share: share(&|outcome| matches!(outcome, ArrivalOutcome::GaveUp { .. })),
        mean_wait_seconds: seconds(sum) / counted.len() as f64,
        occupancy: (seconds(result.busy_slot_millis.iter().sum()) / seconds(duration_ms) / slots)
            .min(1.0),
    }
}
