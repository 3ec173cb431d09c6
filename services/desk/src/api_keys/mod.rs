//! The API keys of bots. A key must never sign in to the account of a person.

mod api;
pub(crate) mod last_use;

use crate::accounts::Accounts;
use crate::audit::SignInMethod;
use crate::configuration::SiteDocuments;
use crate::error::DeskError;
use crate::feature::Feature;
use crate::metrics::{self, SignInOutcome};
use crate::sign_in::SignIns;
use crate::state::DeskState;
use derive_more::Deref;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::identity::sign_in_settings::ApiKeyRecord;
use frontdesk_desk_rpc::api_keys::{ApiKeyWithAccount, SentApiKey};
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::ExpiringCache;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use frontdesk_store::schema;
use std::sync::Arc;

pub(crate) const FEATURE: Feature<ApiKeys> = Feature {
    tables: FeatureTables { schema: Some(schema!("api_keys")), personal_data: &[] },
    handlers: &[api::add_handlers],
    jobs: &[],
};

/// Checks keys, and records their use.
#[derive(Deref)]
pub(crate) struct ApiKeys {
    #[deref(forward)]
    desk: Arc<DeskState>,
    documents: Arc<SiteDocuments>,
    accounts: Arc<Accounts>,
    sign_ins: Arc<SignIns>,
    recently_used_keys: ExpiringCache<(SiteId, u32), ()>,
}

impl ApiKeys {
    pub(crate) fn new(
        desk: Arc<DeskState>,
        documents: Arc<SiteDocuments>,
        accounts: Arc<Accounts>,
        sign_ins: Arc<SignIns>,
    ) -> Self {
        Self {
            desk,
            documents,
            accounts,
            sign_ins,
            recently_used_keys: ExpiringCache::new(
                last_use::MAX_RECENTLY_USED_KEYS,
                last_use::KEY_USE_INTERVAL,
            ),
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
