//! The database is down. The server acknowledges nothing, and continues by itself when the database
//! is back.

use super::{
    DURING_FAULT, FAULT_DURATION_MS, FAULT_END_MS, FAULT_START_MS, check_duration, plan_with_fault,
};
use crate::engine::{SimulatedFault, assert_all_seeds_pass_with};

#[test]
fn server_recovers_when_database_returns() {
    let plan = |seed| plan_with_fault(seed, SimulatedFault::JournalDown);
    assert_all_seeds_pass_with(plan, |result| {
        // A message that was stored just before the fault may be acknowledged after its
        // start.
        let acknowledged = result.count_acknowledged_messages(FAULT_START_MS + 100..FAULT_END_MS);
        let mut broken = Vec::new();
        if acknowledged > 0 {
            broken.push(format!("{acknowledged} messages were acknowledged without a database"));
        }
        let slowest = result.slowest_acknowledgement_ms(DURING_FAULT);
        broken.extend(check_duration(FAULT_DURATION_MS + 4_000, slowest, "an acknowledgement"));
        broken
    });
}
