//! P3: a message that is sent several times is stored once and always gets the same answer.

use crate::engine::{
    GATEWAY_PROCESSES, SESSIONS_PROCESSES, SimulatedFault, SimulationPlan, assert_all_seeds_pass,
};

#[test]
fn repeated_messages_are_stored_once() {
    let mut faults = vec![SimulatedFault::JournalDown];
    faults.extend(GATEWAY_PROCESSES.map(SimulatedFault::Crash));
    faults.extend(GATEWAY_PROCESSES.map(SimulatedFault::Isolate));
    faults.extend(SESSIONS_PROCESSES.map(SimulatedFault::Crash));
    assert_all_seeds_pass(|seed| SimulationPlan::with_random_faults(seed, &faults));
}
