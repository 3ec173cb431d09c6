//! Checks the API key that a bot has sent, and records its use without a write for each call.

use crate::access::accounts::Accounts;
use crate::access::audit::SignInMethod;
use crate::access::sign_in::SignIns;
use crate::shared::error::DeskError;
use crate::shared::metrics;
use crate::shared::metrics::SignInOutcome;
use crate::shared::site_records::SiteRecords;
use crate::sites::configuration::SiteDocuments;
use derive_more::Deref;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::sign_in_settings::{ApiKeyId, ApiKeyRecord};
use frontdesk_desk_rpc::api_keys::{ApiKeyWithAccount, SentApiKey};
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::ExpiringCache;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use std::sync::Arc;
use std::time::Duration;

/// Each desk stores a key's use at most once in this time.
const KEY_USE_INTERVAL: Duration = Duration::from_secs(60);
/// At about 100 bytes each, 1 MB.
const MAX_RECENTLY_USED_KEYS: u64 = 10_000;

/// Checks keys, and records their use.
#[derive(Deref)]
pub(crate) struct ApiKeys {
    #[deref(forward)]
    desk: Arc<SiteRecords>,
    pub(super) documents: Arc<SiteDocuments>,
    pub(super) accounts: Arc<Accounts>,
    sign_ins: Arc<SignIns>,
    recently_used_keys: ExpiringCache<(SiteId, u32), ()>,
}

impl ApiKeys {
    pub(crate) fn new(
        desk: Arc<SiteRecords>,
        documents: Arc<SiteDocuments>,
        accounts: Arc<Accounts>,
        sign_ins: Arc<SignIns>,
    ) -> Self {
        Self {
            desk,
            documents,
            accounts,
            sign_ins,
            recently_used_keys: ExpiringCache::new(MAX_RECENTLY_USED_KEYS, KEY_USE_INTERVAL),
        }
    }

    pub(crate) async fn check_api_key_and_sign_in(
        &self,
        sent: &SentApiKey,
        origin: &SignInTimeAndAddress,
    ) -> Result<ApiKeyWithAccount, ApiError> {
        let Some(found) = self.find_usable_api_key(sent).await? else {
            metrics::count_sign_in(SignInOutcome::Rejected);
            return Err(unknown_key_error());
        };
        let method = SignInMethod::ApiKey(found.key.id);
        self.sign_ins.record_successful_sign_in(&found.account, &method, origin).await?;
        Ok(found)
    }

    pub(crate) async fn find_usable_api_key(
        &self,
        sent: &SentApiKey,
    ) -> Result<Option<ApiKeyWithAccount>, DeskError> {
        self.staff_gate.wait_until_open().await;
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

    async fn record_key_use(&self, site: &SiteId, id: ApiKeyId, now: Timestamp) {
        let key = (site.clone(), id.0);
        if self.recently_used_keys.get(&key).is_some() {
            return;
        }
        self.recently_used_keys.put(key, ());
        if let Err(error) = self.store.put_key_use(site, id, now).await {
            tracing::warn!(
                event = "desk.key_use_not_recorded",
                %site,
                %error,
                "failed to store the last use of an API key, accepting the key"
            );
        }
    }
}

pub(crate) fn unknown_key_error() -> ApiError {
    ApiError::Unauthenticated("the API key is unknown, revoked or expired".into())
}
