//! The table of the cursors that wait. Calls that name an unknown subscriber change and find
//! nothing, unless stated otherwise.
//!
//! On SQLite, statements name their index, because the planner prefers the primary key, under which
//! a failing subscriber may have millions of rows. On PostgreSQL, statements that change many cursors
//! lock them in the order of their keys.

use super::records::{
    CursorCounts, CursorKey, NOTHING_OWED, SkipExtent, SubscriberCursor, SubscriberDelays,
};
use crate::shared::store::CourierStore;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::desk::{
    FeatureTables, PersonalData, Row, Statement, StoreResult, as_list,
};
use frontdesk_desk_store::sql;
use std::collections::{BTreeMap, BTreeSet};

pub(crate) const TABLES: FeatureTables = FeatureTables {
    schema: Some(
        frontdesk_store::schema!("follow", "2-add-lagging-positions.sql" => DataFormat::FIRST, "3-index-unfinished-replays.sql" => DataFormat::FIRST),
    ),
    personal_data: &[
        // Each subscriber must get the event `Erased`.
        PersonalData::DelaysDeletion(|site, ids| {
            sql!(
                "SELECT conversation FROM cursors {OF_CONVERSATIONS} AND seq < head",
                site,
                as_list(ids)
            )
        }),
        PersonalData::KeptUntilDeletion {
            tables: &["cursors"],
            delete: |site, ids| sql!("DELETE FROM cursors {OF_CONVERSATIONS}", site, as_list(ids)),
        },
        frontdesk_desk_store::searched_texts!(
            "webhook",
            "SELECT '', NULL::text, NULL::uuid, '[]' FROM subscriptions
            WHERE site = $1 AND name LIKE 'webhook:%'"
        ),
    ],
};

/// Rows that one statement changes, so that other calls wait only for milliseconds.
pub(crate) const ROWS_PER_STEP: usize = 2_000;

const CURSOR_COLUMNS: &str =
    "conversation, seq, head, replay_from, revision, due_at, attempts, failing_since, last_error";
pub(super) const OF_SUBSCRIBER: &str = "site = $1 AND subscriber = $2";
const OF_CONVERSATIONS: &str = "WHERE site = $1 AND conversation = ANY($2)
    AND subscriber = ANY(ARRAY(SELECT name FROM subscriptions WHERE site = $1))";
pub(super) const DUE_CURSORS: &str = "cursors /*sqlite INDEXED BY due_cursors*/";
pub(super) const FAILED_CURSORS: &str = "cursors /*sqlite INDEXED BY failed_cursors*/";
/// The first three lists of a statement, as the table `k`.
const KEY_LISTS: &str = "unnest($1::text[]) AS site, unnest($2::text[]) AS subscriber,
    unnest($3::uuid[]) AS conversation";
const OF_KEY: &str =
    "c.site = k.site AND c.subscriber = k.subscriber AND c.conversation = k.conversation";
/// Leaves out the cursors of a subscriber that has just been removed.
const IS_SUBSCRIBED: &str =
    "(SELECT true FROM subscriptions AS s WHERE s.site = k.site AND s.name = k.subscriber)";

impl CourierStore {
    /// Makes these cursors due, each with the time to which it must go back. Forgets their failures.
    pub(crate) async fn rewind_cursors(
        &self,
        mut rewinds: Vec<(CursorKey<'_>, Timestamp)>,
        now: Timestamp,
    ) -> StoreResult<()> {
        rewinds.sort();
        rewinds.dedup_by_key(|(key, _)| *key);
        for chunk in rewinds.chunks(ROWS_PER_STEP) {
            // A new row has the time as its revision, so it differs from any row that was removed.
            let insert = sql!(
                "INSERT INTO cursors AS c
                    (site, subscriber, conversation, shard, replay_from, seq, head, revision, due_at)
                SELECT k.*, $6::bigint, 0, $7::bigint, $7::bigint FROM (SELECT {KEY_LISTS},
                    unnest($4::bigint[]) AS shard, unnest($5::bigint[]) AS replay_from) AS k
                WHERE {IS_SUBSCRIBED}
                ON CONFLICT (site, subscriber, conversation) DO UPDATE
                SET replay_from =
                        least(coalesce(c.replay_from, excluded.replay_from), excluded.replay_from),
                    revision = c.revision + 1, due_at = excluded.due_at,
                    attempts = 0, failing_since = NULL, last_error = NULL",
                as_list(chunk.iter().map(|(key, _)| key.site)),
                as_list(chunk.iter().map(|(key, _)| key.subscriber)),
                as_list(chunk.iter().map(|(key, _)| key.conversation)),
                as_list(chunk.iter().map(|(key, _)| u32::from(key.shard.get()))),
                as_list(chunk.iter().map(|(_, from)| from)),
                NOTHING_OWED,
                now,
            );
            self.execute(insert).await?;
        }
        Ok(())
    }

    /// The rows that exist, by conversation and subscriber.
    pub(crate) async fn find_cursors(
        &self,
        keys: &[CursorKey<'_>],
    ) -> StoreResult<BTreeMap<(ConversationId, String), SubscriberCursor>> {
        let mut found = BTreeMap::new();
        for chunk in keys.chunks(ROWS_PER_STEP) {
            // With a join, PostgreSQL may read all cursors.
            let select = sql!(
                "/*postgres SELECT c.* FROM (SELECT {KEY_LISTS}) AS k, LATERAL (*/
                SELECT subscriber, {CURSOR_COLUMNS} FROM cursors AS c
                WHERE /*sqlite site = $1 AND subscriber = $2 AND conversation = $3*/
                /*postgres {OF_KEY} LIMIT 1) AS c*/",
                as_list(chunk.iter().map(|key| key.site)),
                as_list(chunk.iter().map(|key| key.subscriber)),
                as_list(chunk.iter().map(|key| key.conversation)),
            );
            let rows = self.fetch_all(select, |row| Ok((row.read()?, read_cursor(row)?))).await?;
            found.extend(rows.into_iter().map(|(name, row)| ((row.conversation, name), row)));
        }
        Ok(found)
    }

    /// The subscribers that have a cursor which became due in this period. It reads only these cursors,
    /// however many sites there are.
    pub(crate) async fn list_newly_due_subscribers(
        &self,
        from: Timestamp,
        now: Timestamp,
    ) -> StoreResult<Vec<(SiteId, String)>> {
        let select = sql!(
            "SELECT DISTINCT site, subscriber FROM cursors /*sqlite INDEXED BY cursors_by_time*/
            WHERE due_at IS NOT NULL AND due_at + 0 >= $1 AND due_at + 0 <= $2",
            from,
            now,
        );
        self.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await
    }

    /// The cursors that are due by `until`. The oldest comes first.
    pub(crate) async fn list_due_cursors(
        &self,
        site: &SiteId,
        name: &str,
        until: Timestamp,
        limit: u32,
    ) -> StoreResult<Vec<SubscriberCursor>> {
        let select = sql!(
            "SELECT {CURSOR_COLUMNS} FROM {DUE_CURSORS} WHERE {OF_SUBSCRIBER} AND due_at <= $3
            ORDER BY due_at LIMIT $4",
            site,
            name,
            until,
            limit,
        );
        self.fetch_all(select, read_cursor).await
    }

    /// Like `list_due_cursors`, but with one statement for several subscribers, of which each has a
    /// site, a name and a limit. Returns one list for each of them. A name comes twice if its
    /// subscriber has just been removed and added again.
    pub(crate) async fn list_due_cursors_in_shards(
        &self,
        subscribers: &[(&SiteId, &str, u32)],
        shards: &BTreeSet<ShardId>,
        until: Timestamp,
    ) -> StoreResult<Vec<Vec<SubscriberCursor>>> {
        // On SQLite a list would run the statement once for each shard, so each gets one character.
        let marks =
            String::from_iter(ShardId::all().map(|s| if shards.contains(&s) { 'x' } else { '-' }));
        let select = sql!(
            "/*postgres SELECT c.* FROM (SELECT unnest($1::text[]) AS site,
                unnest($2::text[]) AS subscriber, unnest($3::bigint[]) AS max_rows,
                unnest($4::bigint[]) AS place) AS k,
            LATERAL (*/
            SELECT /*sqlite $4*/ /*postgres k.place*/, {CURSOR_COLUMNS} FROM {DUE_CURSORS}
            WHERE /*sqlite {OF_SUBSCRIBER}*/
                /*postgres site = k.site AND subscriber = k.subscriber*/
                AND due_at <= $5 AND substr($6::text, shard::integer + 1, 1) = 'x'
            ORDER BY due_at LIMIT /*sqlite $3*/ /*postgres k.max_rows) AS c*/",
            as_list(subscribers.iter().map(|(site, _, _)| *site)),
            as_list(subscribers.iter().map(|(_, name, _)| *name)),
            as_list(subscribers.iter().map(|(_, _, limit)| *limit)),
            as_list(0..subscribers.len() as u32),
            until,
            marks,
        );
        let rows: Vec<(u32, SubscriberCursor)> =
            self.fetch_all(select, |row| Ok((row.read()?, read_cursor(row)?))).await?;

        let mut lists = vec![Vec::new(); subscribers.len()];
        for (place, cursor) in rows {
            lists[place as usize].push(cursor);
        }
        Ok(lists)
    }

    pub(crate) async fn count_cursors(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
    ) -> StoreResult<CursorCounts> {
        let select = sql!(
            "SELECT (SELECT count(*) FROM {DUE_CURSORS}
                    WHERE {OF_SUBSCRIBER} AND due_at <= $3 AND attempts = 0),
                count(due_at), count(*) - count(due_at), min(failing_since)
            FROM {FAILED_CURSORS} WHERE {OF_SUBSCRIBER} AND failing_since IS NOT NULL",
            site,
            name,
            now,
        );
        self.fetch_one(select.long_read(), read_counts).await
    }

    /// By the names of the site's subscribers.
    pub(crate) async fn list_subscriber_delays(
        &self,
        site: &SiteId,
    ) -> StoreResult<Vec<(String, SubscriberDelays)>> {
        const OF_NAME: &str = "site = $1 AND subscriber = name";
        let select = sql!(
            "SELECT name,
                (SELECT due_at FROM {DUE_CURSORS} WHERE {OF_NAME} AND due_at IS NOT NULL
                    AND attempts = 0 ORDER BY due_at LIMIT 1),
                (SELECT min(failing_since) FROM {FAILED_CURSORS} WHERE {OF_NAME}
                    AND failing_since IS NOT NULL),
                (SELECT count(*) FROM {FAILED_CURSORS} WHERE {OF_NAME}
                    AND failing_since IS NOT NULL AND due_at IS NULL)
            FROM subscriptions WHERE site = $1",
            site,
        );
        self.fetch_all(select.long_read(), |row| Ok((row.read()?, read_delays(row)?))).await
    }

    /// Whether a cursor has failed, or more than `max_due` are due. Unlike a count, it costs no more
    /// when the backlog grows.
    pub(super) async fn has_cursor_backlog(
        &self,
        site: &SiteId,
        name: &str,
        max_due: u32,
        now: Timestamp,
    ) -> StoreResult<bool> {
        let select = sql!(
            "SELECT coalesce((SELECT failing_since FROM {FAILED_CURSORS} WHERE {OF_SUBSCRIBER}
                    AND failing_since IS NOT NULL ORDER BY failing_since LIMIT 1),
                (SELECT due_at FROM {DUE_CURSORS} WHERE {OF_SUBSCRIBER} AND due_at <= $3
                    ORDER BY due_at LIMIT 1 OFFSET $4)) IS NOT NULL",
            site,
            name,
            now,
            max_due,
        );
        self.fetch_one(select, Row::read).await
    }

    pub(crate) async fn list_conversations_with_cursor(
        &self,
        site: &SiteId,
        name: &str,
        limit: u32,
    ) -> StoreResult<Vec<ConversationId>> {
        let select = sql!(
            "SELECT conversation FROM cursors WHERE {OF_SUBSCRIBER} LIMIT $3",
            site,
            name,
            limit
        );
        self.fetch_all(select, Row::read).await
    }

    /// Failing and stuck cursors.
    pub(crate) async fn list_failed_cursors(
        &self,
        site: &SiteId,
        name: &str,
        limit: u32,
    ) -> StoreResult<Vec<SubscriberCursor>> {
        let select = sql!(
            "SELECT {CURSOR_COLUMNS} FROM {FAILED_CURSORS}
            WHERE {OF_SUBSCRIBER} AND failing_since IS NOT NULL ORDER BY failing_since LIMIT $3",
            site,
            name,
            limit,
        );
        self.fetch_all(select, read_cursor).await
    }

    /// Forgets the failures of one conversation or of all, and makes their cursors due. Returns
    /// the number of these cursors.
    pub(crate) async fn resume_failed_cursors(
        &self,
        site: &SiteId,
        name: &str,
        conversation: Option<ConversationId>,
        skip: SkipExtent,
        now: Timestamp,
    ) -> StoreResult<u64> {
        let max_skipped_events = match skip {
            SkipExtent::NoEvent => 0,
            SkipExtent::NextEvent => 1,
            SkipExtent::AllEvents => u32::MAX,
        };
        // Cursors that fail again between two steps are not resumed twice.
        let update = sql!(
            "UPDATE cursors SET seq = greatest(seq, least(head, seq + $4)), due_at = $5,
                attempts = 0, failing_since = NULL, last_error = NULL, revision = revision + 1
            WHERE {OF_SUBSCRIBER} AND conversation = ANY(ARRAY(
                SELECT conversation FROM {FAILED_CURSORS} WHERE {OF_SUBSCRIBER}
                    AND failing_since <= $5 AND ($3::uuid IS NULL OR conversation = $3)
                /*postgres ORDER BY conversation*/ LIMIT {ROWS_PER_STEP}
                /*postgres FOR NO KEY UPDATE*/))",
            site,
            name,
            conversation,
            max_skipped_events,
            now,
        );
        self.change_in_steps(update).await
    }

    /// Ends the pause of failed cursors.
    pub(crate) async fn make_retries_due(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE cursors SET due_at = $3, revision = revision + 1
            WHERE {OF_SUBSCRIBER} AND conversation = ANY(ARRAY(
                SELECT conversation FROM {FAILED_CURSORS} WHERE {OF_SUBSCRIBER}
                    AND failing_since IS NOT NULL AND due_at > $3
                LIMIT {ROWS_PER_STEP} /*postgres FOR NO KEY UPDATE SKIP LOCKED*/))",
            site,
            name,
            now,
        );
        self.execute(update).await
    }

    /// Ends the timers of a site that are due by `latest`. A subscriber that is called too early only
    /// sets its timer again.
    pub(crate) async fn make_timers_due(
        &self,
        site: &SiteId,
        now: Timestamp,
        latest: Timestamp,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE cursors SET due_at = $2, revision = revision + 1
            WHERE site = $1 AND due_at > $2 AND due_at <= $3",
            site,
            now,
            latest,
        );
        self.execute(update).await
    }

    /// Repeats a statement until it changes fewer than `ROWS_PER_STEP` rows. Returns their sum.
    pub(super) async fn change_in_steps(&self, step: Statement) -> StoreResult<u64> {
        let mut total = 0;
        loop {
            let changed = self.count_changed_rows(step.clone()).await?;
            total += changed;
            if changed < ROWS_PER_STEP as u64 {
                return Ok(total);
            }
        }
    }
}

/// Stores the cursors that wait, and removes the others. A row with another revision stays as it is.
/// It is due then, so the courier soon reads it.
pub(super) fn build_cursor_changes(
    mut cursors: Vec<(CursorKey<'_>, &SubscriberCursor)>,
) -> Vec<Statement> {
    cursors.sort_by_key(|(key, _)| *key);
    let (waiting, finished): (Vec<_>, Vec<_>) =
        cursors.into_iter().partition(|(_, cursor)| cursor.is_waiting());

    let upsert = (!waiting.is_empty()).then(|| build_upsert(&waiting));
    let delete = (!finished.is_empty()).then(|| {
        sql!(
            "DELETE FROM cursors WHERE /*postgres ctid = ANY(ARRAY(SELECT (SELECT ctid FROM cursors AS c
                WHERE {OF_KEY} AND c.revision = k.revision FOR UPDATE)
                FROM (SELECT {KEY_LISTS}, unnest($4::bigint[]) AS revision) AS k))*/
            /*sqlite site = $1 AND subscriber = $2 AND conversation = $3 AND revision = $4*/",
            as_list(finished.iter().map(|(key, _)| key.site)),
            as_list(finished.iter().map(|(key, _)| key.subscriber)),
            as_list(finished.iter().map(|(key, _)| key.conversation)),
            as_list(finished.iter().map(|(_, cursor)| cursor.revision)),
        )
    });
    upsert.into_iter().chain(delete).collect()
}

fn build_upsert(waiting: &[(CursorKey<'_>, &SubscriberCursor)]) -> Statement {
    const IS_CURRENT: &str = "c.revision = excluded.revision";
    let cursors = || waiting.iter().map(|(_, cursor)| *cursor);
    // A replay may have created the row meanwhile. It keeps its order, but must learn of the events
    // that the subscriber is owed, because the position now passes them.
    sql!(
        "INSERT INTO cursors AS c (site, subscriber, conversation, shard, seq, head, replay_from,
            revision, due_at, attempts, failing_since, last_error)
        SELECT * FROM (SELECT {KEY_LISTS}, unnest($4::bigint[]), unnest($5::bigint[]),
            unnest($6::bigint[]), unnest($7::bigint[]), unnest($8::bigint[]), unnest($9::bigint[]),
            unnest($10::bigint[]), unnest($11::bigint[]), unnest($12::text[])) AS k
        WHERE {IS_SUBSCRIBED}
        ON CONFLICT (site, subscriber, conversation) DO UPDATE
        SET seq = excluded.seq, head = excluded.head, attempts = excluded.attempts,
            failing_since = excluded.failing_since, last_error = excluded.last_error,
            replay_from = CASE WHEN {IS_CURRENT} THEN excluded.replay_from ELSE c.replay_from END,
            due_at = CASE WHEN {IS_CURRENT} THEN excluded.due_at ELSE c.due_at END
        WHERE {IS_CURRENT} OR c.seq = $13",
        as_list(waiting.iter().map(|(key, _)| key.site)),
        as_list(waiting.iter().map(|(key, _)| key.subscriber)),
        as_list(waiting.iter().map(|(key, _)| key.conversation)),
        as_list(waiting.iter().map(|(key, _)| u32::from(key.shard.get()))),
        as_list(cursors().map(|cursor| cursor.seq)),
        as_list(cursors().map(|cursor| cursor.head)),
        as_list(cursors().map(|cursor| cursor.replay_from)),
        as_list(cursors().map(|cursor| cursor.revision)),
        as_list(cursors().map(|cursor| cursor.due_at)),
        as_list(cursors().map(|cursor| cursor.attempts)),
        as_list(cursors().map(|cursor| cursor.failing_since)),
        as_list(cursors().map(|cursor| &cursor.last_error)),
        NOTHING_OWED,
    )
}

fn read_cursor(row: &mut Row) -> StoreResult<SubscriberCursor> {
    Ok(SubscriberCursor {
        conversation: row.read()?,
        seq: row.read()?,
        head: row.read()?,
        replay_from: row.read()?,
        revision: row.read()?,
        due_at: row.read()?,
        attempts: row.read()?,
        failing_since: row.read()?,
        last_error: row.read()?,
    })
}

pub(super) fn read_counts(row: &mut Row) -> StoreResult<CursorCounts> {
    Ok(CursorCounts {
        pending: row.read()?,
        failing: row.read()?,
        stuck: row.read()?,
        oldest_failure: row.read()?,
    })
}

fn read_delays(row: &mut Row) -> StoreResult<SubscriberDelays> {
    Ok(SubscriberDelays {
        first_due_at: row.read()?,
        oldest_failure: row.read()?,
        stuck: row.read()?,
    })
}
