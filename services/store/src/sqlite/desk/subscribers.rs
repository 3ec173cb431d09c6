//! The courier's subscriptions and cursors. Statements name their index, because the planner
//! prefers the primary key, under which one subscriber may have millions of rows.

use super::{SqliteDesk, map_constraint_violation, task_error_to_desk_error};
use crate::desk::DeskStoreError;
use crate::sql_common::{time_from_column, time_to_column};
use crate::sqlite::error::invalid_column_error;
use crate::subscribers::{
    CatchUp, CursorCounts, CursorUpdate, SkipExtent, SubscriberCursor, SubscriberStore,
    Subscription, catch_up_from_column, catch_up_to_column,
};
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::time::Timestamp;
use rusqlite::{Connection, Params, Row, params};
use uuid::Uuid;

/// Rows that one transaction changes, so that other calls wait only for milliseconds.
const ROWS_PER_STEP: usize = 1_000;

const SELECT_SITE_VERSIONS: &str = "SELECT id, version FROM sites";
const SELECT_SUBSCRIPTIONS: &str = "SELECT name, starts_at, generation, replay_from, checked_at,
    catch_up FROM subscriptions WHERE site = ?1 ORDER BY name";
const ADD_SUBSCRIPTION: &str = "INSERT INTO subscriptions
    (site, name, starts_at, replay_from, checked_at, catch_up) VALUES (?1, ?2, ?3, ?3, ?4, ?5)
    ON CONFLICT DO NOTHING";
const DELETE_SOME_CURSORS: &str = "DELETE FROM subscribers WHERE site = ?1 AND subscriber = ?2
    AND conversation IN
    (SELECT conversation FROM subscribers WHERE site = ?1 AND subscriber = ?2 LIMIT ?3)";
const DELETE_SUBSCRIPTION: &str = "DELETE FROM subscriptions WHERE site = ?1 AND name = ?2";
const START_REPLAY: &str = "UPDATE subscriptions SET generation = generation + 1,
    starts_at = min(starts_at, ?3), catch_up = ?4,
    replay_from = CASE WHEN catch_up IS NULL THEN ?3 ELSE min(replay_from, ?3) END
    WHERE site = ?1 AND name = ?2";
const SAVE_CATCH_UP: &str = "UPDATE subscriptions SET catch_up = ?4
    WHERE site = ?1 AND name = ?2 AND generation = ?3";
const SAVE_CHECK_TIME: &str =
    "UPDATE subscriptions SET checked_at = ?3 WHERE site = ?1 AND name = ?2";
const SELECT_GENERATION: &str =
    "SELECT generation FROM subscriptions WHERE site = ?1 AND name = ?2";
const RAISE_HEAD: &str = "INSERT INTO subscribers (site, subscriber, conversation, head, due_at)
    VALUES (?1, ?2, ?3, ?4, ?5)
    ON CONFLICT (site, subscriber, conversation) DO UPDATE SET head = max(head, ?4),
    due_at = CASE WHEN attempts > 0 AND generation >= ?6 THEN due_at
        ELSE min(coalesce(due_at, ?5), ?5) END
    WHERE head < ?4 OR generation < ?6";
const SELECT_DUE: &str = "SELECT conversation, seq, head, generation, revision, due_at,
    attempts, failing_since, last_error, is_live, erased_at
    FROM subscribers INDEXED BY due_cursors
    WHERE site = ?1 AND subscriber = ?2 AND due_at <= ?3 ORDER BY due_at LIMIT ?4";
const SELECT_NEXT_DUE_TIME: &str = "SELECT due_at FROM subscribers INDEXED BY due_cursors
    WHERE site = ?1 AND subscriber = ?2 AND due_at > ?3 ORDER BY due_at LIMIT 1";
const SAVE_CURSOR: &str = "UPDATE subscribers SET seq = ?5, head = max(head, ?6), generation = ?7,
    due_at = CASE WHEN ?14 IS NOT NULL AND (head > ?6 OR ?7 < ?15)
        THEN min(coalesce(?8, ?14), ?14) ELSE ?8 END,
    attempts = ?9, failing_since = ?10, last_error = ?11, is_live = ?12, erased_at = ?13,
    revision = revision + 1
    WHERE site = ?1 AND subscriber = ?2 AND conversation = ?3 AND revision = ?4";
const SELECT_LIVE_HEADS: &str = "SELECT conversation, min(head)
    FROM subscribers INDEXED BY live_cursors
    WHERE site = ?1 AND is_live AND conversation > ?2 AND attempts = 0
    GROUP BY conversation ORDER BY conversation LIMIT ?3";
const COUNT_CURSORS: &str = "SELECT
    (SELECT count(*) FROM subscribers INDEXED BY due_cursors
        WHERE site = ?1 AND subscriber = ?2 AND due_at <= ?3 AND attempts = 0),
    count(due_at), count(*) - count(due_at), min(failing_since)
    FROM subscribers INDEXED BY failed_cursors
    WHERE site = ?1 AND subscriber = ?2 AND failing_since IS NOT NULL";
const SELECT_FAILED: &str = "SELECT conversation, seq, head, generation, revision, due_at,
    attempts, failing_since, last_error, is_live, erased_at
    FROM subscribers INDEXED BY failed_cursors
    WHERE site = ?1 AND subscriber = ?2 AND failing_since IS NOT NULL
    ORDER BY failing_since LIMIT ?3";
const RESUME_SOME_FAILED: &str = "UPDATE subscribers SET seq = max(seq, min(head, seq + ?4)),
    due_at = ?5, attempts = 0, failing_since = NULL, last_error = NULL, revision = revision + 1
    WHERE site = ?1 AND subscriber = ?2 AND conversation IN
    (SELECT conversation FROM subscribers INDEXED BY failed_cursors
        WHERE site = ?1 AND subscriber = ?2 AND failing_since <= ?5
        AND (?3 IS NULL OR conversation = ?3) LIMIT ?6)";
const DELETE_SOME_ERASED: &str = "DELETE FROM subscribers
    WHERE site = ?1 AND (subscriber, conversation) IN
    (SELECT subscriber, conversation FROM subscribers INDEXED BY erased_cursors
        WHERE site = ?1 AND erased_at < ?2 AND due_at IS NULL LIMIT ?3)";

impl SqliteDesk {
    /// Repeats a statement until it changes fewer than `ROWS_PER_STEP` rows. Returns their sum.
    async fn change_cursors_in_steps<F>(&self, step: F) -> Result<u64, DeskStoreError>
    where
        F: Fn(&Connection) -> rusqlite::Result<usize> + Clone + Send + 'static,
    {
        let mut total = 0;
        loop {
            let changed = self.run_query_on_thread(step.clone()).await?;
            total += changed as u64;
            if changed < ROWS_PER_STEP {
                return Ok(total);
            }
        }
    }
}

#[async_trait]
impl SubscriberStore for SqliteDesk {
    async fn list_site_versions(&self) -> Result<Vec<(SiteId, u64)>, DeskStoreError> {
        let version_from_row = |row: &Row<'_>| -> rusqlite::Result<(SiteId, u64)> {
            let id = row.get::<_, String>(0)?.parse::<SiteId>();
            Ok((id.map_err(|e| invalid_column_error(0, e))?, row.get::<_, i64>(1)?.cast_unsigned()))
        };
        self.run_query_on_thread(move |c| select(c, SELECT_SITE_VERSIONS, [], version_from_row))
            .await
    }

    async fn list_subscriptions(&self, site: &SiteId) -> Result<Vec<Subscription>, DeskStoreError> {
        let site = site.to_string();
        self.run_query_on_thread(|c| select(c, SELECT_SUBSCRIPTIONS, [site], subscription_from_row))
            .await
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
        let values = (site.to_string(), name.to_owned(), starts_at, now, catch_up);
        self.run_change_on_thread(|connection| {
            let added = execute(connection, ADD_SUBSCRIPTION, values);
            map_constraint_violation(added.map(drop), "subscription", "site")
        })
        .await
    }

    async fn remove_subscription(&self, site: &SiteId, name: &str) -> Result<(), DeskStoreError> {
        let values = (site.to_string(), name.to_owned(), ROWS_PER_STEP as i64);
        self.change_cursors_in_steps(move |c| execute(c, DELETE_SOME_CURSORS, values.clone()))
            .await?;
        let key = (site.to_string(), name.to_owned());
        self.run_query_on_thread(|c| execute(c, DELETE_SUBSCRIPTION, key).map(drop)).await
    }

    async fn start_replay(
        &self,
        site: &SiteId,
        name: &str,
        from: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let catch_up = catch_up_to_column(CatchUp::default());
        let values = (site.to_string(), name.to_owned(), time_to_column(from), catch_up);
        match self.run_query_on_thread(|c| execute(c, START_REPLAY, values)).await? {
            0 => Err(DeskStoreError::Missing("subscriber")),
            _ => Ok(()),
        }
    }

    async fn save_catch_up(
        &self,
        site: &SiteId,
        subscription: &Subscription,
    ) -> Result<(), DeskStoreError> {
        let Subscription { name, generation, catch_up, .. } = subscription.clone();
        let values = (site.to_string(), name, generation, catch_up.map(catch_up_to_column));
        self.run_query_on_thread(|c| execute(c, SAVE_CATCH_UP, values).map(drop)).await
    }

    async fn save_check_time(
        &self,
        site: &SiteId,
        names: &[String],
        checked_at: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let (site, names, time) = (site.to_string(), names.to_vec(), time_to_column(checked_at));
        self.run_change_on_thread(move |connection| {
            let transaction = connection.transaction()?;
            for name in &names {
                execute(&transaction, SAVE_CHECK_TIME, params![site, name, time])?;
            }
            transaction.commit().map(Ok)
        })
        .await
    }

    async fn raise_cursor_heads(
        &self,
        site: &SiteId,
        names: &[String],
        heads: &[(ConversationId, Seq)],
        now: Timestamp,
    ) -> Result<(), DeskStoreError> {
        for heads in heads.chunks((ROWS_PER_STEP / names.len().max(1)).max(1)) {
            let (site, names, heads) = (site.clone(), names.to_vec(), heads.to_vec());
            self.run_change_on_thread(move |c| raise_heads(c, &site, &names, &heads, now).map(Ok))
                .await?;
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
        let values = (site.to_string(), name.to_owned(), time_to_column(now), limit);
        self.run_query_on_thread(|c| select(c, SELECT_DUE, values, cursor_from_row)).await
    }

    async fn find_next_due_time(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
    ) -> Result<Option<Timestamp>, DeskStoreError> {
        let values = (site.to_string(), name.to_owned(), time_to_column(now));
        let query = |c: &Connection| select(c, SELECT_NEXT_DUE_TIME, values, |r| read_time(r, 0));
        Ok(self.run_query_on_thread(query).await?.pop().flatten())
    }

    async fn save_cursors(
        &self,
        site: &SiteId,
        name: &str,
        updates: Vec<CursorUpdate>,
        now: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let (site, name) = (site.clone(), name.to_owned());
        self.run_change_on_thread(move |c| update_cursors(c, &site, &name, &updates, now).map(Ok))
            .await
    }

    async fn list_live_cursor_heads(
        &self,
        site: &SiteId,
        after: Option<ConversationId>,
        limit: u32,
    ) -> Result<Vec<(ConversationId, Seq)>, DeskStoreError> {
        let after = after.map_or(Vec::new(), |id| id.as_bytes().to_vec());
        let values = (site.to_string(), after, limit);
        self.run_query_on_thread(|c| select(c, SELECT_LIVE_HEADS, values, head_from_row)).await
    }

    async fn count_cursors(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
    ) -> Result<CursorCounts, DeskStoreError> {
        let values = (site.to_string(), name.to_owned(), time_to_column(now));
        let counting = self
            .audit_reader_thread
            .run_task(|c| c.prepare_cached(COUNT_CURSORS)?.query_row(values, counts_from_row));
        counting.await.map_err(task_error_to_desk_error)
    }

    async fn list_failed_cursors(
        &self,
        site: &SiteId,
        name: &str,
        limit: u32,
    ) -> Result<Vec<SubscriberCursor>, DeskStoreError> {
        let values = (site.to_string(), name.to_owned(), limit);
        self.run_query_on_thread(|c| select(c, SELECT_FAILED, values, cursor_from_row)).await
    }

    async fn resume_failed_cursors(
        &self,
        site: &SiteId,
        name: &str,
        conversation: Option<ConversationId>,
        skip: SkipExtent,
        now: Timestamp,
    ) -> Result<u64, DeskStoreError> {
        let (site, name, now) = (site.to_string(), name.to_owned(), time_to_column(now));
        let conversation = conversation.map(|id| *id.as_bytes());
        // Cursors that fail again between two steps are not resumed twice.
        let values = (site, name, conversation, skip.max_events(), now, ROWS_PER_STEP as i64);
        self.change_cursors_in_steps(move |c| execute(c, RESUME_SOME_FAILED, values.clone())).await
    }

    async fn remove_erased_cursors(
        &self,
        site: &SiteId,
        before: Timestamp,
    ) -> Result<(), DeskStoreError> {
        let values = (site.to_string(), time_to_column(before), ROWS_PER_STEP as i64);
        let step = move |c: &Connection| execute(c, DELETE_SOME_ERASED, values.clone());
        self.change_cursors_in_steps(step).await.map(drop)
    }
}

fn execute(connection: &Connection, sql: &str, values: impl Params) -> rusqlite::Result<usize> {
    connection.prepare_cached(sql)?.execute(values)
}

fn select<T>(
    connection: &Connection,
    sql: &str,
    values: impl Params,
    from_row: impl FnMut(&Row<'_>) -> rusqlite::Result<T>,
) -> rusqlite::Result<Vec<T>> {
    connection.prepare_cached(sql)?.query_map(values, from_row)?.collect()
}

fn find_generation(c: &Connection, site: &SiteId, name: &str) -> rusqlite::Result<Option<u32>> {
    Ok(select(c, SELECT_GENERATION, [site.as_str(), name], |row| row.get(0))?.pop())
}

fn raise_heads(
    connection: &mut Connection,
    site: &SiteId,
    names: &[String],
    heads: &[(ConversationId, Seq)],
    now: Timestamp,
) -> rusqlite::Result<()> {
    let (transaction, now) = (connection.transaction()?, time_to_column(now));
    for name in names {
        let Some(generation) = find_generation(&transaction, site, name)? else { continue };
        let mut statement = transaction.prepare_cached(RAISE_HEAD)?;
        for (id, head) in heads {
            statement.execute((site.as_str(), name, id.as_bytes(), head.get(), now, generation))?;
        }
    }
    transaction.commit()
}

fn update_cursors(
    connection: &mut Connection,
    site: &SiteId,
    name: &str,
    updates: &[CursorUpdate],
    now: Timestamp,
) -> rusqlite::Result<()> {
    let transaction = connection.transaction()?;
    let Some(generation) = find_generation(&transaction, site, name)? else { return Ok(()) };
    for CursorUpdate { cursor, keeps_due_time } in updates {
        let values = params![
            site.as_str(),
            name,
            cursor.conversation.as_bytes(),
            cursor.revision.cast_signed(),
            cursor.seq.get(),
            cursor.head.get(),
            cursor.generation,
            cursor.due_at.map(time_to_column),
            cursor.attempts,
            cursor.failing_since.map(time_to_column),
            cursor.last_error,
            cursor.is_live,
            cursor.erased_at.map(time_to_column),
            (!keeps_due_time).then(|| time_to_column(now)),
            generation,
        ];
        execute(&transaction, SAVE_CURSOR, values)?;
    }
    transaction.commit()
}

fn read_time(row: &Row<'_>, column: usize) -> rusqlite::Result<Option<Timestamp>> {
    Ok(row.get::<_, Option<i64>>(column)?.map(time_from_column))
}

fn head_from_row(row: &Row<'_>) -> rusqlite::Result<(ConversationId, Seq)> {
    Ok((ConversationId::from_uuid(Uuid::from_bytes(row.get(0)?)), Seq::new(row.get(1)?)))
}

fn counts_from_row(row: &Row<'_>) -> rusqlite::Result<CursorCounts> {
    let count = |column: usize| row.get(column).map(i64::cast_unsigned);
    let oldest_failure = read_time(row, 3)?;
    Ok(CursorCounts { pending: count(0)?, failing: count(1)?, stuck: count(2)?, oldest_failure })
}

fn subscription_from_row(row: &Row<'_>) -> rusqlite::Result<Subscription> {
    Ok(Subscription {
        name: row.get(0)?,
        starts_at: time_from_column(row.get(1)?),
        generation: row.get(2)?,
        replay_from: time_from_column(row.get(3)?),
        checked_at: time_from_column(row.get(4)?),
        catch_up: catch_up_from_column(row.get(5)?),
    })
}

fn cursor_from_row(row: &Row<'_>) -> rusqlite::Result<SubscriberCursor> {
    let (conversation, seq) = head_from_row(row)?;
    Ok(SubscriberCursor {
        conversation,
        seq,
        head: Seq::new(row.get(2)?),
        generation: row.get(3)?,
        revision: row.get::<_, i64>(4)?.cast_unsigned(),
        due_at: read_time(row, 5)?,
        attempts: row.get(6)?,
        failing_since: read_time(row, 7)?,
        last_error: row.get(8)?,
        is_live: row.get(9)?,
        erased_at: read_time(row, 10)?,
    })
}
