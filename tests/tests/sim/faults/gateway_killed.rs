//! A gateway is killed. Its clients reconnect to another one and continue.

use super::{AROUND_FAULT, check_duration, plan_with_fault};
use crate::engine::{GATEWAY_PROCESSES, SimulatedFault, assert_all_seeds_pass_with};

#[test]
fn clients_continue_at_another_gateway() {
    let plan = |seed| {
        let gateway = GATEWAY_PROCESSES[seed as usize % 2];
        plan_with_fault(seed, SimulatedFault::Crash(gateway))
    };
    assert_all_seeds_pass_with(plan, |result| {
        let slowest = result.slowest_acknowledgement_ms(AROUND_FAULT);
        check_duration(4_000, slowest, "an acknowledgement")
    });
}
