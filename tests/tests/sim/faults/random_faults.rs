//! Combines any faults at any time. Also checks that a seed determines the whole run.

use crate::engine::{
    SimulationPlan, all_possible_faults, assert_all_seeds_pass, assert_all_seeds_pass_with,
    run_and_read_summary,
};

/// In every fourth run, agents snooze. A forgotten chat or a leaked slot then leaves a visitor
/// without an agent in the end.
#[test]
fn random_faults_break_no_promise() {
    let faults = all_possible_faults();
    let plan = |seed: u64| match seed % 4 {
        0 => SimulationPlan {
            agents_snooze: true,
            message_interval_ms: 2_000,
            ..SimulationPlan::with_random_faults(4_000 + seed, &faults)
        },
        _ => SimulationPlan::with_random_faults(1_000 + seed, &faults),
    };
    assert_all_seeds_pass_with(plan, |result| {
        let has_not_woken = result.plan.agents_snooze && !result.has_woken_a_chat_by_time();
        Vec::from_iter(has_not_woken.then(|| "no chat has woken by time".to_owned()))
    });
}

#[test]
fn overlapping_random_faults_break_no_promise() {
    let faults = all_possible_faults();
    let plan = |seed| {
        let more_faults = SimulationPlan::with_random_faults(2_000 + seed, &faults);
        let mut plan = SimulationPlan {
            visitors: 6,
            agents: 4,
            ..SimulationPlan::with_random_faults(3_000 + seed, &faults)
        };
        plan.scheduled_faults.extend(more_faults.scheduled_faults);
        plan
    };
    assert_all_seeds_pass(plan);
}

#[test]
fn same_seed_repeats_the_whole_run() {
    let test = "faults::random_faults::random_faults_break_no_promise";
    let first = run_and_read_summary(test, 1);
    assert_eq!(first, run_and_read_summary(test, 1), "the same seed must give the same run");
    assert_ne!(first, run_and_read_summary(test, 2), "another seed must give another run");
}
