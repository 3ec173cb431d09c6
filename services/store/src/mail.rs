//! The interface of the tables about outgoing mail. They contain keyed hashes, never an address or
//! a text.

use crate::desk::DeskStoreError;
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::mail::{MailAddressHash, MailClass, SENT_MAIL_RETENTION, SentMailCounts};
use frontdesk_core::time::Timestamp;

/// A mail that counts against the limits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SentMailRecord {
    pub site: SiteId,
    /// The same when a mail is sent again.
    pub message_id: String,
    pub class: MailClass,
    pub address: MailAddressHash,
    pub conversation: Option<ConversationId>,
    pub at: Timestamp,
}

impl SentMailRecord {
    /// The beginnings of the periods of the limits for the address, the conversation and the site.
    pub(crate) fn period_starts(&self) -> [i64; 3] {
        self.class.mail_limits().map(|limit| (self.at - limit.period).as_millis().cast_signed())
    }

    pub(crate) fn retention_start(&self) -> i64 {
        (self.at - SENT_MAIL_RETENTION).as_millis().cast_signed()
    }
}

#[async_trait]
pub trait MailStore {
    /// The secret of this database for Message-IDs and hashes. Stores `new_key` if there is none.
    async fn load_or_create_mail_key(&self, new_key: [u8; 32]) -> Result<Vec<u8>, DeskStoreError>;

    /// Counts the other mails that share a limit with this one.
    async fn count_sent_mails(
        &self,
        mail: &SentMailRecord,
    ) -> Result<SentMailCounts, DeskStoreError>;

    /// Also removes the site's records that no limit counts any more. Repeating it is harmless.
    ///
    /// # Errors
    /// `Missing` if the site does not exist.
    async fn add_sent_mail(&self, mail: &SentMailRecord) -> Result<(), DeskStoreError>;

    /// Removes the records of an erased conversation.
    async fn remove_sent_mails(&self, conversation: ConversationId) -> Result<(), DeskStoreError>;

    /// Notes that an address has unsubscribed. Repeating it is harmless.
    ///
    /// # Errors
    /// `Missing` if the site does not exist.
    async fn suppress_mail_address(
        &self,
        site: &SiteId,
        address: MailAddressHash,
    ) -> Result<(), DeskStoreError>;

    async fn is_mail_address_suppressed(
        &self,
        site: &SiteId,
        address: MailAddressHash,
    ) -> Result<bool, DeskStoreError>;
}
