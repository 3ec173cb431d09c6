//! Tests how the cluster recovers from each kind of fault, as ARCHITECTURE.md describes.

mod broker_lost;
mod database_lost;
mod gateway_killed;
mod leader_lost;
mod owner_frozen;
mod owner_killed;
mod quorum_lost;
mod random_faults;
mod rush;
mod slow_client;

use crate::engine::{SimulatedFault, SimulationPlan};
use std::ops::Range;

/// Start of the fault.
const FAULT_START_MS: u64 = 8_000;
/// Duration of the fault.
const FAULT_DURATION_MS: u64 = 6_000;
const FAULT_END_MS: u64 = FAULT_START_MS + FAULT_DURATION_MS;
const DURING_FAULT: Range<u64> = FAULT_START_MS..FAULT_END_MS;
/// Includes messages that are in flight when the fault begins.
const AROUND_FAULT: Range<u64> = FAULT_START_MS - 500..FAULT_END_MS;

fn plan_with_fault(seed: u64, fault: SimulatedFault) -> SimulationPlan {
    SimulationPlan::without_faults(seed).with_fault(fault, FAULT_START_MS, FAULT_DURATION_MS)
}

/// Returns an error when something took longer than allowed.
fn check_duration(limit_ms: u64, took_ms: u64, action: &str) -> Vec<String> {
    if took_ms <= limit_ms {
        return Vec::new();
    }
    vec![format!("{action} took {took_ms} ms, the limit is {limit_ms} ms")]
}
