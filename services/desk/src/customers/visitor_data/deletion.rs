//! Deletes the rows of conversations that were erased seven days ago. Each step may be repeated:
//!
//! 1. A mark is stored, after which lists and reports reject late writes, and imports skip the id.
//! 2. The features delete their rows, and reports merge the shares into anonymous ones.
//! 3. The journal deletes its rows.
//! 4. The row in the lists is deleted.
//!
//! The row in the lists shows that the courier has seen the erasure, and the conversation is found
//! by it. It goes last, so a deletion that fails is found again.

use super::service::VisitorDataService;
use crate::shared::error::DeskError;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::channels::messengers::CHANNEL_PATIENCE;
use frontdesk_desk_store::desk::{Row, as_list};
use frontdesk_desk_store::sql;

/// During this time, webhooks and the list of changes report the erasure, and the conversation
/// rejects repeated messages. Messengers repeat for longest.
const DELETION_DELAY: Millis = CHANNEL_PATIENCE;
const DELETIONS_PER_PAGE: usize = 500;
/// On SQLite, an append may have to wait for one step.
pub(super) const DELETIONS_PER_STEP: usize = 16;

impl VisitorDataService {
    /// `after` and the result are values of the column `changed_at`. `None` follows the last page.
    pub(super) async fn delete_erased_page(
        &self,
        site: &SiteId,
        after: u64,
        now: Timestamp,
    ) -> Result<Option<u64>, DeskError> {
        let select = sql!(
            "SELECT changed_at, conversation FROM inbox /*sqlite INDEXED BY inbox_erased*/
            WHERE site = $1 AND phase = 'erased' AND changed_at > $2 AND changed_at <= $3
            ORDER BY changed_at LIMIT {DELETIONS_PER_PAGE}",
            site,
            after,
            (now - DELETION_DELAY).as_millis() * 1_000
        );
        let rows: Vec<(u64, ConversationId)> =
            self.desk.store.fetch_all(select, |row| Ok((row.read()?, row.read()?))).await?;

        if !rows.is_empty() {
            let ids = Vec::from_iter(rows.iter().map(|(_, id)| *id));
            let ids = self.catalog.select_deletable(site, ids).await?;
            self.delete_conversations(site, &ids, now).await?;
        }
        Ok(rows.get(DELETIONS_PER_PAGE - 1).map(|(changed_at, _)| *changed_at))
    }

    async fn delete_conversations(
        &self,
        site: &SiteId,
        ids: &[ConversationId],
        now: Timestamp,
    ) -> Result<(), DeskError> {
        let store = &self.desk.store;
        self.catalog.delete_kept_rows(site, ids, now).await?;

        // A review takes its queue and its tags from the share of its conversation.
        let select = sql!(
            "SELECT conversation FROM reviews WHERE site = $1 AND conversation = ANY($2)",
            site,
            as_list(ids)
        );
        let reviewed: Vec<ConversationId> = store.fetch_all(select, Row::read).await?;
        let unreviewed = Vec::from_iter(ids.iter().copied().filter(|id| !reviewed.contains(id)));
        store.merge_report_shares(site, &unreviewed).await?;

        let mut kept = Vec::new();
        for step in ids.chunks(DELETIONS_PER_STEP) {
            kept.extend(self.sessions.delete_erased_conversations(step.to_vec()).await?);
        }

        // `|| ''` leaves only the primary key to the planner.
        let delete = sql!(
            "DELETE FROM inbox WHERE site || '' = $1 AND conversation = ANY($2) AND phase || '' = 'erased'",
            site,
            as_list(ids.iter().filter(|id| !kept.contains(*id)))
        );
        Ok(store.execute(delete).await?)
    }
}
