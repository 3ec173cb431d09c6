//! Writes the rows of the lists, and reads them for an index. The courier runs the writes.

use super::companies::COMPANY_OF_INBOX_ROW;
use super::database::DeskDatabase;
use super::deletions::DELETED_AT;
use super::error::{DeskStoreError, StoreResult};
use super::{FeatureTables, PersonalData, Row, Statement, as_json, as_list, as_name};
use crate::sql;
use frontdesk_core::ids::{CompanyId, ConversationId, SiteId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::inbox::{
    InboxRow, IndexedRow, LAST_SORT_VALUE, ListChanges, ListTerm, ListedPhase,
};
use frontdesk_runtime::changes::ChangeTopic;

pub(super) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!("inbox")),
    personal_data: &[PersonalData::Kept {
        tables: &["inbox", "resolved_by_term"],
        reason: "the courier rewrites the rows after the event `Erased`, so that lists report it; \
            they go last in a deletion",
    }],
};

const RESOLVED_TERMS: &str = "FROM inbox CROSS JOIN
    /*sqlite json_each*/ /*postgres json_array_elements_text*/ (terms::json)
    WHERE conversation = ANY($1) AND phase = 'resolved'";

/// `read_indexed_row` reads them after `COMPANY_OF_INBOX_ROW`.
pub const INDEXED_ROW_COLUMNS: &str = "conversation, flags, terms, started_at, active_at,
    -waiting_since, -due_at, -wakes_at, alerted_at, head, changed_at, alert IS NOT NULL, alert";

/// The periodic repair of an index reaches further rows.
const MAX_TOUCHED_ROWS: usize = 2_000;

/// One commit of rows. It has moved the site's clock between these two times, in microseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InboxWrite {
    pub changed_after: i64,
    pub changed_until: i64,
    /// One of its conversations was in the inbox or snoozed before.
    pub has_replaced_inbox_row: bool,
}

impl DeskDatabase {
    /// `statements` must begin with those of `inbox_row_statements`.
    pub async fn commit_inbox_rows(&self, statements: Vec<Statement>) -> StoreResult<InboxWrite> {
        let clock = self.transaction(statements).await?.pop();
        let mut clock =
            clock.ok_or_else(|| DeskStoreError::Damaged("a list has no clock".into()))?;
        Ok(InboxWrite {
            changed_after: clock.read()?,
            changed_until: clock.read()?,
            has_replaced_inbox_row: clock.read()?,
        })
    }

    /// Only the database knows which rows it has accepted, their companies and the times of their
    /// alerts. A row that has changed again is left out, because it belongs to the later write.
    pub async fn read_written_inbox_rows(
        &self,
        site: &SiteId,
        write: InboxWrite,
    ) -> StoreResult<ListChanges> {
        let select = sql!(
            "SELECT {COMPANY_OF_INBOX_ROW}, {INDEXED_ROW_COLUMNS}
            FROM inbox /*sqlite INDEXED BY inbox_changes*/
            WHERE site = $1 AND changed_at > $2 AND changed_at <= $3",
            site,
            write.changed_after,
            write.changed_until
        );
        let rows = self.fetch_all(select, read_indexed_row).await?;
        Ok(ListChanges { rows, changed_until: write.changed_until, ..ListChanges::default() })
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

/// One transaction for rows of different conversations. It may be repeated, and may arrive late.
pub fn inbox_row_statements(site: &SiteId, rows: &[InboxRow], now: Timestamp) -> Vec<Statement> {
    let ids = as_list(rows.iter().map(|row| row.conversation));
    let count = rows.len() as u64;
    let is_over = |row: &InboxRow| matches!(row.phase, ListedPhase::Resolved | ListedPhase::Erased);
    // These ids are JSON, because SQLite would run the statement once for each element of a list.
    let advance_clock = sql!(
        "INSERT INTO inbox_clocks (site, changed_at) VALUES ($1, $2) ON CONFLICT (site)
        DO UPDATE SET changed_at = greatest(inbox_clocks.changed_at + $3, excluded.changed_at),
            previous_changed_at = inbox_clocks.changed_at
        RETURNING previous_changed_at, changed_at, EXISTS (SELECT 1 FROM inbox
            WHERE phase IN ('inbox', 'snoozed') AND is_unresolved AND conversation = ANY(ARRAY(
                /*sqlite SELECT unhex(value, '-') FROM json_each*/
                /*postgres SELECT value::uuid FROM json_array_elements_text*/ ($4::text::json))))",
        site,
        now.as_millis() * 1_000 + count,
        count,
        as_json(&Vec::from_iter(rows.iter().map(|row| row.conversation)))
    );

    // With a join, PostgreSQL would read the whole table unless it is very large.
    let remove_terms = sql!(
        "DELETE FROM resolved_by_term WHERE
        /*sqlite (site, term, started_at, conversation) IN
            (SELECT site, value, started_at, conversation*/
        /*postgres ctid = ANY(ARRAY(SELECT (SELECT ctid FROM resolved_by_term
            WHERE (site, term, started_at, conversation)
                = (inbox.site, value::bigint, inbox.started_at, inbox.conversation))*/
        {RESOLVED_TERMS} /*postgres )*/)",
        ids
    );

    // ON CONFLICT cannot move a row to the other partition. The clock's lock keeps other writers out.
    let put_rows = sql!(
        "/*postgres WITH moved AS (DELETE FROM inbox WHERE conversation = ANY($2::uuid[])
            AND is_unresolved <> ($6::boolean[])[array_position($2::uuid[], conversation)]
            AND head <= ($3::bigint[])[array_position($2::uuid[], conversation)])*/
        INSERT INTO inbox (site, conversation, head, visitor, phase, is_unresolved, queue, assignee,
            flags, terms, started_at, active_at, unanswered_since, waiting_since, due_at, wakes_at,
            changed_at, alert, alerted_at, overdue_targets)
        SELECT * FROM (SELECT site, unnest($2::uuid[]) AS id, unnest($3::bigint[]) AS head,
            unnest($4::uuid[]), unnest($5::text[]) AS phase,
            unnest($6::boolean[]), unnest($7::text[]), unnest($8::uuid[]),
            unnest($9::bigint[]), unnest($10::text[]), unnest($11::bigint[]),
            unnest($12::bigint[]) AS active_at,
            unnest($13::bigint[]), unnest($14::bigint[]), unnest($15::bigint[]),
            unnest($16::bigint[]), changed_at - unnest($17::bigint[]), unnest($18::text[]),
            changed_at - unnest($17::bigint[]), unnest($19::bigint[])
        FROM inbox_clocks WHERE site = $1) AS given
        WHERE head >= coalesce((SELECT head FROM inbox WHERE conversation = given.id), 0)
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
                THEN inbox.alerted_at ELSE excluded.alerted_at END",
        site,
        ids,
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
        as_list((0..count).rev()),
        as_list(rows.iter().map(|row| as_name(&row.alert))),
        as_list(rows.iter().map(|row| row.overdue_targets))
    );

    let add_terms = sql!(
        "INSERT INTO resolved_by_term (site, term, started_at, conversation, flags, terms)
        SELECT site, value::bigint, started_at, conversation, flags, terms {RESOLVED_TERMS}",
        ids
    );
    vec![advance_clock, remove_terms, put_rows, add_terms]
}
