//! P5: the journal refuses writes of an outdated owner.

use crate::engine::{
    SESSIONS_PROCESSES, SimulatedFault, SimulationPlan, VOTER_PROCESSES, assert_all_seeds_pass,
};

#[test]
fn journal_refuses_outdated_owners() {
    let mut faults: Vec<SimulatedFault> = SESSIONS_PROCESSES.map(SimulatedFault::Freeze).into();
    faults.extend(SESSIONS_PROCESSES.map(SimulatedFault::Isolate));
    // Gateways that have lost the voters continue to use the owners that they know.
    faults.extend(
        SESSIONS_PROCESSES
            .map(|owner| SimulatedFault::Partition(VOTER_PROCESSES.into(), vec![owner])),
    );
    faults.extend(
        SESSIONS_PROCESSES
            .map(|owner| SimulatedFault::Partition(VOTER_PROCESSES.into(), vec![owner, "g1"])),
    );
    assert_all_seeds_pass(|seed| SimulationPlan {
        message_interval_ms: 200,
        ..SimulationPlan::with_random_faults(seed, &faults)
    });
}
