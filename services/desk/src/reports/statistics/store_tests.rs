//! Tests the daily counts of invitations and canned replies on both databases.

use crate::shared::store::{DeskStore, TestDeskStore};
use frontdesk_conversation::automation::rules::counts::CountedStep::{
    Clicked, Shown, Started, Used,
};
use frontdesk_conversation::automation::rules::counts::{
    COUNT_RETENTION_DAYS, CountedStep, RuleCount, RuleCountKey, UtcDay,
};
use frontdesk_desk_store::conformance::desk::add_sites;
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_store::conformance::sample_data::site_id;

frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS;
    rule_counts_add_up_by_site_and_period,
    old_rule_counts_are_removed,
);

fn rule_count(variant: &str, step: CountedStep, count: u64) -> RuleCount {
    RuleCount { key: RuleCountKey::new("Größe 'ok'?", variant, step, "order"), count }
}

async fn add_counts(desk: &DeskStore, site: &str, day: u32, counts: &[RuleCount]) {
    assert_eq!(desk.add_rule_counts(&site_id(site), UtcDay(day), counts.to_vec()).await, Ok(()));
}

async fn sorted_sums(desk: &DeskStore, site: &str, first_day: u32) -> Vec<RuleCount> {
    let sums = desk.sum_rule_counts(&site_id(site), UtcDay(first_day)..=UtcDay(999)).await;
    let mut sums = sums.expect("cannot sum the counts");
    sums.sort();
    sums
}

async fn rule_counts_add_up_by_site_and_period(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let each_step = [Shown, Clicked, Started, Used].map(|step| rule_count("a", step, 2));
    let shown = |variant, count| rule_count(variant, Shown, count);
    add_counts(desk, "one", 10, &each_step).await;
    add_counts(desk, "one", 11, &[shown("a", 3), shown("b", 1), shown("a", 1)]).await;
    add_counts(desk, "one", 11, &[shown("a", 5)]).await;
    add_counts(desk, "two", 11, &[shown("a", 100)]).await;
    let unknown_site =
        desk.add_rule_counts(&site_id("three"), UtcDay(11), vec![shown("a", 1)]).await;
    assert_eq!(unknown_site, Err(DeskStoreError::Missing("site")));

    desk.crash_and_reopen().await;
    assert_eq!(sorted_sums(desk, "one", 11).await, [shown("a", 9), shown("b", 1)]);
    let both_days = [&[shown("a", 11)][..], &each_step[1..], &[shown("b", 1)]].concat();
    assert_eq!(sorted_sums(desk, "one", 10).await, both_days);
    assert_eq!(sorted_sums(desk, "one", 12).await, []);
    assert_eq!(desk.sum_rule_counts(&site_id("two"), UtcDay(0)..=UtcDay(10)).await, Ok(vec![]));
}

async fn old_rule_counts_are_removed(desk: &mut TestDeskStore) {
    add_sites(desk, &["one", "two"]).await;
    let used = |count| [rule_count("", Used, count)];
    add_counts(desk, "two", 0, &used(7)).await;
    for (day, count) in [(0, 1), (1, 10), (COUNT_RETENTION_DAYS, 100)] {
        add_counts(desk, "one", day, &used(count)).await;
    }
    assert_eq!(sorted_sums(desk, "one", 0).await, used(110));
    assert_eq!(sorted_sums(desk, "two", 0).await, used(7));
}
