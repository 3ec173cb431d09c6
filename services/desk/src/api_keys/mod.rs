//! The API keys of bots. A key must never sign in to the account of a person.

pub(crate) mod api;
pub(crate) mod last_use;

use crate::audit::SignInMethod;
use crate::error::DeskError;
use crate::metrics::{self, SignInOutcome};
use crate::service::DeskService;
use frontdesk_core::identity::sign_in_settings::ApiKeyRecord;
use frontdesk_rpc::{
    ApiError, ApiKeyWithAccount, Clock as _, SentApiKey, SignInTimeAndAddress, SystemClock,
};

impl DeskService {
    pub(crate) async fn check_api_key_and_sign_in(
        &self,
        sent: &SentApiKey,
        origin: &SignInTimeAndAddress,
    ) -> Result<ApiKeyWithAccount, ApiError> {
        let Some(found) = self.find_usable_api_key(sent).await? else {
            metrics::count_sign_in(SignInOutcome::Refused);
            return Err(unknown_key_error());
        };
        let method = SignInMethod::ApiKey(found.key.id);
        self.record_successful_sign_in(&found.account, &method, origin).await?;
        Ok(found)
    }

    pub(crate) async fn find_usable_api_key(
        &self,
        sent: &SentApiKey,
    ) -> Result<Option<ApiKeyWithAccount>, DeskError> {
        let Some(site) = self.store.find_site(&sent.site).await? else { return Ok(None) };
        let now = SystemClock.now();
        if site.value.sign_in.api_key_revocations().is_revoked(sent.id, now) {
            return Ok(None);
        }
        // Hashes need no comparison in constant time: a caller cannot choose their bytes.
        let is_sent_key = |key: &ApiKeyRecord| key.id == sent.id && key.key_hash == sent.hash;
        let Some(key) = site.value.sign_in.api_keys.into_iter().find(is_sent_key) else {
            return Ok(None);
        };
        let account = self.store.find_account(&sent.site, key.bot).await?;
        let account = account.filter(|account| account.profile.bot && !account.disabled);
        let Some(account) = account else { return Ok(None) };
        self.record_key_use(&sent.site, key.id, now).await;
        Ok(Some(ApiKeyWithAccount { key, account }))
    }
}

pub(crate) fn unknown_key_error() -> ApiError {
    ApiError::Unauthenticated("the API key is unknown, revoked or expired".into())
}
