//! A `sessions` process is frozen and then continues. Its outdated writes are refused, and another
//! process has served its conversations meanwhile.

use super::{AROUND_FAULT, FAULT_DURATION_MS, FAULT_START_MS, check_duration};
use crate::engine::{
    SESSIONS_PROCESSES, SimulatedFault, SimulationPlan, assert_all_seeds_pass_with,
};

#[test]
fn another_owner_replaces_frozen_owner() {
    let plan = |seed| {
        let owner = SESSIONS_PROCESSES[seed as usize % 2];
        let plan =
            SimulationPlan { message_interval_ms: 150, ..SimulationPlan::without_faults(seed) };
        plan.with_fault(SimulatedFault::Freeze(owner), FAULT_START_MS, FAULT_DURATION_MS + 2_000)
    };
    assert_all_seeds_pass_with(plan, |result| {
        check_duration(6_000, result.slowest_acknowledgement_ms(AROUND_FAULT), "an acknowledgement")
    });
}
