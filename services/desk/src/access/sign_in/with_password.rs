//! Signs people in with a password. Neither the answer nor its duration may reveal whether the
//! account exists. A successful sign-in is written to the audit log before the answer.

use super::sign_ins::SignIns;
use super::throttle::RETRY_AFTER_OVERLOAD;
use crate::access::audit::{self, SignInMethod, SignInRejectionReason};
use crate::access::passwords::read_password_expiry;
use crate::access::sign_in::throttle::{SignInAllowance, SignInThrottleKey, typed_account_name};
use crate::shared::error::DeskError;
use crate::shared::metrics::{self, SignInOutcome};
use crate::shared::validate;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::people::{MAX_PASSWORD_BYTES, PasswordOutcome, VerifiedAccount};
use frontdesk_desk_rpc::sign_in::{PasswordSignIn, SignInTimeAndAddress, TwoFactorProof};
use frontdesk_rpc::ApiError;
use std::time::Duration;

impl SignIns {
    /// See `Desk::sign_in_with_password`.
    pub(crate) async fn check_password_and_sign_in(
        &self,
        attempt: PasswordSignIn,
    ) -> Result<PasswordOutcome, ApiError> {
        if attempt.password.len() > MAX_PASSWORD_BYTES {
            return Err(ApiError::invalid_field(
                "password",
                frontdesk_core::problem::long_text(MAX_PASSWORD_BYTES),
            ));
        }

        // Checked before the account is read, so that the answer does not reveal whether it exists.
        let (throttle_key, admission) = self.begin_throttled_attempt(&attempt);
        let PasswordSignIn { site, email, password, two_factor, origin, .. } = attempt;
        let site_and_email = parse_site_id_and_email(&site, &email);
        if let Err(retry_after) = admission {
            metrics::count_sign_in(SignInOutcome::Throttled);
            if let Some((site, email)) = site_and_email
                .filter(|_| self.login_throttle.mark_rejection_reported(&throttle_key))
            {
                self.audit_throttled_sign_in(site, email, origin);
            }
            return Err(ApiError::RateLimited { retry_after });
        }

        // While the database hangs, callers give up at this await. They have learnt nothing, and
        // counting them would keep the account locked after the database is back.
        let unchecked = self.login_throttle.take_back_when_dropped(&throttle_key);
        let found = match &site_and_email {
            Some((site, email)) => self.store.find_account_and_password_hash(site, email).await?,
            None => None,
        };
        unchecked.keep_attempt();

        let (account, hash) = found.unzip();
        let expires_at = hash.as_deref().and_then(read_password_expiry);
        let take_back_attempt = || self.login_throttle.take_back_attempt(&throttle_key);
        let checked = self.password_checker.check_password(&password, hash).await;
        let Ok(matches) = checked.inspect_err(|_| take_back_attempt())? else {
            self.login_throttle.take_back_attempt(&throttle_key);
            metrics::count_sign_in(SignInOutcome::Overloaded);
            return Err(ApiError::RateLimited { retry_after: RETRY_AFTER_OVERLOAD });
        };

        match account {
            Some(account) if matches && !account.disabled => {
                self.login_throttle.clear_failures(&throttle_key);
                Ok(self.finish_password_sign_in(account, expires_at, &two_factor, &origin).await?)
            }
            rejected_account => {
                metrics::count_sign_in(SignInOutcome::Rejected);
                if let Some(account) = rejected_account {
                    let reason = if matches {
                        SignInRejectionReason::AccountDisabled
                    } else {
                        SignInRejectionReason::WrongPassword
                    };
                    self.audit_rejected_sign_in(account, reason, &SignInMethod::Password, &origin);
                }
                Err(ApiError::Unauthenticated("wrong site, email address or password".into()))
            }
        }
    }

    /// Every correct password leads here, so none skips two-factor authentication.
    pub(super) async fn finish_password_sign_in(
        &self,
        mut account: AgentAccount,
        password_expires_at: Option<Timestamp>,
        proof: &TwoFactorProof,
        origin: &SignInTimeAndAddress,
    ) -> Result<PasswordOutcome, DeskError> {
        if password_expires_at.is_some_and(|end| end <= origin.at) {
            metrics::count_sign_in(SignInOutcome::Rejected);
            let reason = SignInRejectionReason::PasswordExpired;
            self.audit_rejected_sign_in(account, reason, &SignInMethod::Password, origin);
            return Ok(PasswordOutcome::Expired);
        }

        let recovery_codes = match self.check_two_factor(&account, proof, origin).await? {
            Ok(codes) => codes,
            Err(rejection) => return Ok(PasswordOutcome::TwoFactorNeeded(rejection)),
        };
        if !recovery_codes.is_empty() {
            self.store.revoke_account_tokens(&account.site, account.id).await?;
            // Not the stored generation, so that a parallel sign-out also ends this sign-in.
            account.token_generation += 1;
        }
        self.record_successful_sign_in(&account, &SignInMethod::Password, origin).await?;
        let verified = VerifiedAccount { account, recovery_codes, password_expires_at };
        Ok(PasswordOutcome::SignedIn(verified.into()))
    }

    /// Returns the count that the attempt draws on, and the remaining delay if it is too early.
    pub(crate) fn begin_throttled_attempt(
        &self,
        attempt: &PasswordSignIn,
    ) -> (SignInThrottleKey, Result<(), Duration>) {
        let account = typed_account_name(&attempt.site, &attempt.email);
        let network =
            self.known_networks.find_known_network(&account, &attempt.origin.client_address);
        let begin_with = |allowance| {
            let key = SignInThrottleKey { account: account.clone(), allowance };
            let admission = self.login_throttle.begin_attempt(&key);
            (key, admission)
        };
        if attempt.is_known_browser {
            let (key, admission) = begin_with(SignInAllowance::KnownBrowsers);
            // Somebody who once knew the password can use up the allowance of all known browsers.
            if admission.is_ok() || network.is_none() {
                return (key, admission);
            }
        }
        begin_with(network.map_or(SignInAllowance::Strangers, SignInAllowance::KnownNetwork))
    }

    /// Writes a successful sign-in to the audit log.
    pub(crate) async fn record_successful_sign_in(
        &self,
        account: &AgentAccount,
        method: &SignInMethod,
        origin: &SignInTimeAndAddress,
    ) -> Result<(), DeskError> {
        self.write_audit_entry(audit::sign_in_audit_entry(account, method, origin)).await?;
        self.known_networks.remember_sign_in(account, &origin.client_address);
        self.rejected_sign_in_log.end_rejection_series(account.id);
        metrics::count_sign_in(SignInOutcome::Ok);
        Ok(())
    }
}

/// Parses a site and an address. `None` if either is invalid.
fn parse_site_id_and_email(site: &str, email: &str) -> Option<(SiteId, String)> {
    Some((site.parse().ok()?, validate::normalize_email(email).ok()?))
}

#[cfg(test)]
mod tests {
    use crate::StandaloneDesk;
    use crate::tests::{
        cheap_hash_settings, demo_site_id, operator_author, password_sign_in, sample_new_agent,
        start_demo_desk,
    };
    use frontdesk_core::time::{Millis, Timestamp};
    use frontdesk_desk_core::access::audit::AuditAuthor;
    use frontdesk_desk_rpc::desk::Desk as _;
    use frontdesk_desk_rpc::people::PasswordOutcome;
    use frontdesk_rpc::ApiError;

    async fn sign_in(
        desk: &StandaloneDesk,
        address: &str,
        is_known_browser: bool,
        password: &str,
    ) -> Result<(), ApiError> {
        let mut attempt = password_sign_in("demo", "kim@demo.example", password);
        attempt.origin.client_address = address.into();
        attempt.is_known_browser = is_known_browser;
        desk.sign_in_with_password(attempt).await.map(drop)
    }

    async fn guess_until_throttled(desk: &StandaloneDesk, address: &str, is_known_browser: bool) {
        let mut last_answer = Ok(());
        for _ in 0..10 {
            last_answer = sign_in(desk, address, is_known_browser, "a wrong password").await;
        }
        assert!(matches!(last_answer, Err(ApiError::RateLimited { .. })), "{address}");
        desk.sign_ins.wait_for_audit_writes().await;
    }

    #[tokio::test(start_paused = true)]
    async fn stranger_cannot_lock_out_known_networks_and_browsers() {
        const HOME: &str = "2001:db8::1";
        const STRANGER: &str = "203.0.113.1";
        let (desk, _temp) = start_demo_desk().await;
        desk.accounts.create_agent(sample_new_agent("kim@demo.example")).await.unwrap();
        sign_in(&desk, HOME, false, "correct horse").await.unwrap();

        // Another process knows the network only from the audit log.
        let other_desk =
            StandaloneDesk::new((*desk.store).clone(), &cheap_hash_settings()).await.unwrap();
        for desk in [&desk, &other_desk] {
            guess_until_throttled(desk, STRANGER, false).await;
            assert_eq!(sign_in(desk, "2001:db8::2", false, "correct horse").await, Ok(()));
            assert!(sign_in(desk, STRANGER, false, "correct horse").await.is_err());
            guess_until_throttled(desk, HOME, false).await;
            assert_eq!(sign_in(desk, HOME, true, "correct horse").await, Ok(()));
        }
    }

    #[tokio::test]
    async fn generated_password_expires_unless_it_is_replaced() {
        const EMAIL: &str = "kim@demo.example";
        let (desk, _temp) = start_demo_desk().await;
        let site = demo_site_id();
        let kim = desk.accounts.create_agent(sample_new_agent(EMAIL)).await.unwrap().account;
        let generated =
            desk.accounts.reset_password(&site, EMAIL, operator_author()).await.unwrap();
        let end = operator_author().at + Millis::from_mins(7 * 24 * 60);
        let sign_in_at = async |at: Timestamp, password: &str| {
            let mut attempt = password_sign_in("demo", EMAIL, password);
            attempt.origin.at = at;
            desk.sign_in_with_password(attempt).await.unwrap()
        };
        let expiry_of = |outcome: PasswordOutcome| match outcome {
            PasswordOutcome::SignedIn(verified) => verified.password_expires_at,
            other => panic!("{other:?}"),
        };

        assert_eq!(
            expiry_of(sign_in_at(operator_author().at, generated.reveal()).await),
            Some(end)
        );
        assert_eq!(sign_in_at(end, generated.reveal()).await, PasswordOutcome::Expired);

        let author = AuditAuthor { id: kim.id, ..operator_author() };
        desk.accounts.store_own_password(&site, "plum orchard in the rain", author).await.unwrap();
        assert_eq!(expiry_of(sign_in_at(end, "plum orchard in the rain").await), None);
    }

    #[tokio::test(start_paused = true)]
    async fn old_browser_token_cannot_lock_out_a_known_network() {
        let (desk, _temp) = start_demo_desk().await;
        desk.accounts.create_agent(sample_new_agent("kim@demo.example")).await.unwrap();
        sign_in(&desk, "192.0.2.1", true, "correct horse").await.unwrap();
        guess_until_throttled(&desk, "203.0.113.1", true).await;
        assert_eq!(sign_in(&desk, "192.0.2.1", true, "correct horse").await, Ok(()));
    }

    #[tokio::test]
    async fn sign_ins_that_end_while_the_account_is_read_count_as_no_failures() {
        let (desk, _temp) = start_demo_desk().await;
        desk.accounts.create_agent(sample_new_agent("kim@demo.example")).await.unwrap();
        let attempt = || sign_in(&desk, "192.0.2.1", false, "correct horse");

        // The first poll gets as far as the database.
        for _ in 0..20 {
            let _given_up = futures::FutureExt::now_or_never(attempt());
        }

        assert_eq!(attempt().await, Ok(()));
    }

    #[tokio::test]
    async fn unchecked_passwords_do_not_delay_sign_ins() {
        let (desk, _temp) = start_demo_desk().await;
        let account = desk.setup.ensure_dev_site().await.unwrap().accounts.remove(0).account;
        let fail_sign_in = async || {
            let sign_in = password_sign_in("demo", &account.email, "correct horse");
            desk.sign_in_with_password(sign_in).await.unwrap_err()
        };
        desk.store.set_password_hash(&demo_site_id(), account.id, "damaged".into()).await.unwrap();

        for _ in 0..20 {
            let error = fail_sign_in().await;
            assert!(matches!(error, ApiError::Internal(_)), "{error}");
        }

        desk.store.close();
        for _ in 0..20 {
            let error = fail_sign_in().await;
            assert!(matches!(error, ApiError::Unavailable { .. }), "{error}");
        }
    }
}
