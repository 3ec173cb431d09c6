//! The interface that erases a conversation from all tables of the courier.

use crate::desk::DeskStoreError;
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, SiteId};

#[async_trait]
pub trait CourierErasure {
    /// Removes everything about the conversation's visitor. Repeating it is harmless. The cursors
    /// stay, because subscribers must still get the event `Erased`.
    async fn erase_courier_data(
        &self,
        site: &SiteId,
        conversation: ConversationId,
    ) -> Result<(), DeskStoreError>;
}
