//! Stores the security notices that have not left yet, and each site's last sender of such notices.

use super::notice::WaitingNotice;
use crate::shared::store::CourierStore;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_store::desk::{Row, StoreResult, as_json};
use frontdesk_desk_store::sql;

/// So many notices are sent at once.
const NOTICES_PER_ROUND: u32 = 16;

impl CourierStore {
    pub(super) async fn put_security_notice(&self, notice: &WaitingNotice) -> StoreResult<()> {
        let upsert = sql!(
            "INSERT INTO security_notices (site, id, due_at, notice) VALUES ($1, $2, $3, $4)
            ON CONFLICT (site, id) DO UPDATE SET due_at = $3, notice = $4",
            notice.site,
            notice.id,
            notice.due_at,
            as_json(notice),
        );
        self.execute(upsert).await
    }

    pub(super) async fn delete_security_notice(&self, notice: &WaitingNotice) -> StoreResult<()> {
        let delete = sql!(
            "DELETE FROM security_notices WHERE site = $1 AND id = $2",
            notice.site,
            notice.id
        );
        self.execute(delete).await
    }

    /// The site's newest notices that are not due yet.
    pub(super) async fn list_upcoming_notices(
        &self,
        site: &SiteId,
        now: Timestamp,
    ) -> StoreResult<Vec<WaitingNotice>> {
        let select = sql!(
            "SELECT notice FROM security_notices WHERE site = $1 AND due_at > $2
            ORDER BY id DESC LIMIT $3",
            site,
            now,
            NOTICES_PER_ROUND,
        );
        self.fetch_all(select, Row::read_json).await
    }

    /// The notices of all sites that are due first.
    pub(super) async fn list_next_notices(&self) -> StoreResult<Vec<WaitingNotice>> {
        let select =
            sql!("SELECT notice FROM security_notices ORDER BY due_at LIMIT $1", NOTICES_PER_ROUND);
        self.fetch_all(select, Row::read_json).await
    }

    pub(super) async fn put_notice_sender(
        &self,
        site: &SiteId,
        sender: &EmailAddress,
    ) -> StoreResult<()> {
        let upsert = sql!(
            "INSERT INTO security_notice_senders (site, sender) VALUES ($1, $2)
            ON CONFLICT (site) DO UPDATE SET sender = $2",
            site,
            sender.as_str(),
        );
        self.execute(upsert).await
    }

    pub(super) async fn find_notice_sender(
        &self,
        site: &SiteId,
    ) -> StoreResult<Option<EmailAddress>> {
        let select = sql!("SELECT sender FROM security_notice_senders WHERE site = $1", site);
        self.fetch_optional(select, Row::read_name).await
    }
}
