//! A client's connection is frozen for some seconds. The client misses nothing, and nobody else is
//! delayed.

use super::{DURING_FAULT, check_duration, plan_with_fault};
use crate::engine::{SimulatedFault, assert_all_seeds_pass_with};

#[test]
fn slow_client_delays_nobody_else() {
    let plan = |seed| plan_with_fault(seed, SimulatedFault::StallClient("visitor0"));
    assert_all_seeds_pass_with(plan, |result| {
        let slowest_of_others =
            result.slowest_acknowledgement_ms_of(|client| client != "visitor0", DURING_FAULT);
        check_duration(1_000, slowest_of_others, "an acknowledgement to another client")
    });
}
