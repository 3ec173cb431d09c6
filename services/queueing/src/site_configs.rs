//! Keeps the configurations of all sites, so that the queues go on while `desk` is away.

use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation_rpc::api::sites::SiteDirectory;
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::{ApiError, with_deadline};
use frontdesk_runtime::changes::ChangedSites;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::SetOnce;

const FIRST_LOAD_DEADLINE: Duration = Duration::from_secs(5);

pub(crate) struct SiteConfigCache {
    sites: Arc<dyn SiteDirectory>,
    configs: Mutex<HashMap<SiteId, Arc<EngineConfig>>>,
    first_load: SetOnce<()>,
}

impl SiteConfigCache {
    pub(crate) fn new(sites: Arc<dyn SiteDirectory>) -> Self {
        Self { sites, configs: Mutex::default(), first_load: SetOnce::new() }
    }

    /// `NotFound` if the site does not exist.
    pub(crate) async fn get_or_fetch_config(
        &self,
        site: &SiteId,
    ) -> Result<Arc<EngineConfig>, ApiError> {
        let cached = self.configs.lock().get(site).cloned();
        if let Some(config) = cached {
            return Ok(config);
        }
        let config = self.sites.find_site_config(site).await?;
        let config = config.ok_or_else(|| ApiError::NotFound(format!("site {site}")))?;
        // `reload_configs` may have stored a newer one meanwhile.
        Ok(self.configs.lock().entry(site.clone()).or_insert(config).clone())
    }

    /// Returns the configurations that differ from the known ones.
    pub(crate) async fn reload_configs(
        &self,
        changed: &ChangedSites,
    ) -> Result<Vec<Arc<EngineConfig>>, ApiError> {
        let sites = self.sites.load_changed_sites(changed).await?;

        let mut cached = self.configs.lock();
        let differing = sites.iter().filter(|s| cached.get(&s.id) != Some(s)).cloned().collect();
        cached.retain(|site, _| !changed.contains(site));
        cached.extend(sites.into_iter().map(|site| (site.id.clone(), site)));
        // Fails after the first time.
        let _ = self.first_load.set(());
        Ok(differing)
    }

    pub(crate) async fn wait_for_first_load(&self) -> Result<(), ApiError> {
        with_deadline(FIRST_LOAD_DEADLINE, "desk", async { Ok(self.first_load.wait().await) })
            .await
            .copied()
    }

    pub(crate) fn cached_sites(&self) -> Vec<SiteId> {
        self.configs.lock().keys().cloned().collect()
    }
}
