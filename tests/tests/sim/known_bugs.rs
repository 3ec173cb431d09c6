//! Reintroduces known bugs. The simulation must find each of them.

use crate::engine::{
    ROUTING_PROCESSES, SESSIONS_PROCESSES, SimulatedBug, SimulatedFault, SimulationPlan,
    VOTER_PROCESSES, assert_some_seed_finds_bug,
};

#[test]
fn missing_fencing_is_found() {
    // The gateway cannot reach the voters either, so it continues to use this owner.
    let partition_owner =
        |process| SimulatedFault::Partition(VOTER_PROCESSES.into(), vec![process, "g1"]);
    let faults: Vec<SimulatedFault> = SESSIONS_PROCESSES.map(partition_owner).into();
    let plan =
        |seed| SimulationPlan::with_random_faults(seed, &faults).with_bug(SimulatedBug::NoFencing);
    assert_some_seed_finds_bug("P5", plan);
}

#[test]
fn acknowledgement_before_commit_is_found() {
    let faults: Vec<SimulatedFault> = SESSIONS_PROCESSES.map(SimulatedFault::Crash).into();
    let plan = |seed| {
        let plan = SimulationPlan {
            message_interval_ms: 100,
            ..SimulationPlan::with_random_faults(seed, &faults)
        };
        plan.with_bug(SimulatedBug::AckBeforeCommit)
    };
    assert_some_seed_finds_bug("P1", plan);
}

#[test]
fn missing_reservation_expiry_is_found() {
    // Other routing processes also release the reservations of a killed one. Whether a reservation
    // would expire is visible only in the state of the voters.
    let plan = |seed| {
        let plan =
            SimulationPlan { arrivals_ms: 6_000..9_000, ..SimulationPlan::without_faults(seed) };
        let plan = plan.with_fault(
            SimulatedFault::Partition(ROUTING_PROCESSES.into(), SESSIONS_PROCESSES.into()),
            6_000,
            4_000,
        );
        plan.with_bug(SimulatedBug::NoReservationExpiry)
    };
    assert_some_seed_finds_bug("P6", plan);
}
