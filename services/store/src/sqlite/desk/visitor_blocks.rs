//! Blocked visitors.

use super::{SqliteDesk, WAL_TRUNCATE_TIMEOUT, map_constraint_violation};
use crate::desk::DeskStoreError;
use crate::people::{VisitorBlockRemoval, VisitorBlockStore};
use crate::sqlite::database_file::{retry_wal_truncation, truncate_wal};
use crate::sqlite::error::invalid_column_error;
use async_trait::async_trait;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::limits::visitor_block::VisitorBlockRecord;
use frontdesk_core::time::Timestamp;
use rusqlite::{OptionalExtension as _, Row, params};
use uuid::Uuid;

const PUT_BLOCK: &str = "INSERT OR REPLACE INTO visitor_blocks
    (site, visitor, created_at, ends_at, details) VALUES (?1, ?2, ?3, ?4, ?5)";
const SELECT_BLOCK: &str = "SELECT visitor, created_at, ends_at, details FROM visitor_blocks
    WHERE site = ?1 AND visitor = ?2 AND ends_at > ?3";
const SELECT_BLOCKS: &str = "SELECT visitor, created_at, ends_at, details FROM visitor_blocks
    WHERE site = ?1 AND ends_at > ?2 ORDER BY created_at DESC, visitor LIMIT ?3";
/// No query finds a cleared row, because it has ended.
const CLEAR_BLOCKS: &str = "UPDATE visitor_blocks SET ends_at = 0, details = ''
    WHERE site = ?1 AND (visitor = ?2 OR ends_at <= ?3 OR created_at <= ?4)";
const DELETE_CLEARED_BLOCKS: &str = "DELETE FROM visitor_blocks WHERE site = ?1 AND ends_at = 0
    AND (visitor = ?2 OR ends_at <= ?3 OR created_at <= ?4)";

impl SqliteDesk {
    /// Returns the number of changed rows.
    async fn change_selected_blocks(
        &self,
        statement: &'static str,
        site: &SiteId,
        removal: VisitorBlockRemoval,
    ) -> Result<usize, DeskStoreError> {
        let (site, (visitor, ended_at, created_until)) = (site.clone(), removal.sql_parameters());
        let visitor = visitor.map(|visitor| *visitor.as_bytes());
        self.run_query_on_thread(move |connection| {
            let parameters = params![site.as_str(), visitor, ended_at, created_until];
            connection.prepare_cached(statement)?.execute(parameters)
        })
        .await
    }
}

#[async_trait]
impl VisitorBlockStore for SqliteDesk {
    async fn put_visitor_block(&self, block: VisitorBlockRecord) -> Result<(), DeskStoreError> {
        self.run_change_on_thread(move |connection| {
            let details = serde_json::to_string(&block.details)
                .map_err(|e| rusqlite::Error::ToSqlConversionFailure(Box::new(e)))?;
            let added = connection.prepare_cached(PUT_BLOCK)?.execute(params![
                block.site.as_str(),
                block.visitor.as_bytes(),
                block.created_at.as_millis().cast_signed(),
                block.ends_at.as_millis().cast_signed(),
                details,
            ]);
            map_constraint_violation(added.map(drop), "block", "site")
        })
        .await
    }

    async fn find_visitor_block(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        now: Timestamp,
    ) -> Result<Option<VisitorBlockRecord>, DeskStoreError> {
        let (site, now) = (site.clone(), now.as_millis().cast_signed());
        self.run_query_on_thread(move |connection| {
            connection
                .prepare_cached(SELECT_BLOCK)?
                .query_row(params![site.as_str(), visitor.as_bytes(), now], |row| {
                    block_from_row(&site, row)
                })
                .optional()
        })
        .await
    }

    async fn list_visitor_blocks(
        &self,
        site: &SiteId,
        now: Timestamp,
        limit: u32,
    ) -> Result<Vec<VisitorBlockRecord>, DeskStoreError> {
        let (site, now) = (site.clone(), now.as_millis().cast_signed());
        self.run_query_on_thread(move |connection| {
            connection
                .prepare_cached(SELECT_BLOCKS)?
                .query_map(params![site.as_str(), now, limit], |row| block_from_row(&site, row))?
                .collect()
        })
        .await
    }

    async fn remove_visitor_blocks(
        &self,
        site: &SiteId,
        removal: VisitorBlockRemoval,
    ) -> Result<(), DeskStoreError> {
        // The rows are deleted last. If the log keeps their texts, a repeated call finds them.
        if self.change_selected_blocks(CLEAR_BLOCKS, site, removal).await? > 0 {
            let truncate = |wait| self.run_query_on_thread(move |c| truncate_wal(c, wait));
            retry_wal_truncation(WAL_TRUNCATE_TIMEOUT, truncate).await?;
            self.change_selected_blocks(DELETE_CLEARED_BLOCKS, site, removal).await?;
        }
        Ok(())
    }
}

fn block_from_row(site: &SiteId, row: &Row<'_>) -> rusqlite::Result<VisitorBlockRecord> {
    let time = |n: usize| row.get(n).map(|at: i64| Timestamp::from_millis(at.cast_unsigned()));
    let details: String = row.get(3)?;
    Ok(VisitorBlockRecord {
        site: site.clone(),
        visitor: VisitorId::from_uuid(Uuid::from_bytes(row.get(0)?)),
        created_at: time(1)?,
        ends_at: time(2)?,
        details: serde_json::from_str(&details).map_err(|e| invalid_column_error(3, e))?,
    })
}
