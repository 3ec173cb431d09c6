//! The leading voter is killed. Open chats continue, and within 3 s new visitors are assigned
//! again.

use super::{DURING_FAULT, FAULT_START_MS, check_duration, plan_with_fault};
use crate::engine::{SimulatedFault, SimulationPlan, assert_all_seeds_pass_with};

#[test]
fn assignments_resume_after_leader_loss() {
    let plan = |seed| SimulationPlan {
        arrivals_ms: FAULT_START_MS - 2_000..FAULT_START_MS + 2_000,
        ..plan_with_fault(seed, SimulatedFault::CrashLeader)
    };
    assert_all_seeds_pass_with(plan, |result| {
        let mut broken = Vec::new();
        for (started_at_ms, assigned_at_ms) in result.conversation_start_and_assignment_times() {
            let action = format!("the assignment of the visitor who arrived at {started_at_ms} ms");
            broken.extend(check_duration(
                3_500,
                assigned_at_ms - started_at_ms.max(FAULT_START_MS).min(assigned_at_ms),
                &action,
            ));
        }
        let slowest = result.slowest_acknowledgement_ms(DURING_FAULT);
        broken.extend(check_duration(3_500, slowest, "an acknowledgement"));
        broken
    });
}
