//! Moves idle cursors to `settled_cursors`, so that the busy table stays small, and reads both
//! tables as one. A raised head never copies a settled cursor, because it could miss one that is
//! moving. It leaves a row with the revision 0, which the reader completes.
//!
//! PostgreSQL vacuums a table only after a fifth of its rows have changed, so a few busy rows among
//! millions of old ones would leave their dead versions behind for a long time. A cursor therefore
//! moves after the site's next check if nothing is due for it, and a site without busy cursors
//! wakes none of its subscribers. For the same reason the tables `conversations` and `inbox` each
//! have a partition for unresolved rows, where SQLite has partial indexes.

use super::records::SubscriberCursor;
use super::store::{CURSOR_COLUMNS, DUE_CURSORS, OF_SUBSCRIBER, ROWS_PER_STEP, read_cursor};
use crate::store::CourierStore;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::desk::{Row, StoreResult, as_list};
use frontdesk_desk_store::sql;
use std::collections::BTreeMap;

const POSITION: &str = "conversation, seq, head, generation, revision";
const IS_IDLE: &str = "due_at IS NULL AND failing_since IS NULL AND NOT is_live";
const REPLACE_POSITION: &str = "ON CONFLICT (site, subscriber, conversation) DO UPDATE
    SET seq = excluded.seq, head = excluded.head, generation = excluded.generation,
        revision = excluded.revision";

impl CourierStore {
    pub(crate) async fn find_cursors(
        &self,
        site: &SiteId,
        name: &str,
        conversations: &[ConversationId],
    ) -> StoreResult<BTreeMap<ConversationId, SubscriberCursor>> {
        let mut found = BTreeMap::new();
        if conversations.is_empty() {
            return Ok(found);
        }

        // With `= ANY`, PostgreSQL may read all cursors of the subscriber.
        const IS_WANTED: &str = "conversation = /*sqlite $3*/ /*postgres wanted*/";
        let select = sql!(
            "/*postgres SELECT c.* FROM unnest($3::uuid[]) AS wanted, LATERAL (*/
            SELECT {CURSOR_COLUMNS} FROM subscribers WHERE {OF_SUBSCRIBER} AND {IS_WANTED}
            UNION ALL SELECT {POSITION}, NULL, 0, NULL, NULL, false FROM settled_cursors
            WHERE {OF_SUBSCRIBER} AND {IS_WANTED} /*postgres LIMIT 2) AS c*/",
            site,
            name,
            as_list(conversations),
        );
        for cursor in self.fetch_all(select, read_cursor).await? {
            let id = cursor.conversation;
            let merged = found.remove(&id).into_iter().fold(cursor, SubscriberCursor::merged_with);
            found.insert(id, merged);
        }
        Ok(found)
    }

    async fn add_settled_positions(
        &self,
        site: &SiteId,
        name: &str,
        cursors: Vec<SubscriberCursor>,
    ) -> StoreResult<Vec<SubscriberCursor>> {
        let raised = cursors.iter().filter(|cursor| cursor.revision == 0);
        let ids = Vec::from_iter(raised.map(|cursor| cursor.conversation));
        let mut whole = self.find_cursors(site, name, &ids).await?;
        Ok(cursors.into_iter().map(|one| whole.remove(&one.conversation).unwrap_or(one)).collect())
    }

    /// Returns whether more may be left. Only the subscriber's lane may call it: a save at the same
    /// time could be rejected, and its call repeated.
    pub(crate) async fn settle_idle_cursors(&self, site: &SiteId, name: &str) -> StoreResult<bool> {
        let copy = sql!(
            "INSERT INTO settled_cursors (site, subscriber, {POSITION})
            SELECT site, subscriber, {POSITION} FROM subscribers WHERE {OF_SUBSCRIBER} AND {IS_IDLE}
            ORDER BY conversation LIMIT {ROWS_PER_STEP} {REPLACE_POSITION}
            WHERE settled_cursors.revision <= excluded.revision",
            site,
            name,
        );
        let copied = self.count_changed_rows(copy).await?;
        if copied == 0 {
            return Ok(false);
        }

        let delete = sql!(
            "DELETE FROM subscribers AS c WHERE {OF_SUBSCRIBER} AND {IS_IDLE}
            AND conversation <= (SELECT conversation FROM (SELECT conversation FROM subscribers
                    WHERE {OF_SUBSCRIBER} AND {IS_IDLE} ORDER BY conversation LIMIT $3) AS copied
                ORDER BY conversation DESC LIMIT 1)
            AND revision = (SELECT revision FROM settled_cursors
                WHERE {OF_SUBSCRIBER} AND conversation = c.conversation)",
            site,
            name,
            copied,
        );
        self.execute(delete).await?;
        Ok(copied == ROWS_PER_STEP as u64)
    }

    /// The subscribers that catch up, or have a cursor that is not settled.
    pub(crate) async fn list_busy_subscribers(&self, site: &SiteId) -> StoreResult<Vec<String>> {
        let select = sql!(
            "SELECT name FROM subscriptions WHERE site = $1 AND (catch_up IS NOT NULL
                OR (SELECT true FROM subscribers WHERE site = $1 AND subscriber = name LIMIT 1))",
            site,
        );
        self.fetch_all(select, Row::read).await
    }

    pub(crate) async fn list_due_cursors(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
        limit: u32,
    ) -> StoreResult<Vec<SubscriberCursor>> {
        let select = sql!(
            "SELECT {CURSOR_COLUMNS} FROM {DUE_CURSORS} WHERE {OF_SUBSCRIBER} AND due_at <= $3
            ORDER BY due_at LIMIT $4",
            site,
            name,
            now,
            limit,
        );
        let due = self.fetch_all(select, read_cursor).await?;
        self.add_settled_positions(site, name, due).await
    }
}
