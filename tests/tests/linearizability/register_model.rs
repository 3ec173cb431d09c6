//! Compares the checker with a brute-force search on small histories of registers.

use frontdesk_tests::linearizability::{
    LinearizabilityFailure, Operation, OperationOutcome, SequentialModel, check_linearizability,
};
use proptest::collection::vec;
use proptest::prelude::*;
use std::time::Duration;

/// Registers with the initial value 0.
pub(crate) struct RegisterModel;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RegisterAccess {
    Write { register: u8, value: u8 },
    Read { register: u8 },
}

/// The value that was read; `None` for a write.
pub(crate) type ReadValue = Option<u8>;
pub(crate) type RegisterOperation = Operation<RegisterAccess, ReadValue>;

impl SequentialModel for RegisterModel {
    type Key = u8;
    type State = u8;
    type Input = RegisterAccess;
    type Output = ReadValue;

    fn object_key(&self, input: &RegisterAccess) -> u8 {
        match *input {
            RegisterAccess::Write { register, .. } | RegisterAccess::Read { register } => register,
        }
    }

    fn initial_state(&self, _: &u8) -> u8 {
        0
    }

    fn next_state(
        &self,
        state: &u8,
        input: &RegisterAccess,
        output: Option<&ReadValue>,
    ) -> Option<u8> {
        match (*input, output) {
            (RegisterAccess::Write { value, .. }, _) => Some(value),
            (RegisterAccess::Read { .. }, None) => Some(*state),
            (RegisterAccess::Read { .. }, Some(read_value)) => {
                (*read_value == Some(*state)).then_some(*state)
            }
        }
    }
}

/// Whether any order explains the history. Tries every permutation of the answered operations with
/// any of the others.
fn is_explained_by_any_order(history: &[RegisterOperation], order: &mut Vec<usize>) -> bool {
    let is_remaining = |number: &usize| !order.contains(number);
    let is_unanswered = |number: usize| history[number].outcome == OperationOutcome::Unknown;
    if (0..history.len()).filter(is_remaining).all(is_unanswered) && is_explained_by(history, order)
    {
        return true;
    }
    for number in (0..history.len()).filter(is_remaining).collect::<Vec<_>>() {
        order.push(number);
        let is_explained = is_explained_by_any_order(history, order);
        order.pop();
        if is_explained {
            return true;
        }
    }
    false
}

fn is_explained_by(history: &[RegisterOperation], order: &[usize]) -> bool {
    respects_call_times(history, order)
        && [0, 1].iter().all(|register| is_register_explained_by(history, order, *register))
}

/// Whether no operation comes after one that was called only after its return.
fn respects_call_times(history: &[RegisterOperation], order: &[usize]) -> bool {
    order.iter().enumerate().all(|(position, first)| {
        order[position..].iter().all(|later| match history[*later].outcome {
            OperationOutcome::Returned { at, .. } => at >= history[*first].invoked_at,
            OperationOutcome::Unknown => true,
        })
    })
}

fn is_register_explained_by(history: &[RegisterOperation], order: &[usize], register: u8) -> bool {
    let mut state = RegisterModel.initial_state(&register);
    for step in order.iter().map(|number| &history[*number]) {
        if RegisterModel.object_key(&step.input) != register {
            continue;
        }
        let output = match &step.outcome {
            OperationOutcome::Returned { output, .. } => Some(output),
            OperationOutcome::Unknown => None,
        };
        match RegisterModel.next_state(&state, &step.input, output) {
            Some(new_state) => state = new_state,
            None => return false,
        }
    }
    true
}

fn any_operation() -> impl Strategy<Value = RegisterOperation> {
    let input = prop_oneof![
        (0..2u8, 0..3u8).prop_map(|(register, value)| RegisterAccess::Write { register, value }),
        (0..2u8).prop_map(|register| RegisterAccess::Read { register }),
    ];
    (input, 0..12u64, prop::option::weighted(0.75, 0..6u64), 0..3u8).prop_map(
        |(input, invoked, duration, value)| {
            let output = matches!(input, RegisterAccess::Read { .. }).then_some(value);
            let outcome = match duration {
                Some(duration) => OperationOutcome::Returned {
                    at: Duration::from_millis(invoked + duration),
                    output,
                },
                None => OperationOutcome::Unknown,
            };
            Operation { process: 0, input, invoked_at: Duration::from_millis(invoked), outcome }
        },
    )
}

/// A valid history: operations happen one after the other, and each has a call time slightly before
/// and a return time slightly after.
fn sequential_history() -> impl Strategy<Value = Vec<RegisterOperation>> {
    let step = (any_operation(), 0..20u64, 0..20u64);
    vec(step, 0..300).prop_map(|steps| {
        let mut registers = [0; 2];
        let numbered_steps = steps.into_iter().enumerate();
        let operations = numbered_steps.map(|(n, (mut step, early, late))| {
            let now = 50 + 5 * n as u64;
            let output = match step.input {
                RegisterAccess::Write { register, value } => {
                    registers[usize::from(register)] = value;
                    None
                }
                RegisterAccess::Read { register } => Some(registers[usize::from(register)]),
            };
            step.invoked_at = Duration::from_millis(now - early);
            if step.outcome != OperationOutcome::Unknown {
                step.outcome =
                    OperationOutcome::Returned { at: Duration::from_millis(now + late), output };
            }
            step
        });
        operations.collect()
    })
}

proptest! {
    #[test]
    fn checker_agrees_with_brute_force_search(history in vec(any_operation(), 0..=6)) {
        let result = check_linearizability(&RegisterModel, &history);
        prop_assert_eq!(result.is_ok(), is_explained_by_any_order(&history, &mut Vec::new()));
    }

    #[test]
    fn sequential_history_is_linearizable(history in sequential_history()) {
        let result = check_linearizability(&RegisterModel, &history);
        prop_assert!(result.is_ok(), "{}", result.expect_err("the history is linearizable"));
    }

    #[test]
    fn prefix_is_explained_and_blocked_operations_are_not(history in vec(any_operation(), 0..=12)) {
        let Err(LinearizabilityFailure::Violated(violation)) = check_linearizability(&RegisterModel, &history) else { return Ok(()) };
        prop_assert!(is_explained_by(&history, &violation.prefix));
        prop_assert!(!violation.blocked.is_empty());
        for blocked in violation.blocked {
            let longer = [violation.prefix.as_slice(), &[blocked]].concat();
            prop_assert!(!is_explained_by(&history, &longer));
        }
    }
}
