//! P7: every process is replaced in turn, and no client receives an error.

use crate::engine::{
    CLUSTER_READY_MS, GATEWAY_PROCESSES, QUEUEING_PROCESSES, ROUTING_PROCESSES, SESSIONS_PROCESSES,
    SimulatedFault, SimulationPlan, VOTER_PROCESSES, assert_all_seeds_pass,
};

/// Time until each process is started again.
const RESTART_INTERVAL_MS: u64 = 1_000;

#[test]
fn rolling_restart_causes_no_client_errors() {
    let stops = SESSIONS_PROCESSES
        .into_iter()
        .chain(QUEUEING_PROCESSES)
        .chain(ROUTING_PROCESSES)
        .chain(GATEWAY_PROCESSES);
    let faults: Vec<SimulatedFault> = VOTER_PROCESSES
        .map(SimulatedFault::Crash)
        .into_iter()
        .chain(stops.map(SimulatedFault::StopAndRestart))
        .collect();
    let plan = |seed| {
        let restarts = faults
            .iter()
            .cloned()
            .zip((CLUSTER_READY_MS + 1_000..).step_by(RESTART_INTERVAL_MS as usize));
        restarts.fold(SimulationPlan::without_faults(seed), |plan, (fault, at_ms)| {
            plan.with_fault(fault, at_ms, RESTART_INTERVAL_MS)
        })
    };
    assert_all_seeds_pass(plan);
}
