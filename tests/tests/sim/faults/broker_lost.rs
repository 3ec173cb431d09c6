//! The broker is down or loses messages. Gateways must still receive all events.

use super::{DURING_FAULT, FAULT_END_MS, FAULT_START_MS, plan_with_fault};
use crate::engine::{SimulatedFault, assert_all_seeds_pass_with};

#[test]
fn events_reach_gateways_without_broker() {
    let plan = |seed| plan_with_fault(seed, SimulatedFault::BrokerDown);
    assert_all_seeds_pass_with(plan, |result| {
        // A process notices that the broker is down at its first failed publish.
        result.find_late_deliveries(FAULT_START_MS + 500..FAULT_END_MS, 1_500)
    });
}

#[test]
fn messages_lost_by_broker_are_recovered() {
    let plan = |seed| plan_with_fault(seed, SimulatedFault::BrokerLossy);
    assert_all_seeds_pass_with(plan, |result| result.find_late_deliveries(DURING_FAULT, 6_000));
}
