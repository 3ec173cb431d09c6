//! Signs in people verified by an identity provider.
//!
//! The first sign-in with a verified address links the account to the person's identity at the
//! provider. From then on, only the identity decides. Another identity of the same provider must
//! not get access, even with the same address. An existing password stays valid. An address that
//! is only trusted also needs the account's invitation or sign-in.

use super::sign_ins::SignIns;
use crate::access::account_store::change_accounts_statement;
use crate::access::accounts::{NewAgent, is_last_administrator};
use crate::access::audit::{
    SignInMethod, SignInRejectionReason, origin_of_provider_sign_in, provider_change_audit_entry,
};
use crate::shared::error::DeskError;
use crate::shared::metrics::{self, SignInOutcome};
use crate::shared::validate;
use frontdesk_core::ids::AgentId;
use frontdesk_core::principal::UserRole;
use frontdesk_desk_core::access::audit::AuditAction;
use frontdesk_desk_core::access::identity::oidc_identity::{
    AccountCandidates, AccountMatch, AccountProofKind, OidcIdentity, ProviderEmailTrust,
    match_account,
};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::sign_in::ProviderSignIn;
use frontdesk_desk_store::desk::DeskStoreError;
use frontdesk_presence_core::AgentProfile;
use frontdesk_rpc::ApiError;
use serde_json::json;

/// Slots of a new account, the same as the default in a document.
const NEW_ACCOUNT_CAPACITY: u32 = 4;
/// Attempts to find the account. The first one may create it, and the second one may link it. The
/// others allow for concurrent sign-ins.
const MAX_ACCOUNT_LOOKUPS: u32 = 4;
const NEEDS_PROOF: &str = "linking an existing account needs its invitation or its sign-in";

impl SignIns {
    /// See `Desk::sign_in_with_provider`.
    pub(crate) async fn resolve_account_and_sign_in(
        &self,
        sign_in: ProviderSignIn,
    ) -> Result<AgentAccount, ApiError> {
        let method = SignInMethod::Provider(sign_in.identity.clone());
        let origin = origin_of_provider_sign_in(&sign_in);
        let found = self.find_or_create_account(&sign_in, &method).await;
        let found = found.inspect_err(|_| metrics::count_sign_in(SignInOutcome::Rejected))?;
        if found.disabled {
            metrics::count_sign_in(SignInOutcome::Rejected);
            self.audit_rejected_sign_in(
                found,
                SignInRejectionReason::AccountDisabled,
                &method,
                &origin,
            );
            return Err(ApiError::Unauthenticated("the account is disabled".into()));
        }

        let account = self.apply_provider_role(found, &sign_in).await?;
        self.record_successful_sign_in(&account, &method, &origin).await?;
        Ok(account)
    }

    async fn find_or_create_account(
        &self,
        sign_in: &ProviderSignIn,
        method: &SignInMethod,
    ) -> Result<AgentAccount, DeskError> {
        let email = validate::normalize_email(&sign_in.email)?;
        let identity = OidcIdentity::new(&sign_in.identity.issuer, &sign_in.identity.subject)
            .map_err(|error| DeskError::Invalid(error.to_string()))?;
        let origin = origin_of_provider_sign_in(sign_in);

        let mut created = None;
        for _ in 0..MAX_ACCOUNT_LOOKUPS {
            let (candidates, account) =
                self.find_account_candidates(sign_in, &email, &identity).await?;
            match (match_account(candidates), account) {
                (AccountMatch::Bound(_), Some(account)) => return Ok(account),
                (AccountMatch::BindNow(_), Some(account)) if account.disabled => {
                    return Ok(account);
                }
                (AccountMatch::BindNow(_), Some(account)) => {
                    if created != Some(account.id) && !self.may_link(sign_in, &account).await? {
                        let reason = SignInRejectionReason::NotLinked;
                        self.audit_rejected_sign_in(account, reason, method, &origin);
                        return Err(ApiError::InvalidState(NEEDS_PROOF.into()).into());
                    }
                    if self.try_bind_identity(sign_in, &account, &identity).await? {
                        return Ok(account);
                    }
                }
                (AccountMatch::BoundToOther(id), Some(account)) => {
                    self.audit_rejected_sign_in(
                        account,
                        SignInRejectionReason::BoundToOther,
                        method,
                        &origin,
                    );
                    return Err(DeskError::Forbidden(format!(
                        "account {id} is linked to another person at {}. If this is the same person, \
                         run: frontdesk ctl agents unlink-provider {id}",
                        identity.issuer
                    )));
                }
                (_, _) => created = self.create_account_if_allowed(sign_in, &email).await?,
            }
        }
        Err(DeskError::Unavailable("other sign-ins to this account are in progress".into()))
    }

    async fn may_link(
        &self,
        sign_in: &ProviderSignIn,
        account: &AgentAccount,
    ) -> Result<bool, DeskError> {
        let proof = match sign_in.email_trust {
            ProviderEmailTrust::Verified => return Ok(true),
            ProviderEmailTrust::TrustedDomain(None) => return Ok(false),
            ProviderEmailTrust::TrustedDomain(Some(proof)) => proof,
        };

        let avoids_two_factor = proof.kind == AccountProofKind::Invitation
            && self.store.has_two_factor(account).await?;
        let is_current = proof.token_generation == account.token_generation;
        Ok(proof.account == account.id && is_current && !avoids_two_factor)
    }

    /// Reads the account for an identity or address, and whether it is linked to an identity.
    async fn find_account_candidates(
        &self,
        sign_in: &ProviderSignIn,
        email: &str,
        identity: &OidcIdentity,
    ) -> Result<(AccountCandidates, Option<AgentAccount>), DeskError> {
        let bound = |account: AgentAccount| {
            (
                AccountCandidates { bound_account: Some(account.id), email_account: None },
                Some(account),
            )
        };
        if let Some(account) = self.store.find_account_by_identity(&sign_in.site, identity).await? {
            return Ok(bound(account));
        }
        let Some(account) = self.store.find_account_by_email(&sign_in.site, email).await? else {
            return Ok((AccountCandidates::default(), None));
        };

        let bound_identities =
            self.store.list_account_identities(&sign_in.site, account.id).await?;
        if bound_identities.contains(identity) {
            // Another sign-in of the same person has linked the account since the first check.
            return Ok(bound(account));
        }

        let is_bound = bound_identities.iter().any(|other| other.issuer == identity.issuer);
        Ok((
            AccountCandidates { bound_account: None, email_account: Some((account.id, is_bound)) },
            Some(account),
        ))
    }

    /// Links an account to an identity, after writing to the audit log. Returns false if a
    /// concurrent sign-in linked it first.
    async fn try_bind_identity(
        &self,
        sign_in: &ProviderSignIn,
        account: &AgentAccount,
        identity: &OidcIdentity,
    ) -> Result<bool, DeskError> {
        let OidcIdentity { issuer, subject } = identity;
        let details = json!({ "email": account.email, "issuer": issuer, "subject": subject });
        let id = account.id.to_string();
        let entry = provider_change_audit_entry(sign_in, AuditAction::LINK_PROVIDER, &id, details);
        self.write_audit_entry(entry).await?;
        match self.store.bind_identity(&sign_in.site, account.id, identity).await {
            Ok(()) => Ok(true),
            Err(DeskStoreError::Taken(_)) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// `None` if another sign-in was faster. `NotFound` if no account may be created.
    async fn create_account_if_allowed(
        &self,
        sign_in: &ProviderSignIn,
        email: &str,
    ) -> Result<Option<AgentId>, DeskError> {
        if !sign_in.create_account {
            return Err(DeskError::NotFound("account"));
        }

        let role = sign_in.role.unwrap_or(UserRole::Agent);
        let details = json!({ "email": email, "role": role });
        let entry =
            provider_change_audit_entry(sign_in, AuditAction::CREATE_ACCOUNT, email, details);
        self.write_audit_entry(entry).await?;

        let creation = self.accounts.create_agent(NewAgent {
            site: sign_in.site.clone(),
            email: email.to_owned(),
            role,
            profile: AgentProfile {
                name: sign_in.name.as_str().into(),
                capacity: NEW_ACCOUNT_CAPACITY,
                ..AgentProfile::default()
            },
            // Creates a random password, which nobody learns.
            password: None,
        });

        match creation.await {
            Ok(created) => {
                self.documents
                    .record_config_version(&sign_in.site, (&created.account).into())
                    .await;
                Ok(Some(created.account.id))
            }
            Err(DeskError::Taken(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// The last administrator keeps their role, so that somebody can still manage the site.
    async fn apply_provider_role(
        &self,
        account: AgentAccount,
        sign_in: &ProviderSignIn,
    ) -> Result<AgentAccount, DeskError> {
        let Some(role) = sign_in.role.filter(|role| *role != account.role) else {
            return Ok(account);
        };
        validate::check_account_role(role)?;

        // The site's version rejects the change if another demotion is stored meanwhile.
        let mut site =
            self.store.find_site(&sign_in.site).await?.ok_or(DeskError::NotFound("site"))?;
        let accounts = self.store.list_accounts(&sign_in.site).await?;
        if is_last_administrator(&accounts, account.id) {
            tracing::warn!(
                event = "desk.last_administrator_kept",
                site = %account.site,
                account = %account.id,
                "an OpenID grant would demote the last administrator, keeping the role"
            );
            return Ok(account);
        }

        let id = account.id;
        let details = json!({ "email": account.email, "role": role });
        let entry = provider_change_audit_entry(
            sign_in,
            AuditAction::CHANGE_ROLE,
            &id.to_string(),
            details,
        );
        self.write_audit_entry(entry).await?;

        let mut account = accounts.into_iter().find(|stored| stored.id == id).unwrap_or(account);
        (account.role, account.profile.supervisor) = (role, role.may_supervise());
        let change = change_accounts_statement(&sign_in.site, std::slice::from_ref(&account));
        site.value.update_reply_limits([&account]);
        self.store.put_site_together_with(&site.value, site.version, vec![change]).await?;
        self.documents.record_config_version(&sign_in.site, (&account).into()).await;
        // The new role has begun a new generation of tokens.
        self.store.find_account(&sign_in.site, id).await?.ok_or(DeskError::NotFound("account"))
    }
}

#[cfg(test)]
mod tests;
