//! P2: a conversation has one order without gaps, and every reader receives a prefix of it.

use crate::engine::{SESSIONS_PROCESSES, SimulatedFault, SimulationPlan, assert_all_seeds_pass};

#[test]
fn events_keep_one_order_when_owners_change() {
    let mut faults =
        vec![SimulatedFault::BrokerLossy, SimulatedFault::BrokerDown, SimulatedFault::JournalDown];
    faults.extend(SESSIONS_PROCESSES.map(SimulatedFault::Isolate));
    faults.extend(SESSIONS_PROCESSES.map(SimulatedFault::StopAndRestart));
    faults.extend(SESSIONS_PROCESSES.map(SimulatedFault::Freeze));
    assert_all_seeds_pass(|seed| SimulationPlan {
        message_interval_ms: 200,
        ..SimulationPlan::with_random_faults(seed, &faults)
    });
}
