//! The interface of the links that open a conversation.

use crate::desk::DeskStoreError;
use async_trait::async_trait;
use frontdesk_core::identity::conversation_link::ConversationLink;
use frontdesk_core::identity::password_link::LinkTokenHash;
use frontdesk_core::time::Timestamp;

/// Each new link removes at most this many expired ones, so that no call takes long.
pub(crate) const MAX_REMOVED_LINKS: i64 = 16;

#[async_trait]
pub trait ConversationLinkStore {
    /// Adds a link, and removes some links of any site that have expired at `now`.
    ///
    /// # Errors
    /// `Missing` if the site does not exist.
    async fn add_conversation_link(
        &self,
        secret_hash: LinkTokenHash,
        link: ConversationLink,
        now: Timestamp,
    ) -> Result<(), DeskStoreError>;

    /// May return a link that has expired.
    async fn find_conversation_link(
        &self,
        secret_hash: LinkTokenHash,
    ) -> Result<Option<ConversationLink>, DeskStoreError>;
}
