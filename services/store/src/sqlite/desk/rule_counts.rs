//! Daily counts of invitations and canned replies.

use super::{SqliteDesk, StatementResult, map_constraint_violation, task_error_to_desk_error};
use crate::desk::DeskStoreError;
use crate::rule_counts::RuleCountStore;
use async_trait::async_trait;
use frontdesk_core::ids::SiteId;
use frontdesk_core::rules::counts::{
    COUNT_RETENTION_DAYS, CountedStep, RuleCount, RuleCountKey, UtcDay,
};
use rusqlite::{Connection, params};

const ADD_COUNT: &str = "INSERT INTO rule_counts (site, day, rule, variant, step, count)
    VALUES (?1, ?2, ?3, ?4, ?5, ?6)
    ON CONFLICT (site, day, rule, variant, step) DO UPDATE SET count = count + excluded.count";
const DELETE_OLD_COUNTS: &str = "DELETE FROM rule_counts WHERE site = ?1 AND day < ?2";
const SUM_COUNTS: &str = "SELECT rule, variant, step, sum(count) FROM rule_counts
    WHERE site = ?1 AND day >= ?2 GROUP BY rule, variant, step";

#[async_trait]
impl RuleCountStore for SqliteDesk {
    async fn add_rule_counts(
        &self,
        site: &SiteId,
        day: UtcDay,
        counts: Vec<RuleCount>,
    ) -> Result<(), DeskStoreError> {
        let site = site.clone();
        self.run_change_on_thread(move |c| upsert_counts(c, &site, day, &counts)).await
    }

    async fn sum_rule_counts(
        &self,
        site: &SiteId,
        first_day: UtcDay,
    ) -> Result<Vec<RuleCount>, DeskStoreError> {
        let site = site.clone();
        self.audit_reader_thread
            .run_task(move |connection| select_count_sums(connection, &site, first_day))
            .await
            .map_err(task_error_to_desk_error)
    }
}

fn upsert_counts(
    connection: &mut Connection,
    site: &SiteId,
    day: UtcDay,
    counts: &[RuleCount],
) -> StatementResult<()> {
    let transaction = connection.transaction()?;
    let added = counts.iter().try_for_each(|RuleCount { key, count }| {
        let (step, count) = (key.step.stored_name(), count.cast_signed());
        let params = params![site.as_str(), day.0, key.rule, key.variant, step, count];
        transaction.prepare_cached(ADD_COUNT)?.execute(params).map(drop)
    });
    if let Err(refusal) = map_constraint_violation(added, "count", "site")? {
        return Ok(Err(refusal));
    }
    let oldest_day = day.first_of_period(COUNT_RETENTION_DAYS);
    transaction.prepare_cached(DELETE_OLD_COUNTS)?.execute(params![site.as_str(), oldest_day.0])?;
    transaction.commit().map(Ok)
}

fn select_count_sums(
    connection: &Connection,
    site: &SiteId,
    first_day: UtcDay,
) -> rusqlite::Result<Vec<RuleCount>> {
    let mut statement = connection.prepare_cached(SUM_COUNTS)?;
    let mut rows = statement.query(params![site.as_str(), first_day.0])?;
    let mut counts = Vec::new();
    while let Some(row) = rows.next()? {
        if let Some(step) = CountedStep::from_stored_name(&row.get::<_, String>(2)?) {
            let key = RuleCountKey { rule: row.get(0)?, variant: row.get(1)?, step };
            counts.push(RuleCount { key, count: row.get::<_, i64>(3)?.cast_unsigned() });
        }
    }
    Ok(counts)
}
