//! The tables of subscriptions and cursors. Calls that name an unknown subscriber change and find
//! nothing, unless stated otherwise.
//!
//! On SQLite, statements name their index, because the planner prefers the primary key, under which
//! one subscriber may have millions of rows. On PostgreSQL, statements that change many cursors lock
//! them in the order of their keys, so they cannot deadlock.

use super::records::{
    CatchUp, CursorCounts, CursorUpdate, RaisedHead, SiteSubscription, SkipExtent, SubscriberCursor,
};
use crate::store::CourierStore;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_store::desk::{
    FeatureTables, PersonalData, Row, Statement, StoreResult, as_json, as_list,
};
use frontdesk_desk_store::sql;
use std::cmp::Reverse;
use uuid::Uuid;

pub(crate) const TABLES: FeatureTables = FeatureTables {
    schema: Some(frontdesk_store::schema!("follow")),
    personal_data: &[
        // Each subscriber must get the event `Erased`.
        PersonalData::DelaysDeletion(|site, ids| {
            sql!(
                "SELECT conversation FROM subscribers {OF_CONVERSATIONS} AND seq < head
                AND coalesce(due_at, failing_since) IS NOT NULL",
                site,
                as_list(ids)
            )
        }),
        PersonalData::KeptUntilDeletion {
            tables: &["subscribers"],
            delete: |site, ids| {
                sql!("DELETE FROM subscribers {OF_CONVERSATIONS}", site, as_list(ids))
            },
        },
        PersonalData::KeptUntilDeletion {
            tables: &["settled_cursors"],
            delete: |site, ids| {
                sql!("DELETE FROM settled_cursors {OF_CONVERSATIONS}", site, as_list(ids))
            },
        },
        frontdesk_desk_store::searched_texts!(
            "webhook",
            "SELECT '', NULL::text, NULL::uuid, '[]' FROM subscriptions
            WHERE site = $1 AND name LIKE 'webhook:%'"
        ),
    ],
};

/// Rows that one statement changes, so that other calls wait only for milliseconds.
pub(super) const ROWS_PER_STEP: usize = 2_000;

pub(super) const CURSOR_COLUMNS: &str =
    "conversation, seq, head, generation, revision, due_at, attempts,
    failing_since, last_error, is_live";
pub(super) const OF_SUBSCRIBER: &str = "site = $1 AND subscriber = $2";
const OF_CONVERSATIONS: &str = "WHERE site = $1 AND conversation = ANY($2)
    AND subscriber = ANY(ARRAY(SELECT name FROM subscriptions WHERE site = $1))";
pub(super) const DUE_CURSORS: &str = "subscribers /*sqlite INDEXED BY due_cursors*/";
const FAILED_CURSORS: &str = "subscribers /*sqlite INDEXED BY failed_cursors*/";
/// The generation of the subscription of the cursor `c`.
const CURRENT_GENERATION: &str =
    "(SELECT generation FROM subscriptions WHERE site = c.site AND name = c.subscriber)";

impl CourierStore {
    pub(crate) async fn list_subscriptions(
        &self,
        site: &SiteId,
    ) -> StoreResult<Vec<SiteSubscription>> {
        let select = sql!(
            "SELECT name, starts_at, generation, replay_from, checked_at, catch_up
            FROM subscriptions WHERE site = $1 ORDER BY name",
            site,
        );
        self.fetch_all(select, read_subscription).await
    }

    /// Adds a subscription that begins to catch up. An existing one stays as it is.
    pub(crate) async fn add_subscription(
        &self,
        site: &SiteId,
        name: &str,
        starts_at: Timestamp,
        now: Timestamp,
    ) -> StoreResult<()> {
        let insert = sql!(
            "INSERT INTO subscriptions (site, name, starts_at, replay_from, checked_at, catch_up)
            VALUES ($1, $2, $3, $3, $4, $5) ON CONFLICT DO NOTHING",
            site,
            name,
            starts_at,
            now,
            as_json(&CatchUp::default()),
        );
        self.execute(insert).await
    }

    /// Also removes its cursors.
    pub(crate) async fn remove_subscription(&self, site: &SiteId, name: &str) -> StoreResult<()> {
        let delete_cursors = sql!(
            "DELETE FROM subscribers WHERE {OF_SUBSCRIBER} AND conversation = ANY(ARRAY(
                SELECT conversation FROM subscribers WHERE {OF_SUBSCRIBER}
                ORDER BY conversation LIMIT {ROWS_PER_STEP} /*postgres FOR UPDATE*/))",
            site,
            name,
        );
        let delete_settled = sql!(
            "DELETE FROM settled_cursors WHERE {OF_SUBSCRIBER} AND conversation = ANY(ARRAY(
                SELECT conversation FROM settled_cursors WHERE {OF_SUBSCRIBER}
                ORDER BY conversation LIMIT {ROWS_PER_STEP}))",
            site,
            name,
        );

        self.change_in_steps(delete_cursors).await?;
        self.change_in_steps(delete_settled).await?;
        self.execute(sql!("DELETE FROM subscriptions WHERE site = $1 AND name = $2", site, name))
            .await
    }

    /// Starts a new generation and its catch-up. An unfinished earlier one stays included.
    ///
    /// # Errors
    /// `Missing` if the subscription does not exist.
    pub(crate) async fn start_replay(
        &self,
        site: &SiteId,
        name: &str,
        from: Timestamp,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE subscriptions SET generation = generation + 1, catch_up = $4,
                starts_at = least(starts_at, $3::bigint),
                replay_from = CASE WHEN catch_up IS NULL THEN $3 ELSE least(replay_from, $3) END
            WHERE site = $1 AND name = $2",
            site,
            name,
            from,
            as_json(&CatchUp::default()),
        );
        self.execute(update.or_missing("subscriber")).await
    }

    /// Stores `catch_up`, unless the subscription has another generation by now.
    pub(crate) async fn save_catch_up(
        &self,
        site: &SiteId,
        subscription: &SiteSubscription,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE subscriptions SET catch_up = $4 WHERE site = $1 AND name = $2 AND generation = $3",
            site,
            subscription.name,
            subscription.generation,
            subscription.catch_up.as_ref().map(as_json),
        );
        self.execute(update).await
    }

    pub(crate) async fn save_check_time(
        &self,
        site: &SiteId,
        names: &[String],
        checked_at: Timestamp,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE subscriptions SET checked_at = $3 WHERE site = $1 AND name = ANY($2)",
            site,
            as_list(names),
            checked_at,
        );
        self.execute(update).await
    }

    /// Raises the heads of these subscribers' cursors, and creates missing cursors. A cursor becomes
    /// due if it is of an earlier generation, or if its head rose and it has not failed.
    pub(crate) async fn raise_cursor_heads(
        &self,
        site: &SiteId,
        mut heads: Vec<RaisedHead<'_>>,
    ) -> StoreResult<()> {
        heads.sort_by_key(|one| (one.subscriber, one.conversation, Reverse(one.head)));
        heads.dedup_by_key(|one| (one.subscriber, one.conversation));
        for chunk in heads.chunks(ROWS_PER_STEP) {
            // Most heads of a check are known. `ON CONFLICT` alone would lock each of their rows.
            let insert = sql!(
                "INSERT INTO subscribers AS c (site, subscriber, conversation, head, due_at)
                SELECT s.site, s.name, h.conversation, h.head, h.due_at
                FROM subscriptions AS s, (SELECT unnest($2::text[]) AS name,
                    unnest($3::uuid[]) AS conversation, unnest($4::bigint[]) AS head,
                    unnest($5::bigint[]) AS due_at) AS h
                WHERE s.site = $1 AND s.name = h.name
                AND (SELECT head >= h.head AND generation >= s.generation FROM settled_cursors
                    WHERE site = $1 AND subscriber = h.name AND conversation = h.conversation
                ) IS NOT TRUE
                /*postgres AND (SELECT head >= h.head AND generation >= s.generation FROM subscribers
                    WHERE site = $1 AND subscriber = h.name AND conversation = h.conversation
                ) IS NOT TRUE ORDER BY s.name, h.conversation*/
                ON CONFLICT (site, subscriber, conversation) DO UPDATE
                SET head = greatest(c.head, excluded.head),
                    due_at = CASE WHEN c.attempts > 0 AND c.generation >= {CURRENT_GENERATION}
                        THEN c.due_at
                        ELSE least(coalesce(c.due_at, excluded.due_at), excluded.due_at) END
                WHERE c.head < excluded.head OR c.generation < {CURRENT_GENERATION}",
                site,
                as_list(chunk.iter().map(|one| one.subscriber)),
                as_list(chunk.iter().map(|one| one.conversation)),
                as_list(chunk.iter().map(|one| one.head)),
                as_list(chunk.iter().map(|one| one.due_at)),
            );
            self.execute(insert).await?;
        }
        Ok(())
    }

    /// The first time after `now` at which a cursor is due.
    pub(crate) async fn find_next_due_time(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
    ) -> StoreResult<Option<Timestamp>> {
        self.find_first_due_time(site, name, now + Millis::new(1)).await
    }

    pub(crate) async fn find_first_due_time(
        &self,
        site: &SiteId,
        name: &str,
        earliest: Timestamp,
    ) -> StoreResult<Option<Timestamp>> {
        let select = sql!(
            "SELECT due_at FROM {DUE_CURSORS} WHERE {OF_SUBSCRIBER} AND due_at >= $3
            ORDER BY due_at LIMIT 1",
            site,
            name,
            earliest,
        );
        self.fetch_optional(select, Row::read).await
    }

    /// Stores the cursors whose revision has not changed; a missing one has 0. Never lowers a head.
    /// A cursor becomes due at `now` if new events or a replay have arrived since it was read.
    pub(crate) async fn save_cursors(
        &self,
        site: &SiteId,
        name: &str,
        mut updates: Vec<CursorUpdate>,
        now: Timestamp,
    ) -> StoreResult<()> {
        updates.sort_by_key(|update| update.cursor.conversation);
        let may_become_due =
            |u: &CursorUpdate| (!u.keeps_due_time).then_some(u.cursor.conversation);
        let cursors = || updates.iter().map(|update| &update.cursor);
        // An UPDATE needs a join, for which PostgreSQL may read all cursors of the subscriber.
        let update = sql!(
            "INSERT INTO subscribers AS c (site, subscriber, {CURSOR_COLUMNS})
            SELECT $1::text, $2::text, {CURSOR_COLUMNS}
            FROM (SELECT unnest($4::uuid[]) AS conversation, unnest($5::bigint[]) AS seq,
                unnest($6::bigint[]) AS head, unnest($7::bigint[]) AS generation,
                unnest($8::bigint[]) AS revision, unnest($9::bigint[]) AS due_at,
                unnest($10::bigint[]) AS attempts, unnest($11::bigint[]) AS failing_since,
                unnest($12::text[]) AS last_error, unnest($13::boolean[]) AS is_live) AS u
            WHERE revision - 1 = coalesce((SELECT nullif(revision, 0) FROM subscribers
                WHERE {OF_SUBSCRIBER} AND conversation = u.conversation /*postgres FOR UPDATE*/),
                (SELECT revision FROM settled_cursors
                    WHERE {OF_SUBSCRIBER} AND conversation = u.conversation),
                (SELECT 0 FROM subscriptions WHERE site = $1 AND name = $2))
            ON CONFLICT (site, subscriber, conversation) DO UPDATE
            SET seq = excluded.seq, head = greatest(c.head, excluded.head),
                generation = excluded.generation, revision = excluded.revision,
                due_at = CASE WHEN c.conversation = ANY($14)
                        AND (c.head > excluded.head OR excluded.generation < {CURRENT_GENERATION})
                    THEN least(coalesce(excluded.due_at, $3), $3) ELSE excluded.due_at END,
                attempts = excluded.attempts, failing_since = excluded.failing_since,
                last_error = excluded.last_error, is_live = excluded.is_live
            WHERE c.revision IN (0, excluded.revision - 1)",
            site,
            name,
            now,
            as_list(cursors().map(|cursor| cursor.conversation)),
            as_list(cursors().map(|cursor| cursor.seq)),
            as_list(cursors().map(|cursor| cursor.head)),
            as_list(cursors().map(|cursor| cursor.generation)),
            as_list(cursors().map(|cursor| cursor.revision + 1)),
            as_list(cursors().map(|cursor| cursor.due_at)),
            as_list(cursors().map(|cursor| cursor.attempts)),
            as_list(cursors().map(|cursor| cursor.failing_since)),
            as_list(cursors().map(|cursor| &cursor.last_error)),
            as_list(cursors().map(|cursor| cursor.is_live)),
            as_list(updates.iter().map(may_become_due)),
        );
        self.execute(update).await
    }

    /// The heads of live conversations, by their ids. Leaves out failed cursors.
    pub(crate) async fn list_live_cursor_heads(
        &self,
        site: &SiteId,
        name: &str,
        after: Option<ConversationId>,
        limit: u32,
    ) -> StoreResult<Vec<(ConversationId, Seq)>> {
        let select = sql!(
            "SELECT conversation, head FROM subscribers /*sqlite INDEXED BY live_cursors*/
            WHERE {OF_SUBSCRIBER} AND is_live AND conversation > $3 AND attempts = 0
            ORDER BY conversation LIMIT $4",
            site,
            name,
            after.map_or(Uuid::nil(), ConversationId::as_uuid),
            limit,
        );
        self.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await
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

    /// Unlike a count, it costs no more when the backlog grows.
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
                (SELECT due_at FROM {DUE_CURSORS} WHERE {OF_SUBSCRIBER} AND due_at > $3
                    ORDER BY due_at LIMIT 1),
                (SELECT due_at FROM {DUE_CURSORS} WHERE {OF_SUBSCRIBER} AND due_at <= $3
                    ORDER BY due_at LIMIT 1 OFFSET $4)) IS NOT NULL",
            site,
            name,
            now,
            max_due,
        );
        self.fetch_one(select, Row::read).await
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
            "UPDATE subscribers SET seq = greatest(seq, least(head, seq + $4)), due_at = $5,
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

    /// Ends the pause of failed cursors. Their revision stays, so a running call is not repeated.
    pub(crate) async fn make_retries_due(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
    ) -> StoreResult<()> {
        let update = sql!(
            "UPDATE subscribers SET due_at = $3 WHERE {OF_SUBSCRIBER} AND conversation = ANY(ARRAY(
                SELECT conversation FROM {FAILED_CURSORS} WHERE {OF_SUBSCRIBER}
                    AND failing_since IS NOT NULL AND due_at > $3
                LIMIT {ROWS_PER_STEP} /*postgres FOR NO KEY UPDATE SKIP LOCKED*/))",
            site,
            name,
            now,
        );
        self.execute(update).await
    }

    /// Repeats a statement until it changes fewer than `ROWS_PER_STEP` rows. Returns their sum.
    async fn change_in_steps(&self, step: Statement) -> StoreResult<u64> {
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

fn read_subscription(row: &mut Row) -> StoreResult<SiteSubscription> {
    // A position that cannot be read begins the catch-up again, which is harmless.
    let parse_catch_up = |json: String| serde_json::from_str(&json).unwrap_or_default();
    Ok(SiteSubscription {
        name: row.read()?,
        starts_at: row.read()?,
        generation: row.read()?,
        replay_from: row.read()?,
        checked_at: row.read()?,
        catch_up: row.read::<Option<String>>()?.map(parse_catch_up),
    })
}

pub(super) fn read_cursor(row: &mut Row) -> StoreResult<SubscriberCursor> {
    Ok(SubscriberCursor {
        conversation: row.read()?,
        seq: row.read()?,
        head: row.read()?,
        generation: row.read()?,
        revision: row.read()?,
        due_at: row.read()?,
        attempts: row.read()?,
        failing_since: row.read()?,
        last_error: row.read()?,
        is_live: row.read()?,
    })
}

fn read_counts(row: &mut Row) -> StoreResult<CursorCounts> {
    Ok(CursorCounts {
        pending: row.read()?,
        failing: row.read()?,
        stuck: row.read()?,
        oldest_failure: row.read()?,
    })
}
