//! The layer below all features: the store, cached sites and accounts, and writing to the audit log.

mod audit_log;
mod site_changes;

pub(crate) use audit_log::site_change_audit_entry;

use crate::error::DeskError;
use crate::expiring_cache::ExpiringCache;
use crate::settings::DeskSettings;
use crate::store::DeskStore;
use frontdesk_core::identity::sign_in_settings::ApiKeyRevocations;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_rpc::{AgentAccount, ApiError, SiteConfig, TokenRevocations};
use frontdesk_store::desk::{DeskDatabase, Versioned};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

pub(crate) type SiteTitles = Arc<BTreeMap<SiteId, String>>;

/// Token generations and revoked API keys are cached for this time, because all gateways request
/// them every few seconds.
const MAX_TOKEN_GENERATIONS_AGE: Duration = Duration::from_secs(1);

pub struct DeskState {
    pub(crate) store: DeskStore,
    sites_by_id: ExpiringCache<SiteId, Arc<SiteConfig>>,
    sites_by_widget_key: ExpiringCache<String, Arc<SiteConfig>>,
    accounts_by_id: ExpiringCache<(SiteId, AgentId), Arc<AgentAccount>>,
    token_revocations: ExpiringCache<SiteId, Arc<BTreeMap<AgentId, TokenRevocations>>>,
    api_key_revocations: ExpiringCache<SiteId, Arc<ApiKeyRevocations>>,
    site_titles: ExpiringCache<(), SiteTitles>,
}

impl DeskState {
    pub(crate) fn new(database: DeskDatabase, settings: &DeskSettings) -> Self {
        let keep_for = settings.cache_for_ms.to_duration();
        Self {
            store: database.into(),
            sites_by_id: ExpiringCache::new(keep_for),
            sites_by_widget_key: ExpiringCache::new(keep_for),
            accounts_by_id: ExpiringCache::new(keep_for),
            token_revocations: ExpiringCache::new(keep_for.min(MAX_TOKEN_GENERATIONS_AGE)),
            api_key_revocations: ExpiringCache::new(keep_for.min(MAX_TOKEN_GENERATIONS_AGE)),
            site_titles: ExpiringCache::new(keep_for),
        }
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

    fn cache_site(&self, site: Versioned<SiteConfig>) -> Arc<SiteConfig> {
        let site = Arc::new(site.value);
        self.sites_by_id.put(site.id.clone(), site.clone());
        self.sites_by_widget_key.put(site.widget_key.clone(), site.clone());
        site
    }

    pub(crate) fn clear_account_caches(&self) {
        self.accounts_by_id.clear();
        self.token_revocations.clear();
    }

    pub(crate) async fn find_site_by_widget_key(
        &self,
        key: &str,
    ) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        if let Some(site) = self.sites_by_widget_key.get(&key.to_owned()) {
            return Ok(Some(site));
        }
        let stored = self.store.find_site_by_widget_key(key).await.map_err(DeskError::from)?;
        Ok(stored.map(|site| self.cache_site(site)))
    }

    pub(crate) async fn find_site_config(
        &self,
        site: &SiteId,
    ) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        if let Some(site) = self.sites_by_id.get(site) {
            return Ok(Some(site));
        }
        let stored = self.store.find_site(site).await.map_err(DeskError::from)?;
        Ok(stored.map(|site| self.cache_site(site)))
    }

    pub(crate) async fn list_site_configs(&self) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        let stored = self.store.list_sites().await.map_err(DeskError::from)?;
        Ok(stored.into_iter().map(|site| self.cache_site(site)).collect())
    }

    pub(crate) async fn find_agent_account(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Option<Arc<AgentAccount>>, ApiError> {
        let key = (site.clone(), agent);
        if let Some(account) = self.accounts_by_id.get(&key) {
            return Ok(Some(account));
        }
        let stored = self.store.find_account(site, agent).await.map_err(DeskError::from)?;
        Ok(stored.map(Arc::new).inspect(|account| self.accounts_by_id.put(key, account.clone())))
    }

    pub(crate) async fn list_token_revocations(
        &self,
        site: &SiteId,
    ) -> Result<Arc<BTreeMap<AgentId, TokenRevocations>>, ApiError> {
        if let Some(revocations) = self.token_revocations.get(site) {
            return Ok(revocations);
        }
        let stored = self.store.list_token_revocations(site).await.map_err(DeskError::from)?;
        let revocations = Arc::new(stored);
        self.token_revocations.put(site.clone(), revocations.clone());
        Ok(revocations)
    }

    pub(crate) async fn list_api_key_revocations(
        &self,
        site: &SiteId,
    ) -> Result<Arc<ApiKeyRevocations>, ApiError> {
        if let Some(revocations) = self.api_key_revocations.get(site) {
            return Ok(revocations);
        }
        let revocations = Arc::new(self.load_sign_in_settings(site).await?.api_key_revocations());
        self.api_key_revocations.put(site.clone(), revocations.clone());
        Ok(revocations)
    }

    pub(crate) async fn load_site_config(
        &self,
        site: &SiteId,
    ) -> Result<Arc<SiteConfig>, ApiError> {
        self.find_site_config(site).await?.ok_or_else(|| ApiError::NotFound("site".into()))
    }

    pub(crate) async fn load_site_titles(&self) -> Result<SiteTitles, DeskError> {
        if let Some(titles) = self.site_titles.get(&()) {
            return Ok(titles);
        }
        let sites = self.store.list_sites().await?.into_iter();
        let titles: SiteTitles =
            Arc::new(sites.map(|site| (site.value.id, site.value.title)).collect());
        self.site_titles.put((), titles.clone());
        Ok(titles)
    }

    /// The accounts of a site, sorted by address.
    pub async fn list_accounts(&self, site: &SiteId) -> Result<Vec<AgentAccount>, DeskError> {
        Ok(self.store.list_accounts(site).await?)
    }
}
