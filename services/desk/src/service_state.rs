//! The store, the caches and the helpers that all calls of the desk share.

use crate::accounts::password::PasswordChecker;
use crate::api_keys::last_use::KEY_USE_INTERVAL;
use crate::articles::ArticleCache;
use crate::calls::relay::RelaySettings;
use crate::configuration::DocumentWorker;
use crate::error::DeskError;
use crate::expiring_cache::ExpiringCache;
use crate::help::LibraryCache;
use crate::settings::DeskSettings;
use crate::setup::SetupSettings;
use crate::sign_in::known_networks::KnownNetworks;
use crate::sign_in::refusals::RefusedSignInLog;
use crate::sign_in::throttle::AccountLoginThrottle;
use crate::sign_in::without_site::SiteTitles;
use crate::store::DeskStore;
use frontdesk_core::identity::sign_in_settings::ApiKeyRevocations;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_rpc::{AgentAccount, SiteConfig, TokenRevocations};
use frontdesk_store::desk::{DeskDatabase, Versioned};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// Token generations and revoked API keys are cached for this time, because all gateways request
/// them every few seconds.
const MAX_TOKEN_GENERATIONS_AGE: Duration = Duration::from_secs(1);

pub struct DeskService {
    pub(crate) store: DeskStore,
    pub(crate) setup: SetupSettings,
    pub(crate) relay: RelaySettings,
    pub(crate) password_checker: PasswordChecker,
    pub(crate) document_worker: DocumentWorker,
    pub(crate) articles: ArticleCache,
    pub(crate) libraries: LibraryCache,
    pub(crate) sites_by_id: ExpiringCache<SiteId, Arc<SiteConfig>>,
    pub(crate) sites_by_widget_key: ExpiringCache<String, Arc<SiteConfig>>,
    pub(crate) accounts_by_id: ExpiringCache<(SiteId, AgentId), Arc<AgentAccount>>,
    pub(crate) token_revocations: ExpiringCache<SiteId, Arc<BTreeMap<AgentId, TokenRevocations>>>,
    pub(crate) api_key_revocations: ExpiringCache<SiteId, Arc<ApiKeyRevocations>>,
    pub(crate) recently_used_keys: ExpiringCache<(SiteId, u32), ()>,
    pub(crate) site_titles: ExpiringCache<(), SiteTitles>,
    pub(crate) login_throttle: AccountLoginThrottle,
    pub(crate) known_networks: Arc<KnownNetworks>,
    pub(crate) refused_sign_in_log: RefusedSignInLog,
}

impl DeskService {
    /// Creates the role on a database with `DESK_SCHEMAS`. This takes as long as hashing one
    /// password.
    ///
    /// # Errors
    /// `Invalid` if the settings are out of range.
    pub async fn new(database: DeskDatabase, settings: &DeskSettings) -> Result<Self, DeskError> {
        let keep_for = settings.cache_for_ms.to_duration();
        Ok(Self {
            store: database.into(),
            setup: settings.setup.clone(),
            relay: settings.relay.to_checked().map_err(DeskError::Invalid)?,
            password_checker: PasswordChecker::new(settings).await?,
            document_worker: DocumentWorker::default(),
            articles: ArticleCache::default(),
            libraries: LibraryCache::default(),
            sites_by_id: ExpiringCache::new(keep_for),
            sites_by_widget_key: ExpiringCache::new(keep_for),
            accounts_by_id: ExpiringCache::new(keep_for),
            token_revocations: ExpiringCache::new(keep_for.min(MAX_TOKEN_GENERATIONS_AGE)),
            api_key_revocations: ExpiringCache::new(keep_for.min(MAX_TOKEN_GENERATIONS_AGE)),
            recently_used_keys: ExpiringCache::new(KEY_USE_INTERVAL),
            site_titles: ExpiringCache::new(keep_for),
            login_throttle: AccountLoginThrottle::default(),
            known_networks: Arc::default(),
            refused_sign_in_log: RefusedSignInLog::default(),
        })
    }

    /// Clears the caches after a change by this process. Other processes see the change when their
    /// caches expire.
    pub(crate) fn clear_caches(&self) {
        self.sites_by_id.clear();
        self.sites_by_widget_key.clear();
        self.accounts_by_id.clear();
        self.site_titles.clear();
        self.token_revocations.clear();
        self.api_key_revocations.clear();
    }

    pub(crate) fn cache_site(&self, site: Versioned<SiteConfig>) -> Arc<SiteConfig> {
        let site = Arc::new(site.value);
        self.sites_by_id.put(site.id.clone(), site.clone());
        self.sites_by_widget_key.put(site.widget_key.clone(), site.clone());
        site
    }
}
