//! The interface of the records that let the courier read each mail once.
//!
//! A record has only a hash and a conversation's id, as the erased journal has. It outlasts an
//! erasure, because a mail that is read again would otherwise bring the erased words back.

use crate::desk::DeskStoreError;
use async_trait::async_trait;
use frontdesk_core::ids::{ClientMsgId, ConversationId, SiteId};
use frontdesk_core::incoming_mail::MailboxCursor;
use frontdesk_core::time::Timestamp;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IncomingMailRecord {
    pub conversation: ConversationId,
    /// Whether the conversation is known to have the mail.
    pub is_appended: bool,
}

#[async_trait]
pub trait IncomingMailStore {
    /// Returns the stored record: the first conversation stays, and `is_appended` never becomes
    /// false again. Also removes the site's records that are older than `MAIL_MEMORY`.
    ///
    /// # Errors
    /// `Missing` if the site does not exist.
    async fn record_incoming_mail(
        &self,
        site: &SiteId,
        mail: &ClientMsgId,
        record: IncomingMailRecord,
        now: Timestamp,
    ) -> Result<IncomingMailRecord, DeskStoreError>;

    async fn find_incoming_mail(
        &self,
        site: &SiteId,
        mail: &ClientMsgId,
    ) -> Result<Option<IncomingMailRecord>, DeskStoreError>;

    /// `mailbox` names the account and the folder, without a password.
    async fn put_mailbox_cursor(
        &self,
        mailbox: &str,
        cursor: MailboxCursor,
    ) -> Result<(), DeskStoreError>;

    async fn find_mailbox_cursor(
        &self,
        mailbox: &str,
    ) -> Result<Option<MailboxCursor>, DeskStoreError>;
}

/// Records from before this time are removed, in milliseconds.
pub(crate) fn oldest_remembered_millis(now: Timestamp) -> i64 {
    now.as_millis().saturating_sub(frontdesk_core::incoming_mail::MAIL_MEMORY.get()).cast_signed()
}
