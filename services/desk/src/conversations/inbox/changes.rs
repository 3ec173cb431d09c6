//! Reads the rows that keep a `ListIndex` current, and keeps the indexes that answer API calls.

use crate::shared::feature_deps::FeatureDeps;
use crate::shared::store::DeskStore;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::conversations::inbox::{ListChanges, ListCursor, ListIndex, RowSlice};
use frontdesk_desk_store::desk::{
    COMPANY_OF_INBOX_ROW, INDEXED_ROW_COLUMNS, Row, StoreResult, read_indexed_row,
};
use frontdesk_desk_store::sql;
use frontdesk_runtime::Job;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, OwnedMutexGuard};

const ROWS_PER_READ: usize = if cfg!(test) { 20 } else { 2_000 };
/// About 40 MB. The SQL answers for a larger backlog.
const MAX_CACHED_ROWS: usize = 200_000;
/// An index is dropped after one whole interval without a call.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(30);

impl DeskStore {
    /// The time of the site's last change, in microseconds.
    pub(super) async fn read_list_clock(&self, site: &SiteId) -> StoreResult<i64> {
        let clock = sql!("SELECT changed_at FROM inbox_clocks WHERE site = $1", site);
        Ok(self.fetch_optional(clock, Row::read::<i64>).await?.unwrap_or(0))
    }

    /// Each query reads a short range of one index, so none waits with the long reads.
    pub(crate) async fn read_list_changes(
        &self,
        site: &SiteId,
        cursor: ListCursor,
    ) -> StoreResult<ListChanges> {
        let changed_until = self.read_list_clock(site).await?;
        let mut changes = ListChanges { changed_until, ..ListChanges::default() };

        if let Some(after) = cursor.changed_after.filter(|after| *after < changed_until) {
            let select = sql!(
                "SELECT {COMPANY_OF_INBOX_ROW}, {INDEXED_ROW_COLUMNS}
                FROM inbox /*sqlite INDEXED BY inbox_changes*/
                WHERE site = $1 AND changed_at > $2 AND changed_at <= $3
                ORDER BY changed_at LIMIT {ROWS_PER_READ}",
                site,
                after,
                changed_until
            );
            changes.rows = self.fetch_all(select, read_indexed_row).await?;
            if let Some((_, last)) = changes.rows.get(ROWS_PER_READ - 1) {
                changes.changed_until = last.changed_at;
                changes.has_more = true;
            }
        }

        if let Some(after) = cursor.slice_after {
            let select = sql!(
                "SELECT {COMPANY_OF_INBOX_ROW}, {INDEXED_ROW_COLUMNS}
                FROM inbox /*sqlite INDEXED BY inbox_unresolved*/
                WHERE site = $1 AND is_unresolved AND conversation > $2
                ORDER BY conversation LIMIT {ROWS_PER_READ}",
                site,
                after
            );
            let rows = self.fetch_all(select, read_indexed_row).await?;
            let until = rows.get(ROWS_PER_READ - 1).map(|(id, _)| *id);
            changes.slice = Some(RowSlice { rows, until });
        }
        Ok(changes)
    }
}

/// The indexes of the sites whose lists were called lately.
#[derive(Default)]
pub(crate) struct CachedListIndexes(parking_lot::Mutex<BTreeMap<SiteId, CachedListIndex>>);

struct CachedListIndex {
    index: Arc<Mutex<ListIndex>>,
    /// Since the last cleanup.
    is_used: bool,
}

impl CachedListIndexes {
    /// `None` if the SQL must answer. Each call loads one slice, so a rare caller never pays for a
    /// large backlog.
    pub(super) async fn lock_current_index(
        &self,
        store: &DeskStore,
        site: &SiteId,
    ) -> StoreResult<Option<OwnedMutexGuard<ListIndex>>> {
        let (index, is_first_use) = self.mark_as_used(site);
        let mut index = index.lock_owned().await;
        if index.has_overflowed() {
            return Ok(None);
        }
        if is_first_use {
            index.forget_unused_parts();
        }

        let changes = store.read_list_changes(site, index.next_cursor(is_first_use)).await?;
        let is_current = !changes.has_more;
        index.apply_changes(changes);
        Ok((is_current && index.is_loaded() && !index.has_overflowed()).then_some(index))
    }

    /// Also returns whether this is the first use since the last cleanup.
    fn mark_as_used(&self, site: &SiteId) -> (Arc<Mutex<ListIndex>>, bool) {
        let mut sites = self.0.lock();
        let cached = sites.entry(site.clone()).or_insert_with(|| CachedListIndex {
            index: Arc::new(Mutex::new(ListIndex::new(MAX_CACHED_ROWS))),
            is_used: false,
        });
        (cached.index.clone(), !std::mem::replace(&mut cached.is_used, true))
    }
}

pub(super) fn create_cleanup_job(_: FeatureDeps, indexes: Arc<CachedListIndexes>) -> Job {
    Job::every("desk.list_cleanup", CLEANUP_INTERVAL, move || {
        indexes.0.lock().retain(|_, cached| std::mem::take(&mut cached.is_used));
        std::future::ready(())
    })
}
