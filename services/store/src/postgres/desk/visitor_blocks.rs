//! Blocked visitors. Repeating a change is harmless, so a lost answer is not checked.

use super::row_decoding::damaged_error;
use super::{PostgresDesk, map_constraint_violation};
use crate::desk::DeskStoreError;
use crate::people::{VisitorBlockRemoval, VisitorBlockStore};
use crate::postgres::connection_pool::QueryParams;
use async_trait::async_trait;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::limits::visitor_block::VisitorBlockRecord;
use frontdesk_core::time::Timestamp;
use tokio_postgres::Row;

const PUT_BLOCK: &str = "INSERT INTO visitor_blocks (site, visitor, created_at, ends_at, details)
    VALUES ($1, $2, $3, $4, $5)
    ON CONFLICT (site, visitor) DO UPDATE SET created_at = $3, ends_at = $4, details = $5";
const SELECT_BLOCK: &str = "SELECT visitor, created_at, ends_at, details FROM visitor_blocks
    WHERE site = $1 AND visitor = $2 AND ends_at > $3";
const SELECT_BLOCKS: &str = "SELECT visitor, created_at, ends_at, details FROM visitor_blocks
    WHERE site = $1 AND ends_at > $2 ORDER BY created_at DESC, visitor LIMIT $3";
const DELETE_BLOCKS: &str = "DELETE FROM visitor_blocks
    WHERE site = $1 AND (visitor = $2 OR ends_at <= $3 OR created_at <= $4)";

#[async_trait]
impl VisitorBlockStore for PostgresDesk {
    async fn put_visitor_block(&self, block: VisitorBlockRecord) -> Result<(), DeskStoreError> {
        let params: QueryParams<'_> = &[
            &block.site.as_str(),
            &block.visitor.as_uuid(),
            &block.created_at.as_millis().cast_signed(),
            &block.ends_at.as_millis().cast_signed(),
            &serde_json::to_string(&block.details).map_err(damaged_error)?,
        ];
        let added = self.pool.query_row(PUT_BLOCK, params).await;
        added.map(drop).map_err(|failure| map_constraint_violation(failure, "block"))
    }

    async fn find_visitor_block(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        now: Timestamp,
    ) -> Result<Option<VisitorBlockRecord>, DeskStoreError> {
        let params: QueryParams<'_> =
            &[&site.as_str(), &visitor.as_uuid(), &now.as_millis().cast_signed()];
        let found = self.query_row(SELECT_BLOCK, params).await?;
        found.map(|row| block_from_row(site, &row)).transpose()
    }

    async fn list_visitor_blocks(
        &self,
        site: &SiteId,
        now: Timestamp,
        limit: u32,
    ) -> Result<Vec<VisitorBlockRecord>, DeskStoreError> {
        let params: QueryParams<'_> =
            &[&site.as_str(), &now.as_millis().cast_signed(), &i64::from(limit)];
        let rows = self.query_rows(SELECT_BLOCKS, params).await?;
        rows.iter().map(|row| block_from_row(site, row)).collect()
    }

    async fn remove_visitor_blocks(
        &self,
        site: &SiteId,
        removal: VisitorBlockRemoval,
    ) -> Result<(), DeskStoreError> {
        let (visitor, ended_at, created_until) = removal.sql_parameters();
        let visitor = visitor.map(|visitor| visitor.as_uuid());
        let params: QueryParams<'_> = &[&site.as_str(), &visitor, &ended_at, &created_until];
        self.query_rows(DELETE_BLOCKS, params).await.map(drop)
    }
}

fn block_from_row(site: &SiteId, row: &Row) -> Result<VisitorBlockRecord, DeskStoreError> {
    let time = |n: usize| Timestamp::from_millis(row.get::<_, i64>(n).cast_unsigned());
    Ok(VisitorBlockRecord {
        site: site.clone(),
        visitor: VisitorId::from_uuid(row.get(0)),
        created_at: time(1),
        ends_at: time(2),
        details: serde_json::from_str(row.get(3)).map_err(damaged_error)?,
    })
}
