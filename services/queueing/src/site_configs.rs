//! Keeps the configurations of the sites, so that the queues go on while `desk` is away.

use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation_rpc::api::sites::SiteDirectory;
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::changes::{ChangedSites, CopyLoader, KnownCopy, LoadedCopies, SiteCopies};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::SetOnce;

const FIRST_LOAD_DEADLINE: Duration = Duration::from_secs(5);

pub(crate) struct SiteConfigCache {
    sites: Arc<dyn SiteDirectory>,
    configs: Arc<SiteCopies<Arc<EngineConfig>>>,
    first_load: SetOnce<()>,
}

impl SiteConfigCache {
    pub(crate) fn new(sites: Arc<dyn SiteDirectory>) -> Self {
        Self { sites, configs: Arc::new(SiteCopies::not_loaded()), first_load: SetOnce::new() }
    }

    /// `NotFound` if the site does not exist.
    pub(crate) async fn get_or_fetch_config(
        &self,
        site: &SiteId,
    ) -> Result<Arc<EngineConfig>, ApiError> {
        if let KnownCopy::Present(config) = self.configs.find_or_request(site) {
            return Ok(config);
        }

        let config = self.sites.find_site_config(site).await?;
        // The loader may have stored a newer one meanwhile.
        if let KnownCopy::Present(newer) = self.configs.find_copy(site) {
            return Ok(newer);
        }
        config.ok_or_else(|| ApiError::NotFound(format!("site {site}")))
    }

    pub(crate) fn begin_loading(&self) -> CopyLoader<Arc<EngineConfig>> {
        self.configs.begin_loading(self.sites.change_feed())
    }

    /// Waits until some configurations were loaded, and returns them.
    pub(crate) async fn load_next_configs(
        &self,
        loader: &mut CopyLoader<Arc<EngineConfig>>,
    ) -> Vec<Arc<EngineConfig>> {
        let configs = loader.load_next(|changed| self.load_configs(changed)).await;
        if self.configs.has_all_sites() || !configs.is_empty() {
            let _only_the_first_time = self.first_load.set(());
        }
        configs
    }

    async fn load_configs(
        &self,
        changed: ChangedSites,
    ) -> Result<LoadedCopies<Arc<EngineConfig>>, ApiError> {
        let sites = self.sites.load_changed_sites(&changed).await?;
        Ok(sites.into_iter().map(|site| (site.id.clone(), Some(site))).collect())
    }

    pub(crate) async fn wait_for_first_load(&self) -> Result<(), ApiError> {
        with_deadline(FIRST_LOAD_DEADLINE, "desk", async { Ok(self.first_load.wait().await) })
            .await
            .copied()
    }

    /// False only if all sites are known, and none passes the test.
    pub(crate) fn may_have_site(&self, is_wanted: impl Fn(&SiteId) -> bool) -> bool {
        !self.configs.has_all_sites() || self.cached_sites().iter().any(is_wanted)
    }

    pub(crate) fn cached_sites(&self) -> Vec<SiteId> {
        self.configs.list_sites_with_copy()
    }
}
