//! Two of three voters are killed. New visitors are not assigned, but open chats continue.

use super::{FAULT_DURATION_MS, FAULT_END_MS, FAULT_START_MS, check_duration};
use crate::engine::{SimulatedFault, SimulationPlan, assert_all_seeds_pass_with};

#[test]
fn open_chats_continue_without_quorum() {
    let plan = |seed| {
        // Two visitors arrive before the fault, and two during it or slightly later.
        let plan = SimulationPlan {
            arrivals_ms: FAULT_START_MS - 3_000..FAULT_START_MS + 4_000,
            ..SimulationPlan::without_faults(seed)
        };
        let plan = plan.with_fault(SimulatedFault::Crash("v1"), FAULT_START_MS, FAULT_DURATION_MS);
        plan.with_fault(SimulatedFault::Crash("v2"), FAULT_START_MS, FAULT_DURATION_MS)
    };
    assert_all_seeds_pass_with(plan, |result| {
        let time_without_quorum = FAULT_START_MS + 500..FAULT_END_MS;
        let assigned = result.conversation_start_and_assignment_times();
        let assigned_count =
            assigned.iter().filter(|(_, at_ms)| time_without_quorum.contains(at_ms)).count();
        let mut broken = Vec::new();
        if assigned_count > 0 {
            broken.push(format!("{assigned_count} conversations were assigned without a quorum"));
        }
        if assigned.iter().any(|(_, at_ms)| *at_ms < FAULT_START_MS) {
            let slowest = result.slowest_acknowledgement_ms(time_without_quorum.clone());
            broken.extend(check_duration(FAULT_DURATION_MS, slowest, "an acknowledgement"));
            if result.count_acknowledged_messages(time_without_quorum) == 0 {
                broken.push("no message was acknowledged without a quorum".into());
            }
        }
        broken
    });
}
