//! The interface of the desk's tables: sites, accounts, metadata of uploaded files, and the audit
//! log.
//!
//! The store does not validate values. The desk role decides whether a title, address or password
//! is valid. `core` defines the types.

use crate::conversation_links::ConversationLinkStore;
use crate::courier_erasure::CourierErasure;
use crate::incoming_mail::IncomingMailStore;
use crate::mail::MailStore;
use crate::people::{OwnAccountStore, VisitorBlockStore};
use crate::rule_counts::RuleCountStore;
use crate::search_index::SearchIndexStore;
use crate::site_setup::SiteSetupStore;
use crate::subscribers::SubscriberStore;
use async_trait::async_trait;
use frontdesk_core::audit::{AuditEntry, AuditQuery};
use frontdesk_core::identity::oidc_identity::OidcIdentity;
use frontdesk_core::ids::{AgentId, AttachmentId, ConversationId, SiteId};
use frontdesk_core::site::{AgentAccount, AttachmentRecord, AttachmentState, SiteConfig};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Why a call failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DeskStoreError {
    /// Somebody else changed it first. Read it again.
    #[error("the {entity} was changed meanwhile, its version is now {stored_version}")]
    VersionConflict {
        entity: &'static str,
        /// The stored version; 0 if it does not exist.
        stored_version: u64,
    },
    /// The name, key or address is already in use.
    #[error("{0} is already in use")]
    Taken(&'static str),
    /// It does not exist.
    #[error("no such {0}")]
    Missing(&'static str),
    /// The database is unreachable, full or overloaded. Try again.
    #[error("desk store unavailable: {0}")]
    Unavailable(String),
    /// Stored data cannot be read, because of a defect or a damaged file.
    #[error("cannot read stored desk data: {0}")]
    Damaged(String),
}

/// A value and its version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Versioned<T> {
    /// 1 for a new value. Rises by one with each change.
    pub version: u64,
    pub value: T,
}

/// Selects files of a site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AttachmentListQuery {
    /// Files that were uploaded to this conversation, without pending uploads.
    InConversation(ConversationId),
    /// Files that were uploaded before this time, oldest first, up to the given number.
    UploadedBefore(Timestamp, u32),
    /// Like `UploadedBefore`, without the files that were sent or are being sent.
    UnsentBefore(Timestamp, u32),
}

/// The desk's tables. Only titles and profiles may contain NUL. A search for text with NUL finds
/// nothing.
#[async_trait]
pub trait DeskStore:
    CourierErasure
    + SubscriberStore
    + ConversationLinkStore
    + IncomingMailStore
    + OwnAccountStore
    + MailStore
    + RuleCountStore
    + SearchIndexStore
    + VisitorBlockStore
    + SiteSetupStore
    + Send
    + Sync
    + 'static
{
    /// Sorted by id.
    async fn list_sites(&self) -> Result<Vec<Versioned<SiteConfig>>, DeskStoreError>;

    async fn find_site(&self, id: &SiteId)
    -> Result<Option<Versioned<SiteConfig>>, DeskStoreError>;

    /// By the public key of the widget.
    async fn find_site_by_widget_key(
        &self,
        key: &str,
    ) -> Result<Option<Versioned<SiteConfig>>, DeskStoreError>;

    /// Stores a site whose present version is `expected_version` (0 for a new one). Returns the new
    /// version.
    ///
    /// # Errors
    /// `VersionConflict` if the site has another version, `Taken` if another site has the key.
    async fn put_site_if_unchanged(
        &self,
        site: SiteConfig,
        expected_version: u64,
    ) -> Result<u64, DeskStoreError>;

    /// Sorted by e-mail address.
    async fn list_accounts(&self, site: &SiteId) -> Result<Vec<AgentAccount>, DeskStoreError>;

    async fn find_account(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<Option<AgentAccount>, DeskStoreError>;

    /// An account and the hash of its password (a PHC string). `email` must be in lower case.
    async fn find_account_and_password_hash(
        &self,
        site: &SiteId,
        email: &str,
    ) -> Result<Option<(AgentAccount, String)>, DeskStoreError>;

    /// `email` must be in lower case.
    async fn find_account_by_email(
        &self,
        site: &SiteId,
        email: &str,
    ) -> Result<Option<AgentAccount>, DeskStoreError> {
        let found = self.find_account_and_password_hash(site, email).await?;
        Ok(found.map(|(account, _)| account))
    }

    /// Adds an account with the hash of its password. Its token generation is 0.
    ///
    /// # Errors
    /// `Taken` if the id or the e-mail address is in use, `Missing` if the site does not exist.
    async fn add_account(
        &self,
        account: AgentAccount,
        password_hash: String,
    ) -> Result<(), DeskStoreError>;

    /// Replaces an account, except its e-mail address, password and token generation. The
    /// generation rises if the account is disabled or gets another role.
    ///
    /// # Errors
    /// `Missing` if the site has no account with this id.
    async fn change_account(&self, account: AgentAccount) -> Result<(), DeskStoreError>;

    /// Replaces a password. The token generation rises if the password is another one.
    ///
    /// # Errors
    /// `Missing` if the account does not exist.
    async fn set_password_hash(
        &self,
        site: &SiteId,
        id: AgentId,
        password_hash: String,
    ) -> Result<(), DeskStoreError>;

    /// Raises the token generation by one and returns it.
    ///
    /// # Errors
    /// `Missing` if the account does not exist.
    async fn revoke_account_tokens(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<u32, DeskStoreError>;

    /// The token generations of a site's accounts. Accounts with generation 0 are left out.
    async fn list_token_generations(
        &self,
        site: &SiteId,
    ) -> Result<BTreeMap<AgentId, u32>, DeskStoreError>;

    /// The account of a site that is linked to this identity.
    async fn find_account_by_identity(
        &self,
        site: &SiteId,
        identity: &OidcIdentity,
    ) -> Result<Option<AgentAccount>, DeskStoreError>;

    /// The identities of an account, by provider. Empty if the site has no such account.
    async fn list_account_identities(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<Vec<OidcIdentity>, DeskStoreError>;

    /// Links an account to an identity. Repeating this changes nothing.
    ///
    /// # Errors
    /// `Taken` if another account of the site has the identity, or if this account has another
    /// identity of the same provider. `Missing` if the site has no account with this id.
    async fn bind_identity(
        &self,
        site: &SiteId,
        id: AgentId,
        identity: &OidcIdentity,
    ) -> Result<(), DeskStoreError>;

    /// Removes all links of an account and raises its token generation by one, both or neither.
    /// Returns the generation.
    ///
    /// # Errors
    /// `Missing` if the site has no account with this id.
    async fn unbind_identities_and_revoke_tokens(
        &self,
        site: &SiteId,
        id: AgentId,
    ) -> Result<u32, DeskStoreError>;

    /// Records an uploaded file.
    ///
    /// # Errors
    /// `Taken` if the id is in use.
    async fn add_attachment_record(
        &self,
        attachment: AttachmentRecord,
    ) -> Result<(), DeskStoreError>;

    /// Replaces the name, type, size, time and state of a record that is in `previous_state`, or
    /// already in the new state.
    ///
    /// # Errors
    /// `Missing` if the site has no such record in one of these states.
    async fn advance_attachment_record(
        &self,
        attachment: AttachmentRecord,
        previous_state: AttachmentState,
    ) -> Result<(), DeskStoreError>;

    async fn find_attachment_record(
        &self,
        site: &SiteId,
        id: AttachmentId,
    ) -> Result<Option<AttachmentRecord>, DeskStoreError>;

    async fn list_attachment_records(
        &self,
        site: &SiteId,
        query: AttachmentListQuery,
    ) -> Result<Vec<AttachmentRecord>, DeskStoreError>;

    /// Removes the metadata of files, also from unused parts of the database's files, as far as
    /// this store controls them. Unknown ids are ignored. After an error, the records may still be
    /// listed, but without their names.
    async fn remove_attachment_records(
        &self,
        site: &SiteId,
        ids: &[AttachmentId],
    ) -> Result<(), DeskStoreError>;

    /// Adds an entry to the audit log. The tables refuse every change and removal of an entry.
    /// Adding the same entry again changes nothing.
    ///
    /// # Errors
    /// `Taken` if another entry has the id, `Missing` if the site does not exist.
    async fn add_audit_entry(&self, entry: AuditEntry) -> Result<(), DeskStoreError>;

    /// Entries of the audit log, newest first.
    async fn list_audit_entries(
        &self,
        query: AuditQuery,
    ) -> Result<Vec<AuditEntry>, DeskStoreError>;
}
