//! Signs in a person who chooses a password through a link.

use super::sign_ins::SignIns;
use crate::access::audit::{SignInMethod, account_as_author};
use crate::shared::error::DeskError;
use crate::shared::validate;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_rpc::people::{PasswordLinkUse, PasswordOutcome, VerifiedAccount};

impl SignIns {
    /// With two-factor authentication, a link alone opens nothing. A site's demand for it is not
    /// enough, because the link's reader could then set it up.
    pub(crate) async fn needs_private_link(
        &self,
        site: &SiteId,
        email: &str,
    ) -> Result<bool, DeskError> {
        let account = self.accounts.find_account_by_id_or_email(site, email).await?;
        Ok(!self.store.has_two_factor(&account).await?)
    }

    /// The link stays usable if the name, the password or the code is rejected.
    pub(crate) async fn set_password_by_link(
        &self,
        PasswordLinkUse { token_hash, password, name, two_factor, origin }: PasswordLinkUse,
    ) -> Result<PasswordOutcome, DeskError> {
        let mut account =
            self.accounts.load_usable_password_link(token_hash, origin.at).await?.account;
        let name = name.as_deref().map(validate::normalize_name).transpose()?;
        let password = validate::check_new_password(&password, &account.email).await?;

        let checked = self.check_two_factor(&account, &two_factor, &origin).await?;
        let recovery_codes = match checked {
            Ok(codes) => codes,
            Err(rejection) => return Ok(PasswordOutcome::TwoFactorNeeded(rejection)),
        };

        let author = account_as_author(&account, &origin);
        let hash =
            self.accounts.audit_and_hash_new_password(&account, &password, author.clone()).await?;
        if let Some(name) = name.filter(|name| **name != *account.profile.name) {
            account.profile.name = name.into();
            self.accounts.audit_and_store_own_profile(&account, author).await?;
        }
        account.token_generation =
            self.store.use_password_link(&account.site, token_hash, hash).await?;

        self.record_successful_sign_in(&account, &SignInMethod::Password, &origin).await?;
        let verified = VerifiedAccount { account, recovery_codes, password_expires_at: None };
        Ok(PasswordOutcome::SignedIn(verified.into()))
    }
}
