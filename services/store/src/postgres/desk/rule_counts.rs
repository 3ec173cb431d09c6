//! Daily counts of invitations and canned replies.

use super::{PostgresDesk, map_constraint_violation, statement_error_to_desk_error};
use crate::desk::DeskStoreError;
use crate::postgres::connection_pool::QueryParams;
use crate::rule_counts::RuleCountStore;
use async_trait::async_trait;
use frontdesk_core::ids::SiteId;
use frontdesk_core::rules::counts::{
    COUNT_RETENTION_DAYS, CountedStep, RuleCount, RuleCountKey, UtcDay,
};
use tokio_postgres::Row;

/// All processes lock the rows in the same order, so they cannot deadlock.
const ADD_COUNTS: &str = "WITH removed AS (DELETE FROM rule_counts WHERE site = $1 AND day < $3)
    INSERT INTO rule_counts (site, day, rule, variant, step, count)
    SELECT $1::text, $2::bigint, c.rule, c.variant, c.step, sum(c.count)::bigint
    FROM unnest($4::text[], $5::text[], $6::text[], $7::bigint[]) AS c (rule, variant, step, count)
    GROUP BY c.rule, c.variant, c.step ORDER BY c.rule, c.variant, c.step
    ON CONFLICT (site, day, rule, variant, step)
    DO UPDATE SET count = rule_counts.count + excluded.count";
const SUM_COUNTS: &str = "SELECT rule, variant, step, sum(count)::bigint FROM rule_counts
    WHERE site = $1 AND day >= $2 GROUP BY rule, variant, step";

#[async_trait]
impl RuleCountStore for PostgresDesk {
    async fn add_rule_counts(
        &self,
        site: &SiteId,
        day: UtcDay,
        counts: Vec<RuleCount>,
    ) -> Result<(), DeskStoreError> {
        let rules: Vec<&str> = counts.iter().map(|c| c.key.rule.as_str()).collect();
        let variants: Vec<&str> = counts.iter().map(|c| c.key.variant.as_str()).collect();
        let steps: Vec<&str> = counts.iter().map(|c| c.key.step.stored_name()).collect();
        let amounts: Vec<i64> = counts.iter().map(|c| c.count.cast_signed()).collect();
        let oldest_day = i64::from(day.first_of_period(COUNT_RETENTION_DAYS).0);
        let params: QueryParams<'_> =
            &[&site.as_str(), &i64::from(day.0), &oldest_day, &rules, &variants, &steps, &amounts];
        let added = self.pool.query_rows(ADD_COUNTS, params).await;
        added.map(drop).map_err(|failure| map_constraint_violation(failure, "count"))
    }

    async fn sum_rule_counts(
        &self,
        site: &SiteId,
        first_day: UtcDay,
    ) -> Result<Vec<RuleCount>, DeskStoreError> {
        let params: QueryParams<'_> = &[&site.as_str(), &i64::from(first_day.0)];
        let rows = self.audit_reader_pool.query_rows(SUM_COUNTS, params).await;
        let count_from_row = |row: &Row| {
            let step = CountedStep::from_stored_name(row.get(2))?;
            let key = RuleCountKey { rule: row.get(0), variant: row.get(1), step };
            Some(RuleCount { key, count: row.get::<_, i64>(3).cast_unsigned() })
        };
        Ok(rows.map_err(statement_error_to_desk_error)?.iter().filter_map(count_from_row).collect())
    }
}
