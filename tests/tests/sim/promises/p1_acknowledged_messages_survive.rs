//! P1: an acknowledged message survives the loss of any process, and of the database or broker.

use crate::engine::{SESSIONS_PROCESSES, SimulatedFault, SimulationPlan, assert_all_seeds_pass};

#[test]
fn acknowledged_messages_survive_any_crash() {
    let mut faults =
        vec![SimulatedFault::JournalDown, SimulatedFault::CrashLeader, SimulatedFault::BrokerDown];
    faults.extend(SESSIONS_PROCESSES.map(SimulatedFault::Crash));
    faults.extend(SESSIONS_PROCESSES.map(SimulatedFault::Freeze));
    assert_all_seeds_pass(|seed| SimulationPlan::with_random_faults(seed, &faults));
}
