//! Tests the checker with histories whose result is known, and against a brute-force search.

use crate::cluster::linearizability::checker::SlotAnswer::{
    Granted, Released, Reserved, TooFewFreeSlots,
};
use crate::cluster::linearizability::checker::SlotRequest::{Read, Release, Reserve};
use crate::cluster::linearizability::checker::{
    ReservedSlots, SlotAnswer, SlotOperation, SlotRequest, check_linearizability,
};
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use std::ops::Range;
use std::time::Duration;

fn operation(ms: Range<u64>, request: SlotRequest, answer: SlotAnswer) -> SlotOperation {
    let answer = Some((Duration::from_millis(ms.end), answer));
    SlotOperation { agent: 1, request, called_at: Duration::from_millis(ms.start), answer }
}

fn grant(ms: Range<u64>, conversation: u32, weight: u32) -> SlotOperation {
    operation(ms, Reserve { conversation, weight }, Granted)
}

fn release(ms: Range<u64>, conversation: u32) -> SlotOperation {
    operation(ms, Release { conversation }, Released)
}

fn read(ms: Range<u64>, slots: &[(u32, u32)]) -> SlotOperation {
    operation(ms, Read, Reserved(slots.iter().copied().collect()))
}

fn unanswered(operation: SlotOperation) -> SlotOperation {
    SlotOperation { answer: None, ..operation }
}

fn rejection() -> SlotOperation {
    operation(1..6, Reserve { conversation: 2, weight: 4 }, TooFewFreeSlots)
}

#[test]
fn possible_histories_pass() {
    let lost = || unanswered(grant(0..1, 1, 4));
    for (case, history) in [
        ("reads during a write", vec![grant(0..9, 1, 4), read(1..2, &[]), read(3..4, &[(1, 4)])]),
        ("touching in time", vec![grant(0..1, 1, 4), read(1..2, &[])]),
        ("late effect", vec![lost(), read(2..3, &[]), read(8..9, &[(1, 4)])]),
        ("no effect", vec![lost(), read(2..3, &[])]),
        ("explained refusal", vec![lost(), rejection()]),
        ("two agents", vec![grant(0..1, 1, 4), SlotOperation { agent: 2, ..read(2..3, &[]) }]),
        ("renewal", vec![grant(0..1, 1, 4), grant(2..3, 1, 6), read(4..5, &[(1, 6)])]),
        ("later call first", vec![grant(0..1, 1, 4), grant(2..5, 2, 4), release(3..4, 1)]),
    ] {
        assert_eq!(check_linearizability(&history), Ok(()), "{case}");
    }
}

#[test]
fn impossible_last_operation_is_blamed() {
    let lost = |ms| unanswered(grant(ms, 1, 4));
    let taken = |ms| read(ms, &[(1, 4)]);
    for (case, history) in [
        ("stale read", vec![grant(0..1, 1, 4), read(2..3, &[])]),
        ("older value after a newer", vec![grant(0..9, 1, 4), taken(1..2), read(3..4, &[])]),
        ("two effects", vec![lost(0..1), taken(1..2), release(3..4, 1), taken(5..6)]),
        ("effect before the call", vec![lost(5..6), taken(1..2)]),
        ("exceeded capacity", vec![grant(0..5, 1, 4), grant(1..6, 2, 3)]),
        ("refusal despite free slots", vec![rejection()]),
    ] {
        let last = history[history.len() - 1..].to_vec();
        assert_eq!(check_linearizability(&history), Err(last), "{case}");
    }
}

#[test]
fn many_unanswered_operations_do_not_slow_the_search() {
    let lost = (0..40).flat_map(|n| [grant(0..1, n, 2), release(0..1, n)]).map(unanswered);
    let reads = [read(2..3, &[(31, 2), (38, 2)]), read(4..5, &[(38, 2)])];
    assert_eq!(check_linearizability(&Vec::from_iter(lost.chain(reads))), Ok(()));
}

/// Tries every permutation of the answered operations with any of the others.
fn is_explained_by_any_order(slots: &ReservedSlots, history: &[SlotOperation]) -> bool {
    let can_come_first = |n: usize| {
        let mut rest = history.to_vec();
        let first = rest.remove(n);
        rest.iter().all(|later| later.answered_at() >= first.called_at)
            && first.apply_to(slots).is_some_and(|slots| is_explained_by_any_order(&slots, &rest))
    };
    history.iter().all(|step| step.answer.is_none()) || (0..history.len()).any(can_come_first)
}

fn any_operation() -> impl Strategy<Value = SlotOperation> {
    let exchange = prop_oneof![
        (0..2u32).prop_map(|conversation| (Reserve { conversation, weight: 4 }, Granted)),
        (0..2u32).prop_map(|conversation| (Release { conversation }, Released)),
        btree_map(0..2u32, Just(4u32), 0..2).prop_map(|slots| (Read, Reserved(slots))),
    ];
    let duration = prop::option::weighted(0.75, 0..6u64);
    (exchange, 0..12u64, duration).prop_map(|((request, answer), at, duration)| match duration {
        Some(duration) => operation(at..at + duration, request, answer),
        None => unanswered(operation(at..at, request, answer)),
    })
}

proptest! {
    #[test]
    fn checker_agrees_with_brute_force_search(history in vec(any_operation(), 0..=8)) {
        let is_explained = is_explained_by_any_order(&ReservedSlots::new(), &history);
        prop_assert_eq!(check_linearizability(&history).is_ok(), is_explained);
    }
}
