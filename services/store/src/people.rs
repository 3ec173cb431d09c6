//! The parts of `DeskStore` for what people do with their own accounts, and for blocked visitors.

use crate::desk::DeskStoreError;
use async_trait::async_trait;
use frontdesk_core::identity::password_link::{LinkTokenHash, PasswordLinkRecord};
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::limits::visitor_block::VisitorBlockRecord;
use frontdesk_core::site::AgentAccount;
use frontdesk_core::time::Timestamp;

#[async_trait]
pub trait OwnAccountStore {
    /// Accounts of all sites with the hashes of their passwords, sorted by id. `email` must be in
    /// lower case.
    async fn list_accounts_with_email(
        &self,
        email: &str,
        limit: u32,
    ) -> Result<Vec<(AgentAccount, String)>, DeskStoreError>;

    /// Replaces only the name. It can therefore not undo a supervisor's change that was stored
    /// after `account` was read.
    ///
    /// # Errors
    /// `Missing` if the site has no such account with this token generation.
    async fn change_account_name(&self, account: AgentAccount) -> Result<(), DeskStoreError>;

    /// Replaces the account's previous link.
    ///
    /// # Errors
    /// `Missing` if the site has no such account.
    async fn put_password_link(&self, link: PasswordLinkRecord) -> Result<(), DeskStoreError>;

    async fn find_password_link(
        &self,
        token_hash: LinkTokenHash,
    ) -> Result<Option<PasswordLinkRecord>, DeskStoreError>;

    /// Sorted by account. Includes expired links.
    async fn list_password_links(
        &self,
        site: &SiteId,
    ) -> Result<Vec<PasswordLinkRecord>, DeskStoreError>;

    /// Removes a link, sets the password and raises the token generation, all in one step. Returns
    /// the generation.
    ///
    /// # Errors
    /// `Missing` if there is no such link, or if its account has another token generation.
    async fn use_password_link(
        &self,
        token_hash: LinkTokenHash,
        password_hash: String,
    ) -> Result<u32, DeskStoreError>;
}

/// Selects blocks of a site.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VisitorBlockRemoval {
    OfVisitor(VisitorId),
    /// Those that have ended at `now`, and those that were created until `created_until`.
    Expired {
        now: Timestamp,
        created_until: Option<Timestamp>,
    },
}

impl VisitorBlockRemoval {
    /// For the condition `visitor = ? OR ends_at <= ? OR created_at <= ?`.
    pub(crate) fn sql_parameters(self) -> (Option<VisitorId>, Option<i64>, Option<i64>) {
        let millis = |at: Timestamp| at.as_millis().cast_signed();
        match self {
            Self::OfVisitor(visitor) => (Some(visitor), None, None),
            Self::Expired { now, created_until } => {
                (None, Some(millis(now)), created_until.map(millis))
            }
        }
    }
}

#[async_trait]
pub trait VisitorBlockStore {
    /// Replaces the visitor's previous block.
    ///
    /// # Errors
    /// `Missing` if the site does not exist.
    async fn put_visitor_block(&self, block: VisitorBlockRecord) -> Result<(), DeskStoreError>;

    /// The visitor's block, if it ends after `now`.
    async fn find_visitor_block(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        now: Timestamp,
    ) -> Result<Option<VisitorBlockRecord>, DeskStoreError>;

    /// Blocks that end after `now`, newest first.
    async fn list_visitor_blocks(
        &self,
        site: &SiteId,
        now: Timestamp,
        limit: u32,
    ) -> Result<Vec<VisitorBlockRecord>, DeskStoreError>;

    /// Removes blocks, also from unused parts of the database's files, as far as this store
    /// controls them.
    async fn remove_visitor_blocks(
        &self,
        site: &SiteId,
        removal: VisitorBlockRemoval,
    ) -> Result<(), DeskStoreError>;
}
