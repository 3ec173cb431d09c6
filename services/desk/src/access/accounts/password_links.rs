//! Links with which people accept an invitation or choose a new password. Only the hash of a
//! link's token is stored.

use super::staff_accounts::Accounts;
use crate::access::audit::{account_change_audit_entry, unknown_author};
use crate::shared::error::DeskError;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_core::access::identity::password_link::{
    LinkPurpose, LinkTokenHash, PasswordLinkRecord,
};
use frontdesk_desk_rpc::people::PasswordLinkWithAccount;
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use serde_json::json;

impl Accounts {
    /// Stores the link that anybody may ask for.
    pub(crate) async fn store_requested_link(
        &self,
        site: &SiteId,
        email: &str,
        token_hash: LinkTokenHash,
        origin: &SignInTimeAndAddress,
    ) -> Result<PasswordLinkWithAccount, DeskError> {
        let author = unknown_author(origin);
        self.store_password_link(site, email, LinkPurpose::Reset, token_hash, author).await
    }

    pub(crate) async fn store_password_link(
        &self,
        site: &SiteId,
        id_or_email: &str,
        purpose: LinkPurpose,
        token_hash: LinkTokenHash,
        author: AuditAuthor,
    ) -> Result<PasswordLinkWithAccount, DeskError> {
        let account = self.find_account_by_id_or_email(site, id_or_email).await?;
        let link = PasswordLinkRecord {
            site: site.clone(),
            account: account.id,
            token_hash,
            purpose,
            creator: Some(author.id).filter(|id| !id.as_uuid().is_nil()),
            token_generation: account.token_generation,
            expires_at: author.at + purpose.link_lifetime(),
        };
        if !link.is_usable(&account, author.at) {
            return Err(DeskError::Invalid("the account is disabled, or belongs to a bot".into()));
        }

        let details = json!({ "email": account.email, "purpose": purpose });
        let action = AuditAction::CREATE_PASSWORD_LINK;
        self.write_audit_entry(account_change_audit_entry(&account, action, author, details))
            .await?;
        self.store.put_password_link(link.clone()).await?;
        Ok(PasswordLinkWithAccount { link, account })
    }

    pub(crate) async fn load_usable_password_link(
        &self,
        token_hash: LinkTokenHash,
        now: Timestamp,
    ) -> Result<PasswordLinkWithAccount, DeskError> {
        const NO_LINK: DeskError = DeskError::NotFound("link");
        let link = self.store.find_password_link(token_hash).await?.ok_or(NO_LINK)?;
        let account = self.store.find_account(&link.site, link.account).await?;
        let account = account.filter(|account| link.is_usable(account, now)).ok_or(NO_LINK)?;
        Ok(PasswordLinkWithAccount { link, account })
    }
}
