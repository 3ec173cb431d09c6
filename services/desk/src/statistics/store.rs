//! The table of the daily counts of invitations and canned replies.

use crate::store::DeskStore;
use frontdesk_core::ids::SiteId;
use frontdesk_core::rules::counts::{COUNT_RETENTION_DAYS, RuleCount, RuleCountKey, UtcDay};
use frontdesk_store::desk::{Row, StoreResult, as_list, as_name};
use frontdesk_store::sql;
use std::collections::BTreeMap;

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
            "INSERT INTO rule_counts (site, day, rule, variant, step, count)
            SELECT $1::text, $2::bigint, unnest($3::text[]), unnest($4::text[]), unnest($5::text[]),
                unnest($6::bigint[])
            ON CONFLICT (site, day, rule, variant, step)
            DO UPDATE SET count = rule_counts.count + excluded.count",
            site,
            day.0,
            as_list(sums.keys().map(|key| &key.rule)),
            as_list(sums.keys().map(|key| &key.variant)),
            as_list(sums.keys().map(|key| as_name(&key.step))),
            as_list(sums.values()),
        );
        self.execute(insert).await
    }

    /// In no particular order.
    pub(crate) async fn sum_rule_counts(
        &self,
        site: &SiteId,
        first_day: UtcDay,
    ) -> StoreResult<Vec<RuleCount>> {
        let select = sql!(
            "SELECT rule, variant, step, sum(count)::bigint FROM rule_counts
            WHERE site = $1 AND day >= $2 GROUP BY rule, variant, step",
            site,
            first_day.0,
        );
        self.fetch_all(select.long_read(), read_count).await
    }
}

fn read_count(row: &mut Row) -> StoreResult<RuleCount> {
    let key = RuleCountKey { rule: row.read()?, variant: row.read()?, step: row.read_name()? };
    Ok(RuleCount { key, count: row.read()? })
}
