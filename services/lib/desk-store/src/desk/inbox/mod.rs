//! Writes the rows of the lists, and reads them for an index. The courier runs the writes.
//!
//! A write advances the site's clock, replaces the rows and the terms of the resolved ones, and
//! returns the rows that it has accepted. On PostgreSQL each statement is a round trip, so there it
//! is a single one. On SQLite a whole transaction is one task of the database's thread.

use super::companies::COMPANY_OF_INBOX_ROW;
use super::database::DeskDatabase;
use super::deletions::DELETED_AT;
use super::error::{DeskStoreError, StoreResult};
use super::{FeatureTables, PersonalData, Row, Statement, as_json, as_list, as_name};
use crate::sql;
use frontdesk_core::ids::{CompanyId, ConversationId, SiteId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::conversations::inbox::{
    InboxRow, IndexedRow, LAST_SORT_VALUE, ListChanges, ListTerm, ListedPhase,
};
use frontdesk_runtime::changes::ChangeTopic;
use frontdesk_store::dialect::Dialect;

pub(super) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!("inbox")),
    personal_data: &[PersonalData::Kept {
        tables: &["inbox", "resolved_by_term"],
        reason: "the courier rewrites the rows after the event `Erased`, so that lists report it; \
            they go last in a deletion",
    }],
};

const ADD_TERMS: &str =
    "INSERT INTO resolved_by_term (site, term, started_at, conversation, flags, terms)
    SELECT site, value::bigint, started_at, conversation, flags, terms";
const RESOLVED_TERMS: &str =
    "FROM inbox CROSS JOIN json_each(terms) WHERE conversation = ANY($1) AND phase = 'resolved'";
/// The row of a site's clock, with the names that `prepare_inbox_write` gives to its columns.
const CLOCK_OF_SITE: &str = "(SELECT previous_changed_at AS changed_after,
    changed_at AS changed_until, has_replaced_inbox_row AS has_replaced
    FROM inbox_clocks WHERE site = $1) AS clock";
/// The columns of an indexed row follow them. Those are NULL if the write has accepted no row.
const WRITE_COLUMNS: &str = "changed_after, changed_until, has_replaced, conversation IS NOT NULL";

/// `read_indexed_row` reads them after `COMPANY_OF_INBOX_ROW`.
pub const INDEXED_ROW_COLUMNS: &str = "conversation, flags, terms, started_at, active_at,
    -waiting_since, -due_at, -wakes_at, alerted_at, head, changed_at, alert IS NOT NULL, alert";

/// The periodic repair of an index reaches further rows.
const MAX_TOUCHED_ROWS: usize = 2_000;

/// One commit of rows.
#[derive(Debug, Clone, Default)]
pub struct InboxWrite {
    /// The site's clock before the commit, in microseconds.
    pub changed_after: i64,
    /// Only the database knows which rows it has accepted, their companies and the times of their
    /// alerts.
    pub changes: ListChanges,
    /// One of its conversations was in the inbox or snoozed before.
    pub has_replaced_inbox_row: bool,
}

impl DeskDatabase {
    /// Takes rows of different conversations. The call may be repeated, and may arrive late.
    pub async fn write_inbox_rows(
        &self,
        site: &SiteId,
        rows: &[InboxRow],
        now: Timestamp,
    ) -> StoreResult<InboxWrite> {
        let earliest_clock = now.as_millis() * 1_000 + rows.len() as u64;
        let put_rows = put_rows_statement(site, rows, earliest_clock);
        let statements = match self.driver.dialect() {
            Dialect::Postgres => vec![put_rows],
            Dialect::Sqlite => build_sqlite_write(site, rows, earliest_clock, put_rows),
        };

        let answer = self.transaction(statements).await?;
        if answer.is_empty() {
            return Err(DeskStoreError::Damaged("a list has no clock".into()));
        }

        let mut write = InboxWrite::default();
        for mut row in answer {
            write.changed_after = row.read()?;
            write.changes.changed_until = row.read()?;
            write.has_replaced_inbox_row = row.read()?;
            if row.read::<bool>()? {
                write.changes.rows.push(read_indexed_row(&mut row)?);
            }
        }
        Ok(write)
    }

    /// Makes the indexes read these visitors' unresolved rows again, and with them their company.
    pub async fn touch_inbox_rows(&self, site: &SiteId, visitors: &[VisitorId]) -> StoreResult<()> {
        let select = sql!(
            "SELECT conversation FROM inbox /*sqlite INDEXED BY inbox_of_visitor*/
            WHERE site = $1 AND visitor = ANY($2) AND is_unresolved",
            site,
            as_list(visitors)
        );
        let mut ids: Vec<ConversationId> = self.fetch_all(select.long_read(), Row::read).await?;
        ids.truncate(MAX_TOUCHED_ROWS);
        if ids.is_empty() {
            return Ok(());
        }

        let count = ids.len() as u64;
        let advance_clock = sql!(
            "UPDATE inbox_clocks SET changed_at = changed_at + $2 WHERE site = $1",
            site,
            count
        );
        let touch = sql!(
            "UPDATE inbox SET changed_at = (SELECT changed_at FROM inbox_clocks WHERE site = $1) - age
            FROM (SELECT unnest($2::uuid[]) AS id, unnest($3::bigint[]) AS age) AS given
            WHERE conversation = given.id",
            site,
            as_list(ids),
            as_list(0..count)
        );
        // No courier sends these rows, so the gateways must be told to read them.
        let touch = touch.changing(site, ChangeTopic::Workspaces);
        self.transaction(vec![advance_clock, touch]).await.map(drop)
    }
}

pub fn read_indexed_row(row: &mut Row) -> StoreResult<(ConversationId, IndexedRow)> {
    let company: Option<CompanyId> = row.read()?;
    let id = row.read()?;
    let flags = row.read()?;
    let mut terms: Vec<ListTerm> = row.read_json()?;
    terms.extend(company.map(ListTerm::of_company));

    let mut sort_values = [0; 6];
    for value in &mut sort_values {
        *value = row.read::<Option<i64>>()?.unwrap_or(LAST_SORT_VALUE);
    }

    let head = row.read()?;
    let changed_at = row.read()?;
    let alert = row.read::<bool>()?.then(|| row.read_name()).transpose()?;
    Ok((id, IndexedRow { flags, terms: terms.into(), sort_values, alert, head, changed_at }))
}

/// On PostgreSQL this is the whole write. SQLite needs no `$20`, but must name each parameter.
fn put_rows_statement(site: &SiteId, rows: &[InboxRow], earliest_clock: u64) -> Statement {
    let is_over = |row: &InboxRow| matches!(row.phase, ListedPhase::Resolved | ListedPhase::Erased);
    sql!(
        "/*postgres WITH clock AS MATERIALIZED (SELECT * FROM prepare_inbox_write(
            $2::uuid[], $3::bigint[], $6::boolean[], $20::bigint, $1::text)),
        written AS (*/
        INSERT INTO inbox (site, conversation, head, visitor, phase, is_unresolved, queue, assignee,
            flags, terms, started_at, active_at, unanswered_since, waiting_since, due_at, wakes_at,
            changed_at, alert, alerted_at, overdue_targets)
        SELECT * FROM (SELECT $1::text, unnest($2::uuid[]) AS id, unnest($3::bigint[]) AS head,
            unnest($4::uuid[]), unnest($5::text[]) AS phase,
            unnest($6::boolean[]), unnest($7::text[]), unnest($8::uuid[]),
            unnest($9::bigint[]), unnest($10::text[]), unnest($11::bigint[]),
            unnest($12::bigint[]) AS active_at,
            unnest($13::bigint[]), unnest($14::bigint[]), unnest($15::bigint[]),
            unnest($16::bigint[]), changed_until - unnest($17::bigint[]), unnest($18::text[]),
            changed_until - unnest($17::bigint[]), unnest($19::bigint[])
        FROM /*sqlite {CLOCK_OF_SITE} WHERE $20 IS NOT NULL*/ /*postgres clock*/) AS given
        WHERE /*sqlite head >= coalesce((SELECT head FROM inbox WHERE conversation = given.id), 0)*/
            /*postgres id <> ALL((SELECT outdated FROM clock)::uuid[])*/
            AND (phase = 'erased' OR active_at > coalesce(({DELETED_AT} = given.id), -1))
        ON CONFLICT (conversation /*postgres , is_unresolved*/)
        DO UPDATE SET head = excluded.head, visitor = excluded.visitor, phase = excluded.phase,
            /*sqlite is_unresolved = excluded.is_unresolved,*/ queue = excluded.queue,
            assignee = excluded.assignee, flags = excluded.flags, terms = excluded.terms,
            active_at = excluded.active_at, unanswered_since = excluded.unanswered_since,
            waiting_since = excluded.waiting_since, due_at = excluded.due_at,
            wakes_at = excluded.wakes_at, changed_at = excluded.changed_at, alert = excluded.alert,
            overdue_targets = excluded.overdue_targets,
            alerted_at = CASE WHEN inbox.alert = excluded.alert AND inbox.queue = excluded.queue
                AND (inbox.assignee IS NULL OR excluded.assignee IS NOT NULL)
                AND inbox.overdue_targets >= excluded.overdue_targets
                THEN inbox.alerted_at ELSE excluded.alerted_at END
        /*postgres RETURNING *),
        added_terms AS ({ADD_TERMS}
            FROM written CROSS JOIN json_array_elements_text(terms::json) WHERE phase = 'resolved')
        SELECT {WRITE_COLUMNS}, {COMPANY_OF_INBOX_ROW}, {INDEXED_ROW_COLUMNS}
        FROM clock LEFT JOIN written AS inbox ON true*/",
        site,
        as_list(rows.iter().map(|row| row.conversation)),
        as_list(rows.iter().map(|row| row.head)),
        as_list(rows.iter().map(|row| row.visitor)),
        as_list(rows.iter().map(|row| as_name(&row.phase))),
        as_list(rows.iter().map(|row| !is_over(row))),
        as_list(rows.iter().map(|row| row.queue.as_str())),
        as_list(rows.iter().map(|row| row.assignee)),
        as_list(rows.iter().map(|row| row.flags)),
        as_list(rows.iter().map(|row| as_json(&row.terms))),
        as_list(rows.iter().map(|row| row.started_at)),
        as_list(rows.iter().map(|row| row.active_at)),
        as_list(rows.iter().map(|row| row.unanswered_since)),
        as_list(rows.iter().map(|row| row.waiting_since)),
        as_list(rows.iter().map(|row| row.due_at)),
        as_list(rows.iter().map(|row| row.wakes_at)),
        as_list((0..rows.len() as u64).rev()),
        as_list(rows.iter().map(|row| as_name(&row.alert))),
        as_list(rows.iter().map(|row| row.overdue_targets)),
        earliest_clock
    )
}

/// A statement of SQLite cannot change several tables.
fn build_sqlite_write(
    site: &SiteId,
    rows: &[InboxRow],
    earliest_clock: u64,
    put_rows: Statement,
) -> Vec<Statement> {
    // These ids are JSON, because SQLite would run the statement once for each element of a list.
    let advance_clock = sql!(
        "INSERT INTO inbox_clocks (site, changed_at, has_replaced_inbox_row)
        VALUES ($1, $2, EXISTS (SELECT 1 FROM inbox WHERE phase IN ('inbox', 'snoozed')
            AND conversation IN (SELECT unhex(value, '-') FROM json_each($4))))
        ON CONFLICT (site)
        DO UPDATE SET changed_at = greatest(inbox_clocks.changed_at + $3, excluded.changed_at),
            previous_changed_at = inbox_clocks.changed_at,
            has_replaced_inbox_row = excluded.has_replaced_inbox_row",
        site,
        earliest_clock,
        rows.len() as u64,
        as_json(&Vec::from_iter(rows.iter().map(|row| row.conversation)))
    );

    let ids = as_list(rows.iter().map(|row| row.conversation));
    let remove_terms = sql!(
        "DELETE FROM resolved_by_term WHERE (site, term, started_at, conversation) IN
            (SELECT site, value, started_at, conversation {RESOLVED_TERMS})",
        ids
    );
    let add_terms = sql!("{ADD_TERMS} {RESOLVED_TERMS}", ids);

    let select_written = sql!(
        "SELECT {WRITE_COLUMNS}, {COMPANY_OF_INBOX_ROW}, {INDEXED_ROW_COLUMNS}
        FROM {CLOCK_OF_SITE} LEFT JOIN inbox INDEXED BY inbox_changes
            ON site = $1 AND changed_at > changed_after AND changed_at <= changed_until",
        site
    );
    vec![advance_clock, remove_terms, put_rows, add_terms, select_written.answering()]
}
