//! P6: a conversation has one agent at a time, no agent exceeds its capacity, and no visitor is
//! forgotten. There are exactly as many slots as visitors.

use crate::engine::{
    CLUSTER_READY_MS, FAULTS_END_MS, QUEUEING_PROCESSES, ROUTING_PROCESSES, SimulatedFault,
    SimulationPlan, all_possible_faults, assert_all_seeds_pass, assert_all_seeds_pass_with,
};

#[test]
fn conversations_have_one_agent_at_a_time() {
    let mut faults = vec![SimulatedFault::CrashLeader, SimulatedFault::JournalDown];
    faults.extend(ROUTING_PROCESSES.map(SimulatedFault::Crash));
    faults.extend(ROUTING_PROCESSES.map(SimulatedFault::Freeze));
    faults.extend(QUEUEING_PROCESSES.map(SimulatedFault::Crash));
    faults.push(SimulatedFault::Partition(ROUTING_PROCESSES.into(), vec!["s1", "s2"]));
    assert_all_seeds_pass(|seed| SimulationPlan {
        agents: 2,
        capacity: 2,
        arrivals_ms: CLUSTER_READY_MS..FAULTS_END_MS - 2_000,
        ..SimulationPlan::with_random_faults(seed, &faults)
    });
}

#[test]
fn staff_who_pick_and_assign_pass_no_capacity_and_lose_no_conversation() {
    let faults = all_possible_faults();
    let plan = |seed: u64| SimulationPlan {
        agents: 2,
        capacity: 2,
        has_busy_staff: true,
        message_interval_ms: 2_000,
        ..SimulationPlan::with_random_faults(6_000 + seed, &faults)
    };
    assert_all_seeds_pass_with(plan, |result| {
        Vec::from_iter(
            (!result.has_changed_an_assignee()).then(|| "the staff did nothing".to_owned()),
        )
    });
}
