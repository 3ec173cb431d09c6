//! Tests the checker with histories whose result is known.

use crate::register_model::{ReadValue, RegisterAccess, RegisterModel, RegisterOperation};
use frontdesk_tests::linearizability::{
    AgentCapacityModel, LinearizabilityFailure, LinearizabilityViolation, Operation,
    OperationOutcome, ReservedSlots, SlotAnswer, SlotRequest, check_linearizability,
    check_linearizability_with_limit,
};
use std::time::Duration;

const CAPACITY_MODEL: AgentCapacityModel = AgentCapacityModel { capacity: 3 };

type SlotOperation = Operation<SlotRequest, SlotAnswer>;

fn answered_operation<I, O>(
    process: u32,
    (from, to): (u64, u64),
    input: I,
    output: O,
) -> Operation<I, O> {
    let outcome = OperationOutcome::Returned { at: Duration::from_millis(to), output };
    Operation { process, input, invoked_at: Duration::from_millis(from), outcome }
}

fn unanswered_operation<I, O>(process: u32, called_ms: u64, input: I) -> Operation<I, O> {
    Operation {
        process,
        input,
        invoked_at: Duration::from_millis(called_ms),
        outcome: OperationOutcome::Unknown,
    }
}

fn register_write(value: u8) -> RegisterAccess {
    RegisterAccess::Write { register: 0, value }
}

const REGISTER_READ: RegisterAccess = RegisterAccess::Read { register: 0 };
const REGISTER_WRITTEN: ReadValue = None;

fn reserve_request(conversation: u32, weight: u32) -> SlotRequest {
    SlotRequest::Reserve { agent: 7, conversation, weight }
}

fn release_request(conversation: u32) -> SlotRequest {
    SlotRequest::Release { agent: 7, conversation }
}

const READ_REQUEST: SlotRequest = SlotRequest::Read { agent: 7 };

fn reserved_answer<const N: usize>(slots: [(u32, u32); N]) -> SlotAnswer {
    SlotAnswer::Reserved(ReservedSlots::from(slots))
}

#[track_caller]
fn expect_violation<T>(result: Result<T, LinearizabilityFailure>) -> LinearizabilityViolation {
    match result {
        Err(LinearizabilityFailure::Violated(violation)) => *violation,
        Err(undecided) => panic!("{undecided}"),
        Ok(_) => panic!("the checker accepted a wrong history"),
    }
}

#[test]
fn read_during_write_may_return_old_or_new_value() {
    let history: [RegisterOperation; 4] = [
        answered_operation(1, (0, 100), register_write(1), REGISTER_WRITTEN),
        answered_operation(2, (10, 20), REGISTER_READ, Some(0)),
        answered_operation(3, (30, 40), REGISTER_READ, Some(1)),
        answered_operation(2, (110, 120), REGISTER_READ, Some(1)),
    ];
    assert!(check_linearizability(&RegisterModel, &history).is_ok());
}

#[test]
fn later_read_must_not_return_older_value() {
    let history: [RegisterOperation; 3] = [
        answered_operation(1, (0, 100), register_write(1), REGISTER_WRITTEN),
        answered_operation(2, (10, 20), REGISTER_READ, Some(1)),
        answered_operation(3, (30, 40), REGISTER_READ, Some(0)),
    ];
    let violation = expect_violation(check_linearizability(&RegisterModel, &history));
    assert_eq!(
        violation.prefix,
        [0, 1],
        "the write must come before the read that returned its value"
    );
    assert_eq!(violation.blocked, [2]);
}

#[test]
fn stale_read_is_found() {
    let history: [RegisterOperation; 2] = [
        answered_operation(1, (0, 10), register_write(1), REGISTER_WRITTEN),
        answered_operation(2, (20, 30), REGISTER_READ, Some(0)),
    ];
    expect_violation(check_linearizability(&RegisterModel, &history));
}

#[test]
fn operations_touching_in_time_may_have_either_order() {
    let history: [RegisterOperation; 2] = [
        answered_operation(1, (0, 10), register_write(1), REGISTER_WRITTEN),
        answered_operation(2, (10, 20), REGISTER_READ, Some(0)),
    ];
    assert!(check_linearizability(&RegisterModel, &history).is_ok());
}

#[test]
fn an_unknown_write_may_take_effect_late_or_never() {
    let late_effect: [RegisterOperation; 3] = [
        unanswered_operation(1, 0, register_write(1)),
        answered_operation(2, (100, 110), REGISTER_READ, Some(0)),
        answered_operation(2, (900, 910), REGISTER_READ, Some(1)),
    ];
    assert!(check_linearizability(&RegisterModel, &late_effect).is_ok());
    assert!(check_linearizability(&RegisterModel, &late_effect[..2]).is_ok());
}

#[test]
fn unknown_write_takes_effect_once_after_its_call() {
    let twice: [RegisterOperation; 5] = [
        unanswered_operation(1, 0, register_write(1)),
        answered_operation(2, (10, 20), REGISTER_READ, Some(1)),
        answered_operation(2, (30, 40), register_write(2), REGISTER_WRITTEN),
        answered_operation(2, (50, 60), REGISTER_READ, Some(2)),
        answered_operation(2, (70, 80), REGISTER_READ, Some(1)),
    ];
    assert_eq!(expect_violation(check_linearizability(&RegisterModel, &twice)).blocked, [4]);
    let early_effect: [RegisterOperation; 2] = [
        unanswered_operation(1, 50, register_write(1)),
        answered_operation(2, (10, 20), REGISTER_READ, Some(1)),
    ];
    assert!(
        expect_violation(check_linearizability(&RegisterModel, &early_effect)).unplaced.is_empty()
    );
}

#[test]
fn registers_are_checked_one_by_one() {
    let other = RegisterAccess::Read { register: 1 };
    let history: [RegisterOperation; 2] = [
        answered_operation(1, (0, 10), register_write(1), REGISTER_WRITTEN),
        answered_operation(2, (20, 30), other, Some(0)),
    ];
    assert_eq!(
        check_linearizability(&RegisterModel, &history).map(|checked| checked.object_count).ok(),
        Some(2)
    );
}

#[test]
fn slots_are_reserved_refused_and_released() {
    let history: [SlotOperation; 6] = [
        answered_operation(1, (0, 50), reserve_request(1, 2), SlotAnswer::Granted),
        answered_operation(2, (10, 60), reserve_request(2, 2), SlotAnswer::TooFewFreeSlots),
        answered_operation(3, (20, 70), READ_REQUEST, reserved_answer([])),
        answered_operation(1, (80, 90), release_request(1), SlotAnswer::Released),
        answered_operation(2, (85, 95), reserve_request(2, 2), SlotAnswer::Granted),
        answered_operation(3, (100, 110), READ_REQUEST, reserved_answer([(2, 2)])),
    ];
    assert!(check_linearizability(&CAPACITY_MODEL, &history).is_ok());
}

#[test]
fn exceeded_capacity_is_found() {
    let history: [SlotOperation; 2] = [
        answered_operation(1, (0, 50), reserve_request(1, 2), SlotAnswer::Granted),
        answered_operation(2, (10, 60), reserve_request(2, 2), SlotAnswer::Granted),
    ];
    let violation = expect_violation(check_linearizability(&CAPACITY_MODEL, &history));
    assert_eq!((violation.prefix.len(), violation.blocked.len()), (1, 1));
    let report = violation.to_string();
    assert!(report.contains("Reserve { agent: 7, conversation: 2, weight: 2 }"), "{report}");
}

#[test]
fn renewed_reservation_replaces_old_slots() {
    let history: [SlotOperation; 3] = [
        answered_operation(1, (0, 10), reserve_request(1, 2), SlotAnswer::Granted),
        answered_operation(1, (20, 30), reserve_request(1, 3), SlotAnswer::Granted),
        answered_operation(1, (40, 50), READ_REQUEST, reserved_answer([(1, 3)])),
    ];
    assert!(check_linearizability(&CAPACITY_MODEL, &history).is_ok());
}

/// If the renewal came first, it would change nothing, and the read could not be explained.
#[test]
fn renewal_may_have_to_follow_a_release() {
    let history: [SlotOperation; 4] = [
        answered_operation(1, (0, 10), reserve_request(1, 1), SlotAnswer::Granted),
        answered_operation(2, (20, 50), reserve_request(1, 1), SlotAnswer::Granted),
        answered_operation(3, (20, 50), release_request(1), SlotAnswer::Released),
        answered_operation(1, (60, 70), READ_REQUEST, reserved_answer([(1, 1)])),
    ];
    assert!(check_linearizability(&CAPACITY_MODEL, &history).is_ok());
}

#[test]
fn refusal_needs_occupied_slots() {
    let refused =
        answered_operation(2, (10, 60), reserve_request(2, 2), SlotAnswer::TooFewFreeSlots);
    expect_violation(check_linearizability(&CAPACITY_MODEL, std::slice::from_ref(&refused)));
    let history: [SlotOperation; 2] = [unanswered_operation(1, 0, reserve_request(1, 2)), refused];
    assert!(
        check_linearizability(&CAPACITY_MODEL, &history).is_ok(),
        "the reservation with an unknown outcome explains the refusal"
    );
}

#[test]
fn impossible_answer_is_found() {
    let impossible = SlotAnswer::Unexpected("the agent is unknown".into());
    expect_violation(check_linearizability(
        &CAPACITY_MODEL,
        &[answered_operation(1, (0, 10), READ_REQUEST, impossible)],
    ));
}

#[test]
fn many_unknown_operations_do_not_slow_the_search() {
    let mut history: Vec<SlotOperation> = Vec::new();
    for n in 0..40 {
        history.push(unanswered_operation(1, u64::from(n), reserve_request(n, 1)));
        history.push(unanswered_operation(1, u64::from(n), release_request(n)));
    }
    history.push(answered_operation(
        2,
        (100, 110),
        READ_REQUEST,
        reserved_answer([(31, 1), (38, 1)]),
    ));
    history.push(answered_operation(2, (120, 130), READ_REQUEST, reserved_answer([(38, 1)])));
    assert!(check_linearizability(&CAPACITY_MODEL, &history).is_ok());
}

#[test]
fn search_over_state_limit_is_undecided() {
    let history: Vec<SlotOperation> = (0..6)
        .map(|n| answered_operation(n, (0, 10), reserve_request(n, 1), SlotAnswer::Granted))
        .collect();
    let checked = check_linearizability_with_limit(4, &CAPACITY_MODEL, &history);
    assert!(
        matches!(checked, Err(LinearizabilityFailure::Undecided { explored_states: 5.., .. })),
        "{checked:?}"
    );
}
