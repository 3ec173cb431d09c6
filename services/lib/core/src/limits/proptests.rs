//! Properties of budgets under random requests.

use super::tests::{PER_SECOND, nested_limits, requester};
use super::*;
use proptest::collection::vec;
use proptest::prelude::*;
use std::time::Duration;

const AMOUNTS: [u64; 4] = [4, 8, 16, 25];

#[derive(Debug, Clone)]
struct TimedRequest {
    requester: Requester,
    amount: u64,
    at: Duration,
}

fn timed_requests() -> impl Strategy<Value = Vec<TimedRequest>> {
    vec((0..8_u32, 0..4_u32, 0..3_u32, 1..=4_u64, 0..60_u64), 1..120).prop_map(|steps| {
        let mut at = Duration::ZERO;
        let to_request = |(person, network, site, amount, pause_ms)| {
            at += Duration::from_millis(pause_ms);
            TimedRequest { requester: requester(person, network, site), amount, at }
        };
        steps.into_iter().map(to_request).collect()
    })
}

fn rate_budgets() -> RateBudgets {
    RateBudgets::new(nested_limits(AMOUNTS), PER_SECOND, 1_000)
}

fn share_budget(limit: &Limit, first: &TimedRequest, second: &TimedRequest) -> bool {
    first.requester.budget_owner(limit.scope) == second.requester.budget_owner(limit.scope)
}

proptest! {
    #[test]
    fn nobody_spends_more_than_burst_and_rate_allow(mut requests in timed_requests()) {
        let mut budgets = rate_budgets();
        requests.retain(|r| budgets.spend(&r.requester, r.amount, r.at).is_ok());
        for limit in nested_limits(AMOUNTS) {
            for (index, first) in requests.iter().enumerate() {
                let mut spent = 0;
                for later in requests[index..].iter().filter(|r| share_budget(&limit, first, r)) {
                    spent += later.amount;
                    let millis = 2_000 + (later.at - first.at).as_millis() as u64;
                    prop_assert!(spent * 1_000 <= limit.amount * millis, "{limit:?}");
                }
            }
        }
    }

    #[test]
    fn rejected_requests_change_nobodys_answer(requests in timed_requests()) {
        let mut budgets = rate_budgets();
        let mut flooded = rate_budgets();
        for TimedRequest { requester, amount, at } in &requests {
            let answer = budgets.spend(requester, *amount, *at);
            prop_assert_eq!(flooded.spend(requester, *amount, *at), answer);
            if answer.is_err() {
                for _ in 0..20 {
                    prop_assert_eq!(flooded.spend(requester, *amount, *at), answer);
                }
            }
        }
    }

    #[test]
    fn retry_time_is_exact_for_the_named_limit(requests in timed_requests()) {
        let mut budgets = rate_budgets();
        for TimedRequest { requester, amount, at } in &requests {
            let Err(rejection) = budgets.spend(requester, *amount, *at) else { continue };
            let due = *at + rejection.retry_after;
            let early = budgets.spend(requester, *amount, due - Duration::from_nanos(1));
            prop_assert_eq!(early.map_err(|again| again.limit), Err(rejection.limit));
            if let Err(again) = budgets.spend(requester, *amount, due) {
                prop_assert!(again.limit.scope > rejection.limit.scope);
            }
            break;
        }
    }

    #[test]
    fn held_budgets_reject_with_the_narrowest_full_limit(
        requests in timed_requests(),
        give_back_every in 2..6_usize,
    ) {
        let limits = nested_limits(AMOUNTS);
        let mut budgets = HeldBudgets::new(limits.clone());
        let mut granted: Vec<&TimedRequest> = Vec::new();
        for (index, request) in requests.iter().enumerate() {
            let full_limit = limits.iter().copied().find(|limit| {
                let sharing = granted.iter().filter(|other| share_budget(limit, request, other));
                sharing.map(|other| other.amount).sum::<u64>() + request.amount > limit.amount
            });
            let answer = budgets.hold(&request.requester, request.amount);
            prop_assert_eq!(answer.err().map(|rejection| rejection.limit), full_limit);
            granted.extend(answer.ok().map(|()| request));
            if index % give_back_every == 0 && !granted.is_empty() {
                let oldest = granted.remove(0);
                budgets.give_back(&oldest.requester, oldest.amount);
            }
        }
        granted.iter().for_each(|request| budgets.give_back(&request.requester, request.amount));
        prop_assert_eq!(budgets.entry_count(), 0);
    }
}
