//! Creates and finds the accounts of the staff, and resets their passwords.

use crate::access::account_store::change_accounts_statement;
use crate::access::audit::account_change_audit_entry;
use crate::access::passwords::{Password, PasswordChecker};
use crate::shared::error::DeskError;
use crate::shared::site_records::SiteRecords;
use crate::shared::validate;
use crate::sites::configuration::SiteDocuments;
use derive_more::Deref;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_presence_core::AgentProfile;
use serde_json::json;
use std::sync::Arc;
use uuid::Uuid;

/// An account to create.
#[derive(Debug, Clone)]
pub struct NewAgent {
    /// Must exist.
    pub site: SiteId,
    /// Unique within the site, ignoring case.
    pub email: String,
    /// Never `Visitor`. All other roles can handle chats.
    pub role: UserRole,
    /// Name, capacity and queues. Its `supervisor` flag is ignored; `role` decides.
    pub profile: AgentProfile,
    /// 10 to 200 bytes. `None`: a random password is created.
    pub password: Option<String>,
}

#[derive(Debug, Clone)]
pub struct CreatedAgentWithPassword {
    pub account: AgentAccount,
    /// The only copy in plain text: only the hash is stored.
    pub password: Password,
}

/// Creates and changes the accounts of the staff.
#[derive(Deref)]
pub struct Accounts {
    #[deref(forward)]
    desk: Arc<SiteRecords>,
    password_checker: Arc<PasswordChecker>,
    pub(super) documents: Arc<SiteDocuments>,
}

impl Accounts {
    pub(crate) fn new(
        desk: Arc<SiteRecords>,
        password_checker: Arc<PasswordChecker>,
        documents: Arc<SiteDocuments>,
    ) -> Self {
        Self { desk, password_checker, documents }
    }

    /// Creates an account.
    ///
    /// # Errors
    /// `Invalid` if a value is invalid. `NotFound` if the site does not exist. `Taken` if the
    /// address already has an account.
    pub async fn create_agent(&self, new: NewAgent) -> Result<CreatedAgentWithPassword, DeskError> {
        self.create_account(new, false).await
    }

    pub(super) async fn create_account(
        &self,
        new: NewAgent,
        disabled: bool,
    ) -> Result<CreatedAgentWithPassword, DeskError> {
        let site = self.store.find_site(&new.site).await?.ok_or(DeskError::NotFound("site"))?;
        validate::check_queues_exist(&new.profile.queues, &site.value)?;
        validate::check_account_role(new.role)?;
        let password = match &new.password {
            Some(chosen) => validate::check_new_password(chosen, &new.email).await?,
            None => Password::random(),
        };

        let account = AgentAccount {
            id: AgentId::from_uuid(Uuid::now_v7()),
            email: validate::normalize_email(&new.email)?,
            profile: AgentProfile {
                name: validate::normalize_name(&new.profile.name)?.into(),
                capacity: validate::check_agent_capacity(new.profile.capacity)?,
                supervisor: new.role.may_supervise(),
                ..new.profile
            },
            site: new.site,
            role: new.role,
            disabled,
            token_generation: 0,
            sign_ins: Default::default(),
        };
        let hash = self.password_checker.hash_password(&password).await?;
        self.store.add_account(account.clone(), hash).await?;
        Ok(CreatedAgentWithPassword { account, password })
    }

    /// Gives an account a temporary password, which invalidates the old one and all tokens. Writes
    /// to the audit log first.
    ///
    /// # Errors
    /// `NotFound` if the site has no account with this address.
    pub async fn reset_password(
        &self,
        site: &SiteId,
        email: &str,
        author: AuditAuthor,
    ) -> Result<Password, DeskError> {
        self.replace_password(site, email, Password::temporary(author.at), author).await
    }

    /// Like `reset_password`, but the password does not expire, because people share demo accounts.
    pub async fn reset_demo_password(
        &self,
        site: &SiteId,
        email: &str,
        author: AuditAuthor,
    ) -> Result<Password, DeskError> {
        self.replace_password(site, email, Password::random(), author).await
    }

    async fn replace_password(
        &self,
        site: &SiteId,
        email: &str,
        password: Password,
        author: AuditAuthor,
    ) -> Result<Password, DeskError> {
        let email = validate::normalize_email(email)?;
        let account = self.store.find_account_by_email(site, &email).await?;
        let account = account.ok_or(DeskError::NotFound("account"))?;
        let hash = self.audit_and_hash_new_password(&account, &password, author).await?;
        self.store.set_password_hash(site, account.id, hash).await?;
        Ok(password)
    }

    /// Makes a person an enabled administrator, but only if the site has none. A restore can leave it
    /// so, because it loses the promotion of a successor and keeps the leaver disabled. Returns
    /// whether the account was changed.
    pub async fn appoint_missing_administrator(
        &self,
        site: &SiteId,
        email: &str,
        author: AuditAuthor,
    ) -> Result<bool, DeskError> {
        let mut stored = self.store.find_site(site).await?.ok_or(DeskError::NotFound("site"))?;
        let mut account = self.find_account_by_id_or_email(site, email).await?;
        let accounts = self.store.list_accounts(site).await?;
        let is_administrator = |a: &AgentAccount| a.role == UserRole::Administrator && !a.disabled;
        if account.profile.bot || accounts.iter().any(is_administrator) {
            return Ok(false);
        }

        let details = json!({ "email": account.email, "role": UserRole::Administrator });
        let entry = account_change_audit_entry(&account, AuditAction::CHANGE_ROLE, author, details);
        self.write_audit_entry(entry).await?;

        account.role = UserRole::Administrator;
        account.profile.supervisor = true;
        account.disabled = false;
        stored.value.update_reply_limits([&account]);
        let change = change_accounts_statement(site, &[account]);
        self.store.put_site_together_with(&stored.value, stored.version, vec![change]).await?;
        Ok(true)
    }

    /// Finds an account by its id or address.
    pub(crate) async fn find_account_by_id_or_email(
        &self,
        site: &SiteId,
        id_or_email: &str,
    ) -> Result<AgentAccount, DeskError> {
        let found = match id_or_email.parse::<AgentId>() {
            Ok(id) => self.store.find_account(site, id).await?,
            Err(_) => {
                self.store
                    .find_account_by_email(site, &validate::normalize_email(id_or_email)?)
                    .await?
            }
        };
        found.ok_or(DeskError::NotFound("account"))
    }

    pub async fn list_sites_of_email(&self, email: &str) -> Result<Vec<SiteId>, DeskError> {
        let email = validate::normalize_email(email)?;
        let accounts = self.store.list_accounts_with_email(&email, u32::MAX).await?;
        Ok(accounts.into_iter().map(|(account, _)| account.site).collect())
    }

    pub(crate) async fn audit_and_hash_new_password(
        &self,
        account: &AgentAccount,
        password: &Password,
        author: AuditAuthor,
    ) -> Result<String, DeskError> {
        let action = AuditAction::CHANGE_PASSWORD;
        let details = json!({ "email": account.email });
        self.write_audit_entry(account_change_audit_entry(account, action, author, details))
            .await?;
        self.password_checker.hash_password(password).await
    }
}

pub(crate) fn is_last_administrator(accounts: &[AgentAccount], id: AgentId) -> bool {
    let enabled = accounts.iter().filter(|a| a.role == UserRole::Administrator && !a.disabled);
    enabled.map(|administrator| administrator.id).eq([id])
}
