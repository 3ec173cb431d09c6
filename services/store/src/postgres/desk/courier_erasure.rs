//! Erases a conversation from all tables of the courier.

use super::PostgresDesk;
use crate::courier_erasure::CourierErasure;
use crate::desk::DeskStoreError;
use crate::mail::MailStore as _;
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, SiteId};

#[async_trait]
impl CourierErasure for PostgresDesk {
    async fn erase_courier_data(
        &self,
        site: &SiteId,
        conversation: ConversationId,
    ) -> Result<(), DeskStoreError> {
        self.remove_sent_mails(conversation).await?;
        self.erase_index_entry(site, conversation).await?;
        Ok(())
    }
}
