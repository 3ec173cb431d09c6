//! Merges the shares of deleted conversations into one for each quarter of an hour. It must never
//! change a sum.

use crate::desk::as_list;
use crate::desk::database::DeskDatabase;
use crate::desk::error::{DeskStoreError, StoreResult, damaged_report_error};
use crate::sql;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::reports::statistics::{SHARE_SPAN, SUM_SPANS, SumPeriod, merge_cells};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Stands for the conversation of a merged share. Its `head` counts the merges.
pub const MERGED_SHARES: ConversationId = ConversationId::from_uuid(Uuid::max());

const IN_QUARTER: &str = "report_shares
    WHERE site || '' = $1 AND conversation = ANY($2) AND began_at >= $3 AND began_at < $4";

impl DeskDatabase {
    /// The conversations must be marked as deleted, so that their shares are not stored again.
    pub async fn merge_report_shares(
        &self,
        site: &SiteId,
        conversations: &[ConversationId],
    ) -> StoreResult<()> {
        // `site || ''` hides the primary key, which would read all shares of the site.
        let select = sql!(
            "SELECT began_at, conversation FROM report_shares
            WHERE site || '' = $1 AND conversation = ANY($2)",
            site,
            as_list(conversations)
        );
        let shares: Vec<(Timestamp, ConversationId)> =
            self.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await?;

        let mut by_quarter = BTreeMap::<_, BTreeSet<_>>::new();
        for (began_at, id) in shares {
            by_quarter.entry(SumPeriod::containing(began_at, SHARE_SPAN)).or_default().insert(id);
        }
        for (quarter, ids) in by_quarter {
            while !self.try_to_merge_quarter(site, quarter, &ids).await? {}
        }
        Ok(())
    }

    /// False if another process has merged shares of this quarter meanwhile.
    async fn try_to_merge_quarter(
        &self,
        site: &SiteId,
        quarter: SumPeriod,
        ids: &BTreeSet<ConversationId>,
    ) -> StoreResult<bool> {
        let select = sql!(
            "SELECT conversation, head, cells FROM {IN_QUARTER}",
            site,
            as_list(ids.iter().copied().chain([MERGED_SHARES])),
            quarter.start,
            quarter.end()
        );
        let shares: Vec<(ConversationId, u64, Vec<u8>)> =
            self.fetch_all(select, |row| Ok((row.read()?, row.read()?, row.read()?))).await?;
        let merges =
            shares.iter().find(|(id, ..)| *id == MERGED_SHARES).map_or(0, |(_, head, _)| *head);
        let cells = Vec::from_iter(shares.into_iter().flat_map(|(.., cells)| cells));

        // A renewal that reads the shares in pages right now may miss some, so it must not be stored.
        let reject_renewal = |span| {
            let period = SumPeriod::containing(quarter.start, span);
            sql!(
                "UPDATE stale_report_periods SET token = $4
                WHERE site = $1 AND span = $2 AND starts_at = $3",
                site,
                period.span.get(),
                period.start,
                rand::random::<i64>()
            )
        };
        let put_merged = sql!(
            "INSERT INTO report_shares (site, began_at, conversation, head, cells)
            VALUES ($1, $2, $3, $4, $5) ON CONFLICT (site, began_at, conversation)
            DO UPDATE SET head = excluded.head, cells = excluded.cells
            WHERE report_shares.head + 1 = excluded.head",
            site,
            quarter.start,
            MERGED_SHARES,
            merges + 1,
            merge_cells(&cells).ok_or_else(damaged_report_error)?
        );
        let delete =
            sql!("DELETE FROM {IN_QUARTER}", site, as_list(ids), quarter.start, quarter.end());

        let mut statements = Vec::from_iter(SUM_SPANS.into_iter().rev().map(reject_renewal));
        statements.extend([put_merged.or_missing("share"), delete]);
        match self.transaction(statements).await {
            Err(DeskStoreError::Missing(_)) => Ok(false),
            result => result.map(|_| true),
        }
    }
}
