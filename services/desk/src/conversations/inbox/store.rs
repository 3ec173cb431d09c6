//! Finds the conversations of a list. Without a `ListIndex`, it reads all unresolved ones.
//! It reads only the resolved ones with the list's rarest term.

use crate::shared::store::DeskStore;
use frontdesk_conversation::NO_TIMER;
use frontdesk_core::ids::{ConversationId, SiteId, VisitorId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::conversations::inbox::{
    InboxFilter, InboxReader, LAST_SORT_VALUE, ListPosition, ListTerm, ListedPhase,
};
use frontdesk_desk_store::desk::{Row, StoreResult, as_json};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1::ListOrder;
use std::collections::BTreeSet;
use uuid::Uuid;

const MAX_COUNTED_RESOLVED: u32 = 1_000;
/// Reading this many rows of a term takes about a millisecond.
const SAMPLED_ROWS: u32 = if cfg!(test) { 1 } else { 5_000 };
/// A page ends after about this many times `SAMPLED_ROWS`, also if it is not full. Only a rare
/// combination of common terms reads so far.
const SAMPLES_PER_PAGE: f64 = 16.0;
/// A page of changes ends after this many rows, also if none of them matches.
const MAX_READ_CHANGES: u32 = 5_000;

const PRIVATE: u64 = ListedPhase::Assigned.flag();
/// The conditions of `InboxFilter` and of `InboxReader::may_list`. `CASE` fixes their order. It also
/// hides them from PostgreSQL, which would expect no match and prefer sorting to an index.
const MATCHES: &str = "CASE WHEN (flags & $2) = $3 AND started_at >= $4 AND started_at < $5
    AND ($6 = '%' OR terms LIKE $6) AND ($7::text IS NULL OR ((flags & $8) = 0 AND ($9::text IS NULL
        OR /*sqlite instr*/ /*postgres strpos*/ ($9, substr(terms, 2, 11)) > 0)) OR terms LIKE $7)
    THEN true ELSE false END";
/// By the number of a `ListOrder`. The highest value comes first.
const SORT_VALUE: &str = "CASE $13::bigint WHEN 0 THEN started_at WHEN 1 THEN active_at
    WHEN 2 THEN -waiting_since WHEN 3 THEN -due_at ELSE -wakes_at END";
const UNRESOLVED: &str =
    "inbox /*sqlite INDEXED BY inbox_unresolved*/ WHERE site = $1 AND is_unresolved";
/// Reads a JSON list, which follows in parentheses.
pub(super) const SELECT_IDS: &str = "/*sqlite SELECT unhex(value, '-') FROM json_each*/
    /*postgres SELECT value::uuid FROM json_array_elements_text*/";

/// A query that contains `MATCHES`. Its own parameters begin with `$10`.
macro_rules! list_sql {
    ($list:expr, $text:literal $(, $parameter:expr)*) => {
        sql!(
            $text,
            $list.site,
            $list.filter.required_flags() | $list.filter.excluded_flags(),
            $list.filter.required_flags(),
            $list.filter.started_from,
            $list.started_before(),
            $list.filter.terms_pattern(),
            $list.filter.reader.as_ref().map(InboxReader::own_terms_pattern),
            PRIVATE,
            $list.filter.reader.as_ref().and_then(InboxReader::queue_terms).as_ref().map(as_json)
            $(, $parameter)*
        )
        .long_read()
    };
}

fn read_position(row: &mut Row) -> StoreResult<ListPosition> {
    Ok((row.read()?, row.read()?))
}

fn position_at(value: i64) -> ListPosition {
    (value, ConversationId::from_uuid(Uuid::nil()))
}

#[derive(Default)]
pub(super) struct InboxPage {
    pub(super) rows: Vec<ListPosition>,
    /// `None` after the last page.
    pub(super) next_page: Option<ListPosition>,
    /// Only on the first page.
    pub(super) total: u32,
    pub(super) is_total_capped: bool,
    /// In microseconds. Only on a page of changes.
    pub(super) changed_until: Option<i64>,
}

impl InboxPage {
    /// Leaves the later rows to the next page.
    pub(super) fn end_after(&mut self, last: ConversationId) {
        self.next_page = self.rows.iter().copied().find(|(_, id)| *id == last);
        self.changed_until =
            self.changed_until.and(self.next_page).map(|(changed_at, _)| changed_at);
    }
}

/// The unresolved conversations of a page, and one more.
pub(super) struct UnresolvedRows {
    pub(super) positions: Vec<ListPosition>,
    /// They have all changes up to this time, in microseconds.
    pub(super) changed_until: i64,
    /// Counts the conversations of all pages. Only the first page sets it.
    pub(super) total: u32,
}

pub(super) struct InboxList<'a> {
    pub(super) store: &'a DeskStore,
    pub(super) site: &'a SiteId,
    pub(super) filter: InboxFilter,
    pub(super) order: ListOrder,
    pub(super) now: Timestamp,
}

impl InboxList<'_> {
    fn started_before(&self) -> Timestamp {
        self.filter.started_before.unwrap_or(NO_TIMER)
    }

    pub(super) async fn count_unresolved(&self) -> StoreResult<u32> {
        let count = match &self.filter.visitors {
            None => list_sql!(self, "SELECT count(*) FROM {UNRESOLVED} AND {MATCHES}"),
            Some(visitors) => list_sql!(
                self,
                "SELECT count(*) FROM {UNRESOLVED} AND {MATCHES}
                    AND visitor IN ({SELECT_IDS} ($10::text::json))",
                as_json(visitors)
            ),
        };
        self.store.fetch_one(count, Row::read).await
    }

    pub(super) async fn find_page(
        &self,
        after: Option<ListPosition>,
        size: u32,
        indexed: Option<UnresolvedRows>,
    ) -> StoreResult<InboxPage> {
        let start = after.unwrap_or(position_at(i64::MAX));
        let mut page = InboxPage::default();
        let unresolved = match indexed {
            None if self.filter.visitors.is_none() => {
                Some(self.find_unresolved(after, size).await?)
            }
            indexed => indexed,
        };

        // The first page reads further, in order to count.
        let wanted = if after.is_none() { MAX_COUNTED_RESOLVED } else { size } + 1;
        let (mut found, read_from) = match &self.filter.visitors {
            Some(visitors) => (self.find_of_visitors(visitors, start, wanted).await?, None),
            None => self.find_resolved(start, size + 1, wanted).await?,
        };
        if after.is_none() {
            page.total = MAX_COUNTED_RESOLVED.min(found.len() as u32);
            page.is_total_capped = found.len() as u32 > page.total || read_from.is_some();
        }
        if let Some(UnresolvedRows { mut positions, changed_until, total }) = unresolved {
            page.total += total;
            positions.extend(self.find_moved(changed_until, start).await?);
            found.extend(positions.into_iter().filter(|position| Some(*position) > read_from));
        }

        page.rows = found.iter().rev().take(size as usize).copied().collect();
        page.next_page =
            page.rows.last().copied().filter(|_| found.len() > size as usize).or(read_from);
        if after.is_none() && page.next_page.is_none() {
            page.total = page.rows.len() as u32;
        }
        Ok(page)
    }

    /// A conversation that is reopened between the reads of unresolved and resolved rows is in
    /// neither. This finds it among the changes since the first read.
    async fn find_moved(&self, since: i64, after: ListPosition) -> StoreResult<Vec<ListPosition>> {
        if !self.filter.includes_resolved() {
            return Ok(Vec::new());
        }
        let until = self.store.read_list_clock(self.site).await?;
        if until <= since {
            return Ok(Vec::new());
        }

        let select = list_sql!(
            self,
            "SELECT started_at, conversation FROM inbox /*sqlite INDEXED BY inbox_changes*/
            WHERE site = $1 AND changed_at > $10 AND {MATCHES}
            ORDER BY changed_at LIMIT {MAX_READ_CHANGES}",
            since
        );
        let changed = self.store.fetch_all(select, read_position).await?;
        Ok(changed.into_iter().filter(|position| *position < after).collect())
    }

    pub(super) async fn find_unresolved(
        &self,
        after: Option<ListPosition>,
        size: u32,
    ) -> StoreResult<UnresolvedRows> {
        let changed_until = self.store.read_list_clock(self.site).await?;
        let start = after.unwrap_or(position_at(i64::MAX));
        let select = list_sql!(
            self,
            "SELECT coalesce({SORT_VALUE}, {LAST_SORT_VALUE}), conversation
            FROM {UNRESOLVED} AND {MATCHES}
                AND (coalesce({SORT_VALUE}, {LAST_SORT_VALUE}), conversation) < ($10, $11)
            ORDER BY 1 DESC, 2 DESC LIMIT $12",
            start.0,
            start.1,
            size + 1,
            self.order as i64
        );
        let positions = self.store.fetch_all(select, read_position).await?;

        let total = match positions.len() as u32 {
            _ if after.is_some() => 0,
            count if count <= size => count,
            _ => self.count_unresolved().await?,
        };
        Ok(UnresolvedRows { positions, changed_until, total })
    }

    async fn find_of_visitors(
        &self,
        visitors: &[VisitorId],
        after: ListPosition,
        limit: u32,
    ) -> StoreResult<BTreeSet<ListPosition>> {
        let select = list_sql!(
            self,
            "SELECT coalesce({SORT_VALUE}, {LAST_SORT_VALUE}), conversation
            FROM inbox /*sqlite INDEXED BY inbox_of_visitor*/
            WHERE site = $1 AND visitor = ANY(ARRAY({SELECT_IDS} ($14::text::json))) AND {MATCHES}
                AND (coalesce({SORT_VALUE}, {LAST_SORT_VALUE}), conversation) < ($10, $11)
            ORDER BY 1 DESC, 2 DESC LIMIT $12",
            after.0,
            after.1,
            limit,
            self.order as i64,
            as_json(&visitors)
        );
        Ok(self.store.fetch_all(select, read_position).await?.into_iter().collect())
    }

    /// Finds at least `wanted` if there are so many. The `newest` are sure to be among them. Also
    /// returns the position at which it has stopped, if it leaves older rows to the next page.
    async fn find_resolved(
        &self,
        after: ListPosition,
        newest: u32,
        wanted: u32,
    ) -> StoreResult<(BTreeSet<ListPosition>, Option<ListPosition>)> {
        let mut found = BTreeSet::new();
        if !self.filter.includes_resolved() {
            return Ok((found, None));
        }

        let after = after.min(position_at(self.started_before().as_millis().cast_signed()));
        let (terms, read_from) = self.choose_terms_and_start(after.0).await?;
        for term in terms {
            let select = list_sql!(
                self,
                "SELECT started_at, conversation FROM resolved_by_term
                WHERE site = $1 AND term = $13 AND started_at BETWEEN $14 AND $10
                    AND CASE WHEN {MATCHES} THEN started_at < $10 OR conversation < $11 END
                ORDER BY started_at DESC, conversation DESC LIMIT $12",
                after.0,
                after.1,
                if found.len() < wanted as usize { wanted } else { newest },
                term.0,
                read_from.unwrap_or(self.filter.started_from.as_millis().cast_signed())
            );
            found.extend(self.store.fetch_all(select, read_position).await?);
        }
        Ok((found, read_from.map(position_at)))
    }

    /// The rarest group of terms, and the earliest start that one page reads, if there are earlier
    /// ones. The further back a sample of its rows reaches, the rarer a term is.
    async fn choose_terms_and_start(
        &self,
        started_until: i64,
    ) -> StoreResult<(Vec<ListTerm>, Option<i64>)> {
        let groups = self.filter.term_groups();
        if let [only] = groups.as_slice() {
            return Ok((only.clone(), None));
        }

        let until = started_until.min(self.now.as_millis().cast_signed());
        let mut rarest = Vec::new();
        let mut lowest_frequency = f64::INFINITY;
        for group in groups {
            let mut frequency = 0.0;
            for term in &group {
                if frequency >= lowest_frequency {
                    break;
                }
                let oldest = self.find_start(*term, until, SAMPLED_ROWS).await?;
                frequency += oldest.map_or(0.0, |oldest| 1.0 / (until - oldest + 1) as f64);
            }
            if frequency < lowest_frequency {
                (rarest, lowest_frequency) = (group, frequency);
            }
        }

        let from = until.saturating_sub((SAMPLES_PER_PAGE / lowest_frequency).ceil() as i64);
        for term in &rarest {
            if from > 0 && self.find_start(*term, from - 1, 0).await?.is_some() {
                return Ok((rarest.clone(), Some(from)));
            }
        }
        Ok((rarest, None))
    }

    async fn find_start(&self, term: ListTerm, until: i64, skip: u32) -> StoreResult<Option<i64>> {
        let select = sql!(
            "SELECT started_at FROM resolved_by_term
            WHERE site = $1 AND term = $2 AND started_at BETWEEN $3 AND $4
            ORDER BY started_at DESC LIMIT 1 OFFSET $5",
            self.site,
            term.0,
            self.filter.started_from,
            until,
            skip
        );
        self.store.fetch_optional(select.long_read(), Row::read).await
    }

    /// `since` is in microseconds. No change up to `changed_until` can appear later.
    pub(super) async fn find_changes(&self, since: i64, size: u32) -> StoreResult<InboxPage> {
        let window = sql!(
            "SELECT count(*), max(changed_at) FROM (SELECT changed_at FROM inbox
                WHERE site = $1 AND changed_at > $2
                ORDER BY changed_at LIMIT {MAX_READ_CHANGES}) AS changes",
            self.site,
            since
        );

        let (changes, end): (u32, Option<i64>) =
            self.store.fetch_one(window.long_read(), |row| Ok((row.read()?, row.read()?))).await?;
        let end = end.unwrap_or(since);
        let select = list_sql!(
            self,
            "SELECT changed_at, conversation FROM inbox /*sqlite INDEXED BY inbox_changes*/
            WHERE site = $1 AND changed_at > $10 AND changed_at <= $11
                AND ({MATCHES} AND ($13::text IS NULL OR visitor IN ({SELECT_IDS} ($13::json)))
                    OR phase = 'erased' AND $7 IS NULL)
            ORDER BY changed_at LIMIT $12",
            since,
            end,
            size,
            self.filter.visitors.as_ref().map(as_json)
        );

        let found = self.store.fetch_all(select, read_position).await?;
        let until = found.get(size as usize - 1).map_or(end, |(changed_at, _)| *changed_at);
        Ok(InboxPage {
            rows: found,
            next_page: (until < end || changes == MAX_READ_CHANGES).then(|| position_at(until)),
            changed_until: Some(until),
            ..InboxPage::default()
        })
    }
}
