//! The interface of the records that let the courier read each mail once.
//!
//! A record has only a hash and a conversation's id, as the erased journal has. It outlasts an
//! erasure, because a mail that is read again would otherwise bring the erased words back.

use crate::desk::DeskStoreError;
use async_trait::async_trait;
use frontdesk_core::ids::{ClientMsgId, ConversationId, SiteId};
use frontdesk_core::mail::incoming::MailboxCursor;
use frontdesk_core::time::Timestamp;
use std::ops::RangeInclusive;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IncomingMailRecord {
    pub conversation: ConversationId,
    /// Whether the conversation is known to have the mail.
    pub is_appended: bool,
}

/// A mail that the cursor has passed. It waits until its site is below its limit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PostponedMail {
    pub uid: u32,
    pub site: SiteId,
    /// The cursor's time before this mail. After a renumbering, reading resumes from this time.
    pub handled_until: Timestamp,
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

    /// Changes nothing if the mailbox already has a postponed mail with this UID.
    async fn add_postponed_mail(
        &self,
        mailbox: &str,
        mail: PostponedMail,
    ) -> Result<(), DeskStoreError>;

    /// The first mails of each site, ordered by site and UID.
    async fn list_postponed_mails(
        &self,
        mailbox: &str,
        limit_per_site: u32,
    ) -> Result<Vec<PostponedMail>, DeskStoreError>;

    async fn remove_postponed_mails(
        &self,
        mailbox: &str,
        uids: RangeInclusive<u32>,
    ) -> Result<(), DeskStoreError>;
}

/// Records from before this time are removed, in milliseconds.
pub(crate) fn oldest_remembered_millis(now: Timestamp) -> i64 {
    now.as_millis().saturating_sub(frontdesk_core::mail::incoming::MAIL_MEMORY.get()).cast_signed()
}
