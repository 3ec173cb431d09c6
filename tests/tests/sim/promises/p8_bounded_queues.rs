//! P8: queues are bounded. While nothing can be stored, clients are asked to send their messages
//! later, and all arrive in the end.

use crate::engine::{SESSIONS_PROCESSES, SimulatedFault, SimulationPlan, assert_all_seeds_pass};

#[test]
fn queues_stay_bounded_while_nothing_is_stored() {
    let mut faults = vec![SimulatedFault::JournalDown];
    faults.extend(SESSIONS_PROCESSES.map(SimulatedFault::Freeze));
    assert_all_seeds_pass(|seed| SimulationPlan {
        message_interval_ms: 60,
        ..SimulationPlan::with_random_faults(seed, &faults)
    });
}
