//! The courier's subscriptions and cursors. Statements that change many cursors lock them in the
//! order of their keys, so they cannot deadlock.

use super::{PostgresDesk, map_constraint_violation, statement_error_to_desk_error};
use crate::desk::DeskStoreError;
use crate::postgres::connection_pool::QueryParams;
use crate::sql_common::{time_from_column, time_to_column};
use crate::subscribers::{
    CatchUp, CursorCounts, CursorUpdate, SkipExtent, SubscriberCursor, SubscriberStore,
    Subscription, catch_up_from_column, catch_up_to_column,
};
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::time::Timestamp;
use std::collections::BTreeMap;
use tokio_postgres::Row;
use uuid::Uuid;

/// Rows that one statement changes, so that it ends long before its deadline.
const ROWS_PER_STEP: usize = 2_000;

const SELECT_SITE_VERSIONS: &str = "SELECT id, version FROM sites";
const SELECT_SUBSCRIPTIONS: &str = "SELECT name, starts_at, generation, replay_from, checked_at,
    catch_up FROM subscriptions WHERE site = $1 ORDER BY name";
const ADD_SUBSCRIPTION: &str = "INSERT INTO subscriptions
    (site, name, starts_at, replay_from, checked_at, catch_up) VALUES ($1, $2, $3, $3, $4, $5)
    ON CONFLICT DO NOTHING";
const DELETE_SOME_CURSORS: &str = "DELETE FROM subscribers WHERE site = $1 AND subscriber = $2
    AND conversation = ANY(ARRAY(SELECT conversation FROM subscribers
        WHERE site = $1 AND subscriber = $2 ORDER BY conversation LIMIT $3 FOR UPDATE))
    RETURNING 1";
const DELETE_SUBSCRIPTION: &str = "DELETE FROM subscriptions WHERE site = $1 AND name = $2";
const START_REPLAY: &str = "UPDATE subscriptions SET generation = generation + 1,
    starts_at = least(starts_at, $3::bigint), catch_up = $4,
    replay_from = CASE WHEN catch_up IS NULL THEN $3::bigint ELSE least(replay_from, $3::bigint) END
    WHERE site = $1 AND name = $2 RETURNING 1";
const SAVE_CATCH_UP: &str = "UPDATE subscriptions SET catch_up = $4
    WHERE site = $1 AND name = $2 AND generation = $3";
const SAVE_CHECK_TIME: &str =
    "UPDATE subscriptions SET checked_at = $3 WHERE site = $1 AND name = ANY($2)";
const RAISE_HEADS: &str = "INSERT INTO subscribers AS c
    (site, subscriber, conversation, head, due_at)
    SELECT s.site, s.name, h.conversation, h.head, $5::bigint
    FROM subscriptions s, unnest($3::uuid[], $4::bigint[]) AS h (conversation, head)
    WHERE s.site = $1 AND s.name = ANY($2) ORDER BY s.name, h.conversation
    ON CONFLICT (site, subscriber, conversation) DO UPDATE SET
    head = greatest(c.head, excluded.head),
    due_at = CASE WHEN c.attempts > 0 AND c.generation >=
            (SELECT generation FROM subscriptions WHERE site = c.site AND name = c.subscriber)
        THEN c.due_at ELSE least(c.due_at, excluded.due_at) END
    WHERE c.head < excluded.head OR c.generation <
        (SELECT generation FROM subscriptions WHERE site = c.site AND name = c.subscriber)";
const SELECT_DUE: &str = "SELECT conversation, seq, head, generation, revision, due_at,
    attempts, failing_since, last_error, is_live, erased_at FROM subscribers
    WHERE site = $1 AND subscriber = $2 AND due_at <= $3 ORDER BY due_at LIMIT $4";
const SELECT_NEXT_DUE_TIME: &str =
    "SELECT min(due_at) FROM subscribers WHERE site = $1 AND subscriber = $2 AND due_at > $3";
const SAVE_CURSORS: &str = "UPDATE subscribers c SET seq = u.seq, head = greatest(c.head, u.head),
    generation = u.generation, revision = c.revision + 1,
    due_at = CASE WHEN NOT u.keeps_due_time AND (c.head > u.head OR u.generation <
            (SELECT generation FROM subscriptions WHERE site = $1 AND name = $2))
        THEN least(u.due_at, $3::bigint) ELSE u.due_at END,
    attempts = u.attempts, failing_since = u.failing_since, last_error = u.last_error,
    is_live = u.is_live, erased_at = u.erased_at
    FROM unnest($4::uuid[], $5::bigint[], $6::bigint[], $7::bigint[], $8::bigint[], $9::bigint[],
        $10::bigint[], $11::bigint[], $12::text[], $13::boolean[], $14::bigint[], $15::boolean[])
        AS u (conversation, seq, head, generation, revision, due_at, attempts, failing_since,
        last_error, is_live, erased_at, keeps_due_time)
    WHERE c.site = $1 AND c.subscriber = $2 AND c.conversation = u.conversation
    AND c.revision = u.revision
    AND c.conversation = ANY(ARRAY(SELECT conversation FROM subscribers
        WHERE site = $1 AND subscriber = $2 AND conversation = ANY($4::uuid[])
        ORDER BY conversation FOR NO KEY UPDATE))";
const SELECT_LIVE_HEADS: &str = "SELECT conversation, min(head) FROM subscribers
    WHERE site = $1 AND is_live AND conversation > $2 AND attempts = 0
    GROUP BY conversation ORDER BY conversation LIMIT $3";
const COUNT_CURSORS: &str = "SELECT
    (SELECT count(*) FROM subscribers
        WHERE site = $1 AND subscriber = $2 AND due_at <= $3 AND attempts = 0),
    count(due_at), count(*) - count(due_at), min(failing_since)
    FROM subscribers WHERE site = $1 AND subscriber = $2 AND failing_since IS NOT NULL";
const SELECT_FAILED: &str = "SELECT conversation, seq, head, generation, revision, due_at,
    attempts, failing_since, last_error, is_live, erased_at FROM subscribers
    WHERE site = $1 AND subscriber = $2 AND failing_since IS NOT NULL
    ORDER BY failing_since LIMIT $3";
/// Cursors that fail again between two steps are not resumed twice.
const RESUME_SOME_FAILED: &str = "UPDATE subscribers SET
    seq = greatest(seq, least(head, seq + $4::bigint)), due_at = $5::bigint,
    attempts = 0, failing_since = NULL, last_error = NULL, revision = revision + 1
    WHERE site = $1 AND subscriber = $2
    AND conversation = ANY(ARRAY(SELECT conversation FROM subscribers
        WHERE site = $1 AND subscriber = $2 AND failing_since <= $5::bigint
        AND ($3::uuid IS NULL OR conversation = $3::uuid)
        ORDER BY conversation LIMIT $6 FOR NO KEY UPDATE))
    RETURNING 1";
const DELETE_SOME_ERASED: &str = "DELETE FROM subscribers WHERE ctid = ANY(ARRAY(
    SELECT ctid FROM subscribers WHERE site = $1 AND erased_at < $2 AND due_at IS NULL
    LIMIT $3 FOR UPDATE SKIP LOCKED)) RETURNING 1";

impl PostgresDesk {
    /// Repeats a statement until it changes fewer than `ROWS_PER_STEP` rows. Returns their sum.
    async fn change_cursors_in_steps(
        &self,
        sql: &'static str,
        params: QueryParams<'_>,
    ) -> Result<u64, DeskStoreError> {
        let mut total = 0;
        loop {
            let changed = self.query_rows(sql, params).await?.len();
            total += changed as u64;
            if changed < ROWS_PER_STEP {
                return Ok(total);
            }
        }
    }
}

#[async_trait]
impl SubscriberStore for PostgresDesk {
    async fn list_site_versions(&self) -> Result<Vec<(SiteId, u64)>, DeskStoreError> {
        let version_from_row = |row: &Row| {
            let id = row.get::<_, &str>(0).parse::<SiteId>();
            let version = row.get::<_, i64>(1).cast_unsigned();
            id.map(|id| (id, version)).map_err(|e| DeskStoreError::Damaged(e.to_string()))
        };
        self.query_rows(SELECT_SITE_VERSIONS, &[]).await?.iter().map(version_from_row).collect()
    }

    async fn list_subscriptions(&self, site: &SiteId) -> Result<Vec<Subscription>, DeskStoreError> {
        let rows = self.query_rows(SELECT_SUBSCRIPTIONS, &[&site.as_str()]).await?;
        Ok(rows.iter().map(subscription_from_row).collect())
    }

    async fn add_subscription(
        &self,
        site: &SiteId,
        name: &str,
        starts_at: Timestamp,
        now: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let (starts_at, now) = (time_to_column(starts_at), time_to_column(now));
        let catch_up = catch_up_to_column(CatchUp::default());
        let params: QueryParams<'_> = &[&site.as_str(), &name, &starts_at, &now, &catch_up];
        let added = self.pool.query_rows(ADD_SUBSCRIPTION, params).await;
        added.map(drop).map_err(|failure| map_constraint_violation(failure, "subscription"))
    }

    async fn remove_subscription(&self, site: &SiteId, name: &str) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[&site.as_str(), &name, &(ROWS_PER_STEP as i64)];
        self.change_cursors_in_steps(DELETE_SOME_CURSORS, params).await?;
        self.query_rows(DELETE_SUBSCRIPTION, &params[..2]).await.map(drop)
    }

    async fn start_replay(
        &self,
        site: &SiteId,
        name: &str,
        from: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let catch_up = catch_up_to_column(CatchUp::default());
        let params: QueryParams<'_> = &[&site.as_str(), &name, &time_to_column(from), &catch_up];
        let changed = self.query_row(START_REPLAY, params).await?;
        changed.map(drop).ok_or(DeskStoreError::Missing("subscriber"))
    }

    async fn save_catch_up(
        &self,
        site: &SiteId,
        subscription: &Subscription,
    ) -> Result<(), DeskStoreError> {
        let generation = i64::from(subscription.generation);
        let catch_up = subscription.catch_up.map(catch_up_to_column);
        let params: QueryParams<'_> = &[&site.as_str(), &subscription.name, &generation, &catch_up];
        self.query_rows(SAVE_CATCH_UP, params).await.map(drop)
    }

    async fn save_check_time(
        &self,
        site: &SiteId,
        names: &[String],
        checked_at: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[&site.as_str(), &names, &time_to_column(checked_at)];
        self.query_rows(SAVE_CHECK_TIME, params).await.map(drop)
    }

    async fn raise_cursor_heads(
        &self,
        site: &SiteId,
        names: &[String],
        heads: &[(ConversationId, Seq)],
        now: Timestamp,
    ) -> Result<(), DeskStoreError> {
        for chunk in heads.chunks((ROWS_PER_STEP / names.len().max(1)).max(1)) {
            // One statement may change a row only once.
            let mut highest: BTreeMap<Uuid, i64> = BTreeMap::new();
            for (id, head) in chunk {
                let known = highest.entry(id.as_uuid()).or_default();
                *known = i64::from(head.get()).max(*known);
            }
            let (ids, heads): (Vec<Uuid>, Vec<i64>) = highest.into_iter().unzip();
            let params: QueryParams<'_> =
                &[&site.as_str(), &names, &ids, &heads, &time_to_column(now)];
            self.query_rows(RAISE_HEADS, params).await?;
        }
        Ok(())
    }

    async fn list_due_cursors(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
        limit: u32,
    ) -> Result<Vec<SubscriberCursor>, DeskStoreError> {
        let params: QueryParams<'_> =
            &[&site.as_str(), &name, &time_to_column(now), &i64::from(limit)];
        Ok(self.query_rows(SELECT_DUE, params).await?.iter().map(cursor_from_row).collect())
    }

    async fn find_next_due_time(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
    ) -> Result<Option<Timestamp>, DeskStoreError> {
        let params: QueryParams<'_> = &[&site.as_str(), &name, &time_to_column(now)];
        Ok(self.query_row(SELECT_NEXT_DUE_TIME, params).await?.and_then(|row| read_time(&row, 0)))
    }

    async fn save_cursors(
        &self,
        site: &SiteId,
        name: &str,
        updates: Vec<CursorUpdate>,
        now: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[
            &site.as_str(),
            &name,
            &time_to_column(now),
            &collect_column(&updates, |c| c.conversation.as_uuid()),
            &collect_column(&updates, |c| i64::from(c.seq.get())),
            &collect_column(&updates, |c| i64::from(c.head.get())),
            &collect_column(&updates, |c| i64::from(c.generation)),
            &collect_column(&updates, |c| c.revision.cast_signed()),
            &collect_column(&updates, |c| c.due_at.map(time_to_column)),
            &collect_column(&updates, |c| i64::from(c.attempts)),
            &collect_column(&updates, |c| c.failing_since.map(time_to_column)),
            &collect_column(&updates, |c| c.last_error.clone()),
            &collect_column(&updates, |c| c.is_live),
            &collect_column(&updates, |c| c.erased_at.map(time_to_column)),
            &updates.iter().map(|update| update.keeps_due_time).collect::<Vec<_>>(),
        ];
        self.query_rows(SAVE_CURSORS, params).await.map(drop)
    }

    async fn list_live_cursor_heads(
        &self,
        site: &SiteId,
        after: Option<ConversationId>,
        limit: u32,
    ) -> Result<Vec<(ConversationId, Seq)>, DeskStoreError> {
        let after = after.map_or(Uuid::nil(), ConversationId::as_uuid);
        let params: QueryParams<'_> = &[&site.as_str(), &after, &i64::from(limit)];
        Ok(self.query_rows(SELECT_LIVE_HEADS, params).await?.iter().map(head_from_row).collect())
    }

    async fn count_cursors(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
    ) -> Result<CursorCounts, DeskStoreError> {
        let params: QueryParams<'_> = &[&site.as_str(), &name, &time_to_column(now)];
        let row = self.audit_reader_pool.query_row(COUNT_CURSORS, params).await;
        let row = row.map_err(statement_error_to_desk_error)?;
        Ok(row.as_ref().map(counts_from_row).unwrap_or_default())
    }

    async fn list_failed_cursors(
        &self,
        site: &SiteId,
        name: &str,
        limit: u32,
    ) -> Result<Vec<SubscriberCursor>, DeskStoreError> {
        let params: QueryParams<'_> = &[&site.as_str(), &name, &i64::from(limit)];
        Ok(self.query_rows(SELECT_FAILED, params).await?.iter().map(cursor_from_row).collect())
    }

    async fn resume_failed_cursors(
        &self,
        site: &SiteId,
        name: &str,
        conversation: Option<ConversationId>,
        skip: SkipExtent,
        now: Timestamp,
    ) -> Result<u64, DeskStoreError> {
        let (id, now) = (conversation.map(ConversationId::as_uuid), time_to_column(now));
        let params: QueryParams<'_> =
            &[&site.as_str(), &name, &id, &skip.max_events(), &now, &(ROWS_PER_STEP as i64)];
        self.change_cursors_in_steps(RESUME_SOME_FAILED, params).await
    }

    async fn remove_erased_cursors(
        &self,
        site: &SiteId,
        before: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> =
            &[&site.as_str(), &time_to_column(before), &(ROWS_PER_STEP as i64)];
        self.change_cursors_in_steps(DELETE_SOME_ERASED, params).await.map(drop)
    }
}

fn collect_column<T>(updates: &[CursorUpdate], value: fn(&SubscriberCursor) -> T) -> Vec<T> {
    updates.iter().map(|update| value(&update.cursor)).collect()
}

fn read_time(row: &Row, column: usize) -> Option<Timestamp> {
    row.get::<_, Option<i64>>(column).map(time_from_column)
}

fn read_u32(row: &Row, column: usize) -> u32 {
    u32::try_from(row.get::<_, i64>(column)).unwrap_or(u32::MAX)
}

fn head_from_row(row: &Row) -> (ConversationId, Seq) {
    (ConversationId::from_uuid(row.get(0)), Seq::new(read_u32(row, 1)))
}

fn counts_from_row(row: &Row) -> CursorCounts {
    let count = |column: usize| row.get::<_, i64>(column).cast_unsigned();
    let oldest_failure = read_time(row, 3);
    CursorCounts { pending: count(0), failing: count(1), stuck: count(2), oldest_failure }
}

fn subscription_from_row(row: &Row) -> Subscription {
    Subscription {
        name: row.get(0),
        starts_at: time_from_column(row.get(1)),
        generation: read_u32(row, 2),
        replay_from: time_from_column(row.get(3)),
        checked_at: time_from_column(row.get(4)),
        catch_up: catch_up_from_column(row.get(5)),
    }
}

fn cursor_from_row(row: &Row) -> SubscriberCursor {
    let (conversation, seq) = head_from_row(row);
    SubscriberCursor {
        conversation,
        seq,
        head: Seq::new(read_u32(row, 2)),
        generation: read_u32(row, 3),
        revision: row.get::<_, i64>(4).cast_unsigned(),
        due_at: read_time(row, 5),
        attempts: read_u32(row, 6),
        failing_since: read_time(row, 7),
        last_error: row.get(8),
        is_live: row.get(9),
        erased_at: read_time(row, 10),
    }
}
