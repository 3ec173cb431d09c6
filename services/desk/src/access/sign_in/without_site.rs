//! Signs in people who name no site. Neither the answer, nor its duration, nor a delay may reveal
//! in which sites an address has accounts.

use super::sign_ins::SignIns;
use super::throttle::RETRY_AFTER_OVERLOAD;
use crate::access::audit::{SignInMethod, SignInRejectionReason};
use crate::access::passwords::read_password_expiry;
use crate::access::sign_in::throttle::{SignInThrottleKey, typed_account_name};
use crate::shared::metrics::{self, SignInOutcome};
use crate::shared::validate;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::people::PasswordOutcome;
use frontdesk_desk_rpc::sign_in::PasswordSignIn;
use frontdesk_rpc::ApiError;

/// Each attempt costs one hash for each of them. The oldest accounts count, so that another site
/// cannot push an account out by adding the same address.
pub(crate) const MAX_TRIED_ACCOUNTS: u32 = 4;

impl SignIns {
    /// See `Desk::sign_in_without_site`.
    pub(crate) async fn find_site_and_sign_in(
        &self,
        attempt: PasswordSignIn,
    ) -> Result<PasswordOutcome, ApiError> {
        let sites = self.cached.list_first_site_ids().await?;
        if sites.len() <= 1 {
            let site = sites.first().map(ToString::to_string).unwrap_or_default();
            return self.check_password_and_sign_in(PasswordSignIn { site, ..attempt }).await;
        }

        let email = validate::normalize_email(&attempt.email).unwrap_or_default();
        let candidates = self.store.list_accounts_with_email(&email, MAX_TRIED_ACCOUNTS).await;
        let candidates = candidates?;
        let (throttle_key, admission) = self.begin_throttled_attempt(&attempt);
        if let Err(retry_after) = admission {
            if let Some(site) = self.find_site_that_knows_network(&attempt, &candidates) {
                // The browser token may belong to an account of another site.
                let attempt = PasswordSignIn { site, is_known_browser: false, ..attempt };
                return self.check_password_and_sign_in(attempt).await;
            }
            metrics::count_sign_in(SignInOutcome::Throttled);
            if self.login_throttle.mark_rejection_reported(&throttle_key) {
                for (account, _) in candidates {
                    let origin = attempt.origin.clone();
                    self.audit_throttled_sign_in(account.site, account.email, origin);
                }
            }
            return Err(ApiError::RateLimited { retry_after });
        }

        let mut accounts = self
            .find_accounts_with_password(&attempt, candidates, &throttle_key, sites.len())
            .await?;
        if accounts.len() > 1 {
            let mut choices = Vec::new();
            for (account, _) in accounts {
                let site = self.find_site_config(&account.site).await?;
                let title =
                    site.map_or_else(|| account.site.to_string(), |site| site.title.clone());
                choices.push((account.site, title));
            }
            return Ok(PasswordOutcome::SiteRequired(choices.into_iter().collect()));
        }
        let Some((account, expires_at)) = accounts.pop() else {
            metrics::count_sign_in(SignInOutcome::Rejected);
            return Err(ApiError::Unauthenticated("wrong site, email address or password".into()));
        };
        Ok(self
            .finish_password_sign_in(account, expires_at, &attempt.two_factor, &attempt.origin)
            .await?)
    }

    /// The accounts that a sign-in with this address and without a site would try.
    pub(crate) async fn list_tried_accounts(
        &self,
        email: &str,
    ) -> Result<Vec<AgentAccount>, ApiError> {
        let email = validate::normalize_email(email).unwrap_or_default();
        let accounts = self.store.list_accounts_with_email(&email, MAX_TRIED_ACCOUNTS).await?;
        Ok(accounts.into_iter().map(|(account, _)| account).collect())
    }

    /// Strangers must not lock the owner out. Only the account that knows the network is tried, so
    /// an account in one site gives no further guesses in another.
    fn find_site_that_knows_network(
        &self,
        attempt: &PasswordSignIn,
        candidates: &[(AgentAccount, String)],
    ) -> Option<String> {
        candidates.iter().find_map(|(account, _)| {
            let name = typed_account_name(account.site.as_str(), &account.email);
            self.known_networks.find_known_network(&name, &attempt.origin.client_address)?;
            Some(account.site.to_string())
        })
    }

    /// A successful attempt counts for the throttle too. Otherwise a person with the same address
    /// in another site could set their own password to a guess, and try it without a limit. Each
    /// account comes with the expiry of its password.
    async fn find_accounts_with_password(
        &self,
        attempt: &PasswordSignIn,
        candidates: Vec<(AgentAccount, String)>,
        throttle_key: &SignInThrottleKey,
        site_count: usize,
    ) -> Result<Vec<(AgentAccount, Option<Timestamp>)>, ApiError> {
        let mut candidates = candidates.into_iter();
        let mut accounts = Vec::new();
        let mut mismatches = Vec::new();
        for _ in 0..site_count.min(MAX_TRIED_ACCOUNTS as usize) {
            let (account, hash) = candidates.next().unzip();
            let expires_at = hash.as_deref().and_then(read_password_expiry);
            let Ok(matches) = self.password_checker.check_password(&attempt.password, hash).await?
            else {
                self.login_throttle.take_back_attempt(throttle_key);
                metrics::count_sign_in(SignInOutcome::Overloaded);
                return Err(ApiError::RateLimited { retry_after: RETRY_AFTER_OVERLOAD });
            };

            match account {
                Some(account) if !matches => mismatches.push(account),
                Some(account) if account.disabled => self.audit_rejected_sign_in(
                    account,
                    SignInRejectionReason::AccountDisabled,
                    &SignInMethod::Password,
                    &attempt.origin,
                ),
                Some(account) => accounts.push((account, expires_at)),
                None => {}
            }
        }

        // The right password for one site is no attempt on the person's other accounts.
        if accounts.is_empty() {
            let reason = SignInRejectionReason::WrongPassword;
            for account in mismatches {
                self.audit_rejected_sign_in(
                    account,
                    reason,
                    &SignInMethod::Password,
                    &attempt.origin,
                );
            }
        }
        Ok(accounts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::{
        demo_site_id, password_sign_in, sample_new_agent, signed_in_account, start_demo_desk,
    };
    use crate::{NewAgent, StandaloneDesk};
    use frontdesk_desk_rpc::desk::Desk as _;

    const EMAIL: &str = "kim@demo.example";

    async fn add_site_with_account(desk: &StandaloneDesk, name: &str, password: &str) {
        let mut site = desk.store.find_site(&demo_site_id()).await.unwrap().unwrap().value;
        (site.id, site.title) = (name.parse().unwrap(), name.to_uppercase());
        site.widget_key = format!("pk_{name}");
        desk.store.put_site_if_unchanged(site.clone(), 0).await.unwrap();
        let password = Some(password.into());
        let agent = NewAgent { site: site.id, password, ..sample_new_agent(EMAIL) };
        desk.accounts.create_agent(agent).await.unwrap();
    }

    /// The sites that the answer names.
    async fn sign_in(
        desk: &StandaloneDesk,
        email: &str,
        password: &str,
    ) -> Result<String, ApiError> {
        Ok(match desk.sign_in_without_site(password_sign_in("", email, password)).await? {
            PasswordOutcome::SiteRequired(sites) => {
                sites.into_values().collect::<Vec<_>>().join(" or ")
            }
            outcome => signed_in_account(outcome).site.to_string(),
        })
    }

    #[tokio::test]
    async fn site_is_required_only_if_address_and_password_fit_several() {
        let (desk, _temp) = start_demo_desk().await;
        desk.accounts.create_agent(sample_new_agent(EMAIL)).await.unwrap();
        assert_eq!(sign_in(&desk, EMAIL, "correct horse").await.unwrap(), "demo");
        add_site_with_account(&desk, "one", "battery staple").await;
        add_site_with_account(&desk, "two", "battery staple").await;
        assert_eq!(sign_in(&desk, EMAIL, "correct horse").await.unwrap(), "demo");
        assert_eq!(sign_in(&desk, EMAIL, "battery staple").await.unwrap(), "ONE or TWO");
        let wrong_password = sign_in(&desk, EMAIL, "a wrong password").await;
        assert!(matches!(wrong_password, Err(ApiError::Unauthenticated(_))));
        assert_eq!(sign_in(&desk, "nobody@demo.example", "correct horse").await, wrong_password);
    }

    #[tokio::test(start_paused = true)]
    async fn stranger_cannot_lock_out_a_known_network() {
        let (desk, _temp) = start_demo_desk().await;
        add_site_with_account(&desk, "one", "battery staple").await;
        assert_eq!(sign_in(&desk, EMAIL, "battery staple").await.unwrap(), "one");
        let mut guess = password_sign_in("", EMAIL, "a wrong password");
        guess.origin.client_address = "203.0.113.99".into();
        let mut last_error = None;
        for _ in 0..10 {
            last_error = desk.sign_in_without_site(guess.clone()).await.err();
        }
        assert!(matches!(last_error, Some(ApiError::RateLimited { .. })), "{last_error:?}");
        assert_eq!(sign_in(&desk, EMAIL, "battery staple").await.unwrap(), "one");
        desk.sign_ins.wait_for_audit_writes().await;
    }

    #[tokio::test(start_paused = true)]
    async fn account_in_another_site_gives_no_unlimited_guesses() {
        let (desk, _temp) = start_demo_desk().await;
        desk.accounts.create_agent(sample_new_agent(EMAIL)).await.unwrap();
        add_site_with_account(&desk, "one", "battery staple").await;
        for _ in 0..10 {
            assert_eq!(sign_in(&desk, EMAIL, "battery staple").await.unwrap(), "one");
        }
        assert!(sign_in(&desk, EMAIL, "correct horse").await.is_err(), "demo was tried");
        desk.sign_in_with_password(password_sign_in("demo", EMAIL, "correct horse")).await.unwrap();
        desk.sign_ins.wait_for_audit_writes().await;
    }
}
