//! The changes that people make to their own accounts. Each is written to the audit log first.

use super::staff_accounts::Accounts;
use crate::access::audit::account_change_audit_entry;
use crate::shared::error::DeskError;
use crate::shared::validate;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use serde_json::json;

impl Accounts {
    pub(crate) async fn store_own_password(
        &self,
        site: &SiteId,
        password: &str,
        author: AuditAuthor,
    ) -> Result<AgentAccount, DeskError> {
        let account = self.load_own_account(site, &author).await?;
        let password = validate::check_new_password(password, &account.email).await?;
        let hash = self.audit_and_hash_new_password(&account, &password, author.clone()).await?;
        self.store.set_password_hash(site, account.id, hash).await?;
        self.load_own_account(site, &author).await
    }

    pub(crate) async fn audit_and_store_own_profile(
        &self,
        account: &AgentAccount,
        author: AuditAuthor,
    ) -> Result<(), DeskError> {
        let details = json!({ "email": account.email, "name": account.profile.name });
        let action = AuditAction::CHANGE_PROFILE;
        self.write_audit_entry(account_change_audit_entry(account, action, author, details))
            .await?;
        self.store.change_account_name(account.clone()).await?;
        self.documents.record_config_version(&account.site, account.into()).await;
        Ok(())
    }

    pub(crate) async fn load_own_account(
        &self,
        site: &SiteId,
        author: &AuditAuthor,
    ) -> Result<AgentAccount, DeskError> {
        let account = self.store.find_account(site, author.id).await?;
        account.filter(|account| !account.disabled).ok_or(DeskError::NotFound("account"))
    }
}
