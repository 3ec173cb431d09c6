//! Runs many seeds of one kind of plan. `seed_processes` names the variables that choose them.

use super::promise_checks;
use super::simulation_plan::SimulationPlan;
use super::simulation_run::{ClusterSimulationResult, SUMMARY_PREFIX, run_simulation};
use crate::seed_processes::{assert_seeds_pass, assert_some_seed_breaks, run_and_read_line};

/// Seeds of each kind, unless `SIM_SEED_COUNT` is set. Each takes seconds of CPU time, so the
/// suite `slow/seeds` and `make bench WHAT=soak` run the others.
const SEEDS_PER_PLAN: u64 = 1;

/// Additional checks for a kind of plan.
pub(crate) type ExtraCheck = fn(&ClusterSimulationResult) -> Vec<String>;

/// Runs the calling test once for each seed. Panics with the first seed that breaks a promise.
#[track_caller]
pub(crate) fn assert_all_seeds_pass(plan: impl Fn(u64) -> SimulationPlan) {
    assert_all_seeds_pass_with(plan, |_| Vec::new());
}

#[track_caller]
pub(crate) fn assert_all_seeds_pass_with(
    plan: impl Fn(u64) -> SimulationPlan,
    extra_check: ExtraCheck,
) {
    assert_seeds_pass(SEEDS_PER_PLAN, |seed| run_plan(plan(seed), extra_check));
}

/// Like `assert_all_seeds_pass`, but for a bug: at least one seed must break this promise.
#[track_caller]
pub(crate) fn assert_some_seed_finds_bug(promise: &str, plan: impl Fn(u64) -> SimulationPlan) {
    assert_some_seed_breaks(promise, |seed| run_plan(plan(seed), |_| Vec::new()));
}

fn run_plan(plan: SimulationPlan, extra_check: ExtraCheck) -> Vec<String> {
    for scheduled_fault in &plan.scheduled_faults {
        println!(
            "fault from {} to {} ms: {:?}",
            scheduled_fault.from_ms, scheduled_fault.until_ms, scheduled_fault.fault
        );
    }

    // A new thread has not used any random numbers yet.
    let simulation_thread = std::thread::spawn(move || {
        let result = run_simulation(plan);
        println!("{}", result.summary_with_digest());
        let mut broken = promise_checks::find_broken_promises(&result);
        broken.extend(extra_check(&result));
        broken
    });
    simulation_thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// The summary of one run in one line.
pub(crate) fn run_and_read_summary(test_path: &str, seed: u64) -> String {
    run_and_read_line(test_path, seed, SUMMARY_PREFIX)
}
