//! The table of the daily counts of goals, invitations and canned replies.

use crate::shared::store::DeskStore;
use frontdesk_conversation::automation::rules::counts::{
    COUNT_RETENTION_DAYS, RuleCount, RuleCountKey, UtcDay,
};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_store::desk::{Row, StoreResult, as_list, as_name};
use frontdesk_desk_store::sql;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

impl DeskStore {
    /// Adds to the counts of a day, and removes the site's counts that are `COUNT_RETENTION_DAYS`
    /// older. Repeating the call counts twice.
    pub(crate) async fn add_rule_counts(
        &self,
        site: &SiteId,
        day: UtcDay,
        counts: Vec<RuleCount>,
    ) -> StoreResult<()> {
        let oldest = day.first_of_period(COUNT_RETENTION_DAYS).0;
        self.execute(sql!("DELETE FROM rule_counts WHERE site = $1 AND day < $2", site, oldest))
            .await?;

        // All processes lock the rows in the same order, so they cannot deadlock.
        let mut sums = BTreeMap::<RuleCountKey, u64>::new();
        for RuleCount { key, count } in counts {
            let sum = sums.entry(key).or_default();
            *sum = sum.saturating_add(count);
        }

        let insert = sql!(
            "INSERT INTO rule_counts (site, day, rule, variant, step, goal, count)
            SELECT $1::text, $2::bigint, unnest($3::text[]), unnest($4::text[]), unnest($5::text[]),
                unnest($6::text[]), unnest($7::bigint[])
            ON CONFLICT (site, day, rule, variant, step, goal)
            DO UPDATE SET count = rule_counts.count + excluded.count",
            site,
            day.0,
            as_list(sums.keys().map(|key| &key.rule)),
            as_list(sums.keys().map(|key| &key.variant)),
            as_list(sums.keys().map(|key| as_name(&key.step))),
            as_list(sums.keys().map(|key| &key.goal)),
            as_list(sums.values()),
        );
        self.execute(insert).await
    }

    /// In no particular order.
    pub(crate) async fn sum_rule_counts(
        &self,
        site: &SiteId,
        days: RangeInclusive<UtcDay>,
    ) -> StoreResult<Vec<RuleCount>> {
        let select = sql!(
            "SELECT rule, variant, step, goal, sum(count)::bigint FROM rule_counts
            WHERE site = $1 AND day >= $2 AND day <= $3 GROUP BY rule, variant, step, goal",
            site,
            days.start().0,
            days.end().0,
        );
        self.fetch_all(select.long_read(), read_count).await
    }
}

fn read_count(row: &mut Row) -> StoreResult<RuleCount> {
    let rule = row.read()?;
    let variant = row.read()?;
    let key = RuleCountKey { rule, variant, step: row.read_name()?, goal: row.read()? };
    Ok(RuleCount { key, count: row.read()? })
}
