//! A `sessions` process is killed. Its conversations respond again within 5 s.

use super::{AROUND_FAULT, check_duration, plan_with_fault};
use crate::engine::{SESSIONS_PROCESSES, SimulatedFault, assert_all_seeds_pass_with};

#[test]
fn conversations_recover_after_owner_is_killed() {
    let plan = |seed| {
        let owner = SESSIONS_PROCESSES[seed as usize % 2];
        plan_with_fault(seed, SimulatedFault::Crash(owner))
    };
    assert_all_seeds_pass_with(plan, |result| {
        check_duration(5_000, result.slowest_acknowledgement_ms(AROUND_FAULT), "an acknowledgement")
    });
}
