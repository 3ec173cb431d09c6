//! Compares the formulas with an independent implementation and with each other.

use super::*;
use crate::reports::planning::simulator::ConcurrencySlowdown;
use crate::reports::planning::test_support::chat_load;
use proptest::prelude::*;

fn is_close(a: f64, b: f64, share: f64) -> bool {
    (a - b).abs() <= share * b.abs().max(1e-9)
}

/// 100 calls of 3 minutes each in 30 minutes: 10 erlangs.
const CALLS: ChatLoad = chat_load(100.0 / 1_800.0, 180.0, None);

const GOAL: StaffingGoal = StaffingGoal {
    service_level: 0.8,
    target_seconds: 20.0,
    max_occupancy: 0.85,
    chats_per_agent: 1,
    shrinkage: 0.3,
};

/// pyworkforce 0.5.1, `ErlangC(transactions=100, aht=3, interval=30, asa=20/60,
/// shrinkage=0.3).required_positions(service_level=0.8, max_occupancy=0.85)`.
#[test]
fn formula_matches_an_independent_implementation() {
    let plan = GOAL.plan_staff(&CALLS).unwrap();
    assert_eq!((plan.present_agents, plan.paid_agents), (14, 20));
    assert!(is_close(plan.outcome.in_time_share, 0.888_350_019_179_466_9, 1e-8), "{plan:?}");
    assert!(is_close(plan.outcome.waiting_share, 0.174_131_933_595_049_8, 1e-12));
    assert!(is_close(plan.outcome.occupancy, 0.714_285_714_285_714_3, 1e-12));
    assert!(is_close(plan.outcome.mean_wait_seconds, 7.835_937_011_777_24, 1e-7));
}

/// With endless patience nobody gives up.
#[test]
fn endless_patience_gives_erlang_c() {
    for slots in [11, 14, 30] {
        let c = CALLS.predict_outcome(slots, 20.0);
        let a = ChatLoad { patience_seconds: Some(1e9), ..CALLS }.predict_outcome(slots, 20.0);
        assert!(
            is_close(a.in_time_share, c.in_time_share, 1e-3)
                && is_close(a.waiting_share, c.waiting_share, 1e-3),
            "{a:?} {c:?}"
        );
        assert!(a.abandoned_share < 1e-3);
    }
}

#[test]
fn overload_is_served_late_or_abandoned() {
    let over = CALLS.predict_outcome(9, 20.0);
    assert_eq!(
        (over.in_time_share, over.mean_wait_seconds, over.occupancy),
        (0.0, f64::INFINITY, 1.0)
    );
    // With a great overload half of the visitors give up, and the others wait about as long as
    // their patience lasts.
    let load = chat_load(20.0, 100.0, Some(600.0));
    let outcome = load.predict_outcome(1_000, 60.0);
    assert!(
        is_close(outcome.abandoned_share, 0.5, 1e-3) && is_close(outcome.occupancy, 1.0, 1e-3),
        "{outcome:?}"
    );
    assert!(is_close(outcome.mean_wait_seconds, 300.0, 1e-2));
}

#[test]
fn more_chats_per_agent_need_fewer_agents() {
    let alone = GOAL.plan_staff(&CALLS).unwrap().present_agents;
    let three =
        StaffingGoal { chats_per_agent: 3, ..GOAL }.plan_staff(&CALLS).unwrap().present_agents;
    assert_eq!((alone, three), (14, 5));
    assert_eq!(StaffingGoal { service_level: 1.0, ..GOAL }.plan_staff(&CALLS), None);
    assert_eq!(StaffingGoal { target_seconds: f64::NAN, ..GOAL }.plan_staff(&CALLS), None);
    assert_eq!(StaffingGoal { chats_per_agent: 0, ..GOAL }.plan_staff(&CALLS), None);
    for bad in [0.0, -1.0, f64::NAN, f64::INFINITY] {
        assert_eq!(GOAL.plan_staff(&ChatLoad { arrivals_per_second: bad, ..CALLS }), None);
        assert_eq!(GOAL.plan_staff(&ChatLoad { patience_seconds: Some(bad), ..CALLS }), None);
    }
    assert_eq!(GOAL.plan_staff(&ChatLoad { handling_seconds: 1e9, ..CALLS }), None);
}

#[test]
fn traffic_gives_chats_per_second() {
    let traffic =
        WebsiteTraffic { visits_per_second: 10.0, interested_share: 0.2, chatting_share: 0.05 };
    assert!(is_close(traffic.chats_per_second(), 0.1, 1e-12));
}

/// The simulator finds the same number of agents as the formulas, with a difference of at most one.
#[test]
fn simulator_agrees_with_the_formulas() {
    let flat = ConcurrencySlowdown::default();
    let load = chat_load(0.02, 180.0, None);
    let goal = StaffingGoal { max_occupancy: 1.0, ..GOAL };
    let plan = goal.plan_staff(&load).unwrap();
    let simulated = goal.plan_staff_by_simulation(&load, &flat, plan.present_agents).unwrap();
    println!("{plan:?}\n{simulated:?}");
    assert!(simulated.present_agents.abs_diff(plan.present_agents) <= 1);
    let expected = load.predict_outcome(simulated.present_agents, 20.0);
    assert!(is_close(simulated.outcome.in_time_share, expected.in_time_share, 0.03));
    assert!(is_close(simulated.outcome.occupancy, expected.occupancy, 0.03));

    let load = ChatLoad { patience_seconds: Some(60.0), ..load };
    let impatient = goal.plan_staff(&load).unwrap();
    let simulated =
        goal.plan_staff_by_simulation(&load, &flat, impatient.present_agents + 2).unwrap();
    assert!(
        simulated.present_agents.abs_diff(impatient.present_agents) <= 1,
        "the first guess does not matter"
    );
}

/// An agent with two chats, each of which takes half as long again, does less than two agents with
/// one chat.
#[test]
fn slower_parallel_chats_need_more_agents() {
    let load = chat_load(0.02, 180.0, Some(90.0));
    let goal = StaffingGoal { chats_per_agent: 2, max_occupancy: 1.0, ..GOAL };
    let near = goal.plan_staff(&load).unwrap().present_agents;
    let free = goal.plan_staff_by_simulation(&load, &ConcurrencySlowdown::default(), near).unwrap();
    let slowed =
        goal.plan_staff_by_simulation(&load, &ConcurrencySlowdown::new(&[100, 170]), near).unwrap();
    assert!(slowed.present_agents > free.present_agents, "{slowed:?} {free:?}");
    assert_eq!(
        goal.plan_staff_by_simulation(&load, &ConcurrencySlowdown::default(), 100_000),
        None
    );
}

fn any_load() -> impl Strategy<Value = (ChatLoad, u32, f64)> {
    let load = (0.001..2.0, 10.0..900.0, 5.0..3_000.0_f64)
        .prop_map(|(arrivals, handling, p)| chat_load(arrivals, handling, Some(p)));
    (load, 1_u32..300, 0.0..300.0_f64)
}

proptest! {
    #[test]
    fn outcome_shares_add_up((load, slots, within) in any_load()) {
        let outcome = load.predict_outcome(slots, within);
        for share in [outcome.waiting_share, outcome.in_time_share, outcome.abandoned_share, outcome.occupancy] {
            prop_assert!((-1e-9..=1.0 + 1e-9).contains(&share), "{outcome:?}");
        }
        // In the end, everyone who does not give up is served.
        let patience = load.patience_seconds.unwrap();
        let long = load.predict_outcome(slots, 40.0 * patience);
        prop_assert!((long.in_time_share - (1.0 - long.abandoned_share)).abs() < 1e-3, "{long:?}");
        // Little's law for the waiting visitors: they give up at a constant rate.
        prop_assert!(is_close(outcome.abandoned_share, outcome.mean_wait_seconds / patience, 1e-9));
    }

    #[test]
    fn one_more_slot_never_serves_worse((load, slots, within) in any_load()) {
        let before = load.predict_outcome(slots, within);
        let after = load.predict_outcome(slots + 1, within);
        prop_assert!(after.in_time_share >= before.in_time_share - 1e-9, "{before:?} {after:?}");
        prop_assert!(after.abandoned_share <= before.abandoned_share + 1e-9);
        prop_assert!(after.mean_wait_seconds <= before.mean_wait_seconds + 1e-9);
    }

    #[test]
    fn plan_has_the_fewest_sufficient_agents((load, _, within) in any_load(), level in 0.1..0.99) {
        let goal = StaffingGoal { max_occupancy: 1.0, service_level: level, target_seconds: within, ..GOAL };
        let plan = goal.plan_staff(&load).unwrap();
        prop_assert!(plan.outcome.in_time_share >= level);
        if plan.present_agents > 1 {
            prop_assert!(load.predict_outcome(plan.present_agents - 1, within).in_time_share < level);
        }
    }
}
