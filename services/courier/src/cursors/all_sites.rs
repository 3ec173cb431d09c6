//! The statements that ask about the cursors of all sites at once. None of them reads a row of a site
//! that has nothing waiting, because most of ten thousand sites have not.

use super::records::{CursorCounts, ScanProgress};
use super::store::{DUE_CURSORS, FAILED_CURSORS, read_counts};
use crate::shared::store::CourierStore;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::desk::{Row, StoreResult, as_json};
use frontdesk_desk_store::sql;
use std::collections::BTreeSet;

/// Jumps through the index from one site to the next, however long their backlogs are.
const SITES_WITH_TIMERS: &str = "WITH RECURSIVE found (id) AS (
        SELECT min(site) FROM cursors /*sqlite INDEXED BY due_cursors*/ WHERE due_at IS NOT NULL
        UNION ALL SELECT (SELECT min(site) FROM cursors /*sqlite INDEXED BY due_cursors*/
            WHERE due_at IS NOT NULL AND site > found.id) FROM found WHERE id IS NOT NULL)
    SELECT id FROM found";

impl CourierStore {
    /// The sites and names of the subscribers that have a cursor which is due by this time. It reads
    /// one row of each subscriber.
    pub(crate) async fn list_due_subscribers(
        &self,
        now: Timestamp,
    ) -> StoreResult<Vec<(SiteId, String)>> {
        let select = sql!(
            "SELECT site, name FROM subscriptions AS s WHERE site = ANY(ARRAY({SITES_WITH_TIMERS}))
                AND (SELECT due_at FROM {DUE_CURSORS} WHERE site = s.site AND subscriber = s.name
                    AND due_at IS NOT NULL ORDER BY due_at LIMIT 1) <= $1",
            now,
        );
        self.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await
    }

    /// The sites with a replay, with a failed cursor, or of which Health says that they are behind.
    pub(crate) async fn list_sites_to_check(&self) -> StoreResult<BTreeSet<SiteId>> {
        let select = sql!(
            "SELECT site FROM subscriptions WHERE replay_from IS NOT NULL
            UNION SELECT site FROM {FAILED_CURSORS} WHERE failing_since IS NOT NULL
            UNION SELECT scope FROM health_entries
                WHERE failures > 0 AND kind = 'processing' AND scope <> ''"
        );
        Ok(self.fetch_all(select.long_read(), Row::read).await?.into_iter().collect())
    }

    /// The site with the oldest failure comes first.
    pub(crate) async fn list_sites_with_failures(&self, name: &str) -> StoreResult<Vec<SiteId>> {
        let select = sql!(
            "SELECT site FROM {FAILED_CURSORS} WHERE subscriber = $1 AND failing_since IS NOT NULL
            GROUP BY site ORDER BY min(failing_since)",
            name
        );
        self.fetch_all(select.long_read(), Row::read).await
    }

    pub(crate) async fn count_cursors_of_all_sites(
        &self,
        name: &str,
        now: Timestamp,
    ) -> StoreResult<CursorCounts> {
        let select = sql!(
            "SELECT (SELECT count(*) FROM {DUE_CURSORS}
                    WHERE subscriber = $1 AND due_at <= $2 AND attempts = 0),
                count(due_at), count(*) - count(due_at), min(failing_since)
            FROM {FAILED_CURSORS} WHERE subscriber = $1 AND failing_since IS NOT NULL",
            name,
            now,
        );
        self.fetch_one(select.long_read(), read_counts).await
    }

    /// Leaves out the sites whose lists have not changed since `from`, and returns the others.
    pub(super) async fn start_replay_in_all_sites(
        &self,
        name: &str,
        from: Timestamp,
    ) -> StoreResult<Vec<SiteId>> {
        // A site that has rested since before the subscriber was added does not have it yet.
        let upsert = sql!(
            "INSERT INTO subscriptions AS s (site, name, starts_at, replays, replay_from, replay_progress)
            SELECT site, $1, $2, 1, $2, $3 FROM inbox_clocks WHERE changed_at >= $4
            ON CONFLICT (site, name) DO UPDATE SET replays = s.replays + 1, replay_progress = $3,
                replay_from = least(coalesce(s.replay_from, $2::bigint), $2::bigint)
            RETURNING site",
            name,
            from,
            as_json(&ScanProgress::default()),
            from.as_millis().saturating_mul(1_000),
        );
        self.fetch_all(upsert, Row::read).await
    }
}
