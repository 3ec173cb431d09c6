//! Checks the API key that a bot has sent, and records its use without a write for each call.

use crate::access::accounts::Accounts;
use crate::access::audit::SignInMethod;
use crate::access::passwords::PasswordChecker;
use crate::access::sign_in::SignIns;
use crate::shared::error::DeskError;
use crate::shared::metrics;
use crate::shared::metrics::SignInOutcome;
use crate::shared::site_records::SiteRecords;
use crate::sites::configuration::SiteDocuments;
use derive_more::Deref;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::access::identity::sign_in_settings::{ApiKeyId, ApiKeyRecord};
use frontdesk_desk_rpc::api_keys::{
    ApiKeyWithAccount, OPERATOR_KEY_PREFIX, SentApiKey, hash_secret,
};
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::ExpiringCache;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::SetOnce;

/// Each desk stores a key's use at most once in this time.
const KEY_USE_INTERVAL: Duration = Duration::from_secs(60);
/// At about 100 bytes each, 1 MB.
const MAX_RECENTLY_USED_KEYS: u64 = 10_000;
const MIN_SECRET_CHARS: usize = 32;
const FIRST_KEY_WAIT: Duration = Duration::from_secs(3);

/// The key in this desk's settings.
pub(crate) struct FirstOperatorKey {
    pub(super) hash: [u8; 32],
    pub(super) is_stored: SetOnce<()>,
}

impl FirstOperatorKey {
    pub(crate) fn from_setting(key: &str) -> Result<Self, DeskError> {
        let secret = key.trim().strip_prefix(OPERATOR_KEY_PREFIX).unwrap_or_default();
        if secret.len() < MIN_SECRET_CHARS || !secret.chars().all(|c| c.is_ascii_alphanumeric()) {
            let advice = "desk.operator_key: make it with `echo fdo_$(openssl rand -hex 24)`";
            return Err(DeskError::Invalid(advice.into()));
        }
        Ok(Self { hash: hash_secret(secret), is_stored: SetOnce::new() })
    }
}

/// Checks keys, and records their use.
#[derive(Deref)]
pub(crate) struct ApiKeys {
    #[deref(forward)]
    desk: Arc<SiteRecords>,
    pub(super) documents: Arc<SiteDocuments>,
    pub(super) accounts: Arc<Accounts>,
    sign_ins: Arc<SignIns>,
    pub(super) password_checker: Arc<PasswordChecker>,
    pub(super) first_operator_key: Option<FirstOperatorKey>,
    recently_used_keys: ExpiringCache<(SiteId, u32), ()>,
}

impl ApiKeys {
    pub(crate) fn new(
        desk: Arc<SiteRecords>,
        documents: Arc<SiteDocuments>,
        accounts: Arc<Accounts>,
        sign_ins: Arc<SignIns>,
        password_checker: Arc<PasswordChecker>,
        first_operator_key: Option<FirstOperatorKey>,
    ) -> Self {
        Self {
            desk,
            documents,
            accounts,
            sign_ins,
            password_checker,
            first_operator_key,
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
        if let Some(first) = self.first_operator_key.as_ref().filter(|key| key.hash == sent.hash) {
            frontdesk_rpc::check_format_is_active(DataFormat::SECOND)?;
            let stored = async { Ok(first.is_stored.wait().await) };
            with_deadline(FIRST_KEY_WAIT, "desk.operator_key", stored).await?;
        }
        let Some(site) = self.store.find_site(&sent.site).await? else { return Ok(None) };

        // Hashes need no comparison in constant time: a caller cannot choose their bytes.
        let is_sent_key = |key: &&ApiKeyRecord| {
            key.key_hash == sent.hash && (key.id == sent.id || sent.site.is_platform())
        };
        let keys = &site.value.sign_in;
        let Some(key) = keys.api_keys.iter().find(is_sent_key).cloned() else { return Ok(None) };
        let now = SystemClock.now();
        if keys.api_key_revocations().is_revoked(key.id, now) {
            return Ok(None);
        }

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
