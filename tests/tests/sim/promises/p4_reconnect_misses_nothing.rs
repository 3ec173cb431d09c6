//! P4: a client that reconnects to any gateway continues from its last event and misses nothing.

use crate::engine::{GATEWAY_PROCESSES, SimulatedFault, SimulationPlan, assert_all_seeds_pass};

#[test]
fn reconnecting_clients_miss_nothing() {
    let mut faults = vec![
        SimulatedFault::BrokerDown,
        SimulatedFault::BrokerLossy,
        SimulatedFault::StallClient("visitor1"),
    ];
    faults.extend(GATEWAY_PROCESSES.map(SimulatedFault::Crash));
    faults.extend(GATEWAY_PROCESSES.map(SimulatedFault::StopAndRestart));
    faults.extend(GATEWAY_PROCESSES.map(SimulatedFault::Isolate));
    assert_all_seeds_pass(|seed| SimulationPlan::with_random_faults(seed, &faults));
}
