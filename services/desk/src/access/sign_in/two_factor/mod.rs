//! Sets up, checks and resets 2FA secrets. An attempt is stored before its answer, so parallel
//! calls to several desks can neither use a code twice nor make further guesses.

mod store;
#[cfg(test)]
mod tests;

use super::sign_ins::SignIns;
use super::throttle::RETRY_AFTER_OVERLOAD;
use crate::access::account_store::revoke_tokens_statement;
use crate::access::audit::{
    SignInMethod, SignInRejectionReason, account_as_author, account_change_audit_entry,
};
use crate::shared::api::{CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::metrics::{self, SignInOutcome};
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::audit::{AuditAction, AuditAuthor};
use frontdesk_desk_core::access::identity::two_factor::CodeAttempt;
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::api_keys::{encode_hex, hash_secret};
use frontdesk_desk_rpc::sign_in::{
    SignInTimeAndAddress, TwoFactorProof, TwoFactorRejection, TwoFactorStep,
};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::json;
use store::{StoredTwoFactor, delete_two_factor_statement};
use totp_rs::{Builder, Totp};

/// RFC 4226 recommends 160 bits.
const SECRET_BYTES: usize = 20;
const RECOVERY_CODES: usize = 10;
/// 112 bits are too many to search, so a fast hash is enough.
const RECOVERY_CODE_BYTES: usize = 14;

/// On success, the recovery codes if the call has set up two-factor authentication.
type TwoFactorVerdict = Result<Vec<String>, TwoFactorRejection>;

pub(crate) fn add_handlers(handlers: &mut FeatureHandlers<SignIns>) {
    handlers.add(get_own_two_factor);
    handlers.add(reset_two_factor_of_colleague);
}

async fn get_own_two_factor(
    call: CallTo<SignIns>,
    _: v1::GetOwnTwoFactorRequest,
) -> Result<v1::TwoFactor, DeskError> {
    let account = call.feature.accounts.load_own_account(call.site(), &call.author).await?;
    let factor = call.desk.store.load_two_factor(&account).await?;
    let unused_recovery_codes = factor.state.recovery_hashes.len() as u32;
    Ok(v1::TwoFactor { enabled: factor.enabled, unused_recovery_codes })
}

async fn reset_two_factor_of_colleague(
    call: CallTo<SignIns>,
    request: v1::ResetTwoFactorRequest,
) -> Result<v1::TwoFactor, DeskError> {
    let account =
        call.feature.accounts.find_account_by_id_or_email(call.site(), &request.account).await?;
    if account.id == call.author.id {
        return Err(DeskError::Invalid(
            "remove your own two-factor authentication in your profile".into(),
        ));
    }
    call.feature.reset_two_factor(call.site(), &account.email, call.author.clone()).await?;
    Ok(v1::TwoFactor::default())
}

impl SignIns {
    /// Removes an account's two-factor authentication and ends its tokens. Writes to the audit log
    /// first.
    pub async fn reset_two_factor(
        &self,
        site: &SiteId,
        email: &str,
        author: AuditAuthor,
    ) -> Result<(), DeskError> {
        let account = self.accounts.find_account_by_id_or_email(site, email).await?;
        self.audit_two_factor(&account, AuditAction::RESET_TWO_FACTOR, author).await?;
        let delete = delete_two_factor_statement(&account);
        self.store.transaction(vec![revoke_tokens_statement(site, account.id), delete]).await?;
        Ok(())
    }

    /// Resets the 2FA secrets that the encryption key does not open. Returns their accounts.
    pub async fn reset_unreadable_two_factors(
        &self,
        author: AuditAuthor,
    ) -> Result<Vec<AgentAccount>, DeskError> {
        let mut reset = Vec::new();
        for account in self.store.list_accounts_with_two_factor().await? {
            let factor = self.store.load_two_factor(&account).await?;
            if self.decrypt_totp(&account, &factor).is_none() {
                self.reset_two_factor(&account.site, &account.email, author.clone()).await?;
                reset.push(account);
            }
        }
        Ok(reset)
    }

    /// The caller must have checked a password or a password link. If it gets recovery codes, it
    /// must end the account's earlier tokens.
    pub(crate) async fn check_two_factor(
        &self,
        account: &AgentAccount,
        proof: &TwoFactorProof,
        origin: &SignInTimeAndAddress,
    ) -> Result<TwoFactorVerdict, DeskError> {
        let factor = self.store.load_two_factor(account).await?;
        // Not cached, so that a new requirement applies at once on all desks.
        let site = self.store.find_site(&account.site).await?;
        let site = site.ok_or(DeskError::NotFound("site"))?.value;
        let needs_code = match proof.step {
            TwoFactorStep::Check => factor.enabled || site.require_two_factor,
            TwoFactorStep::SetUp => true,
            TwoFactorStep::Remove => factor.enabled,
            TwoFactorStep::Skip => false,
        };
        if !needs_code {
            Ok(Ok(Vec::new()))
        } else if !proof.code.is_empty() && factor.revision > 0 {
            self.check_code(account, factor, proof, origin).await
        } else if factor.enabled {
            Ok(Err(TwoFactorRejection::Missing))
        } else {
            self.offer_new_secret(account, &site.title, factor.revision, proof).await.map(Err)
        }
    }

    /// No secret is shown twice, because the first reader may have had a stolen password.
    async fn offer_new_secret(
        &self,
        account: &AgentAccount,
        site_title: &str,
        revision: u64,
        proof: &TwoFactorProof,
    ) -> Result<TwoFactorRejection, DeskError> {
        let secret = derive_bytes(proof, "secret")[..SECRET_BYTES].to_vec();
        let encrypted_secret = self.store.encrypt_secret(&encryption_context(account), &secret);
        let factor = StoredTwoFactor { encrypted_secret, revision, ..Default::default() };
        self.store_two_factor(account, &factor).await?;
        // A colon separates these two names in the URI.
        let totp = Builder::new()
            .with_issuer(Some(site_title.replace(':', " ")))
            .with_account_name(account.email.replace(':', " "))
            .with_secret(secret)
            .build_noncompliant();
        let uri = totp.to_url().map_err(|error| DeskError::Internal(error.to_string()))?;
        Ok(TwoFactorRejection::Setup { secret: totp.secret().to_base32(), uri })
    }

    async fn check_code(
        &self,
        account: &AgentAccount,
        mut factor: StoredTwoFactor,
        proof: &TwoFactorProof,
        origin: &SignInTimeAndAddress,
    ) -> Result<TwoFactorVerdict, DeskError> {
        let totp = self.decrypt_totp(account, &factor);
        let code = normalize_code(&proof.code);
        let unused_codes = factor.state.recovery_hashes.len();
        let tried = factor.state.try_code(CodeAttempt {
            call: encode_hex(&derive_bytes(proof, "call")),
            code_hash: hash_code(&code),
            step: totp.as_ref().and_then(|totp| totp.check(&code, origin.at.as_millis() / 1_000)),
            at: origin.at,
        });
        if totp.is_none() && tried != Ok(true) {
            tracing::error!(
                event = "sign_in.two_factor_unreadable",
                account = %account.id,
                "cannot decrypt a 2FA secret; restore the key or run `frontdesk recover secrets`"
            );
            return Ok(Err(TwoFactorRejection::Unreadable));
        }

        if !tried.map_err(|delay| ApiError::RateLimited { retry_after: delay.to_duration() })? {
            self.store_two_factor(account, &factor).await?;
            metrics::count_sign_in(SignInOutcome::Rejected);
            let reason = SignInRejectionReason::WrongCode;
            self.audit_rejected_sign_in(account.clone(), reason, &SignInMethod::Password, origin);
            return Ok(Err(TwoFactorRejection::Wrong));
        }

        let author = account_as_author(account, origin);
        let mut codes = derive_recovery_codes(proof);
        if !factor.enabled {
            let action = AuditAction::SET_UP_TWO_FACTOR;
            self.audit_two_factor(account, action, author.clone()).await?;
            factor.enabled = true;
            factor.state.recovery_hashes = codes.iter().map(|code| hash_code(code)).collect();
        }

        self.store_two_factor(account, &factor).await?;
        if proof.step == TwoFactorStep::Remove {
            self.audit_two_factor(account, AuditAction::REMOVE_TWO_FACTOR, author).await?;
            self.store.execute(delete_two_factor_statement(account)).await?;
        }
        if proof.step == TwoFactorStep::Remove || factor.state.recovery_hashes.len() != unused_codes
        {
            self.store.announce_access_change(&account.site).await?;
        }
        // Only the call that has set it up, and its repetitions, derive the stored codes.
        codes.retain(|code| factor.state.recovery_hashes.contains(&hash_code(code)));
        Ok(Ok(codes))
    }

    /// A call that loses against a parallel one does not learn whether its code was right.
    async fn store_two_factor(
        &self,
        account: &AgentAccount,
        factor: &StoredTwoFactor,
    ) -> Result<(), DeskError> {
        let is_stored = self.store.put_two_factor(account, factor).await?;
        is_stored
            .then_some(())
            .ok_or(ApiError::RateLimited { retry_after: RETRY_AFTER_OVERLOAD }.into())
    }

    /// The defaults are those of all apps: SHA-1, 6 digits, 30 seconds, and one step of tolerance.
    fn decrypt_totp(&self, account: &AgentAccount, factor: &StoredTwoFactor) -> Option<Totp> {
        let secret =
            self.store.decrypt_secret(&encryption_context(account), &factor.encrypted_secret);
        Some(Builder::new().with_secret(secret.ok()?).build_noncompliant())
    }

    async fn audit_two_factor(
        &self,
        account: &AgentAccount,
        action: AuditAction,
        author: AuditAuthor,
    ) -> Result<(), DeskError> {
        let details = json!({ "email": account.email });
        self.write_audit_entry(account_change_audit_entry(account, action, author, details)).await
    }
}

fn encryption_context(account: &AgentAccount) -> String {
    format!("second factor {}", account.id)
}

fn derive_bytes(proof: &TwoFactorProof, purpose: &str) -> [u8; 32] {
    hash_secret(&format!("{purpose} {}", encode_hex(&proof.random_bytes)))
}

fn derive_recovery_codes(proof: &TwoFactorProof) -> Vec<String> {
    let derive_code = |number| {
        let bytes = derive_bytes(proof, &format!("recovery code {number}"));
        bytes[..RECOVERY_CODE_BYTES].chunks(2).map(encode_hex).collect::<Vec<_>>().join("-")
    };
    (0..RECOVERY_CODES).map(derive_code).collect()
}

fn normalize_code(typed: &str) -> String {
    typed.replace(|c: char| !c.is_ascii_alphanumeric(), "").to_lowercase()
}

fn hash_code(code: &str) -> String {
    encode_hex(&hash_secret(&normalize_code(code)))
}
