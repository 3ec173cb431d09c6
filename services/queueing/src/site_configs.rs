//! Keeps the configurations of all sites, so that the queues go on while `desk` is away.

use crate::calls::call_with_deadline;
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::queue::PriorityAndWeight;
use frontdesk_rpc::{ApiError, Desk, SiteConfig};
use frontdesk_runtime::changes::ChangedSites;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use tokio::sync::SetOnce;

/// For queues that were removed from the configuration. Their conversations keep waiting.
const REMOVED_QUEUE_PRIORITY: PriorityAndWeight =
    PriorityAndWeight { priority_minutes: 0, weight: 1 };

pub(crate) struct SiteConfigCache {
    desk: Arc<dyn Desk>,
    configs: Mutex<HashMap<SiteId, Arc<SiteConfig>>>,
    first_load: SetOnce<()>,
}

impl SiteConfigCache {
    pub(crate) fn new(desk: Arc<dyn Desk>) -> Self {
        Self { desk, configs: Mutex::default(), first_load: SetOnce::new() }
    }

    /// `NotFound` if the site does not exist.
    pub(crate) async fn get_or_fetch_config(
        &self,
        site: &SiteId,
    ) -> Result<Arc<SiteConfig>, ApiError> {
        let cached = self.configs.lock().get(site).cloned();
        if let Some(config) = cached {
            return Ok(config);
        }
        let config = call_with_deadline("desk.site", self.desk.find_site_config(site)).await?;
        let config = config.ok_or_else(|| ApiError::NotFound(format!("site {site}")))?;
        // `reload_configs` may have stored a newer one meanwhile.
        Ok(self.configs.lock().entry(site.clone()).or_insert(config).clone())
    }

    /// Returns the configurations that differ from the known ones.
    pub(crate) async fn reload_configs(
        &self,
        changed: &ChangedSites,
    ) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        let sites = call_with_deadline("desk.sites", self.desk.load_changed_sites(changed)).await?;

        let mut cached = self.configs.lock();
        let differing = sites.iter().filter(|s| cached.get(&s.id) != Some(s)).cloned().collect();
        cached.retain(|site, _| !changed.contains(site));
        cached.extend(sites.into_iter().map(|site| (site.id.clone(), site)));
        // Fails after the first time.
        let _ = self.first_load.set(());
        Ok(differing)
    }

    pub(crate) async fn wait_for_first_load(&self) -> Result<(), ApiError> {
        call_with_deadline("desk.sites", async { Ok(self.first_load.wait().await) }).await.copied()
    }

    pub(crate) fn cached_sites(&self) -> Vec<SiteId> {
        self.configs.lock().keys().cloned().collect()
    }
}

pub(crate) fn queue_priority_and_weight(site: &SiteConfig, queue: &QueueId) -> PriorityAndWeight {
    site.find_queue(queue).map_or(REMOVED_QUEUE_PRIORITY, |q| PriorityAndWeight {
        priority_minutes: q.priority_minutes,
        weight: q.weight,
    })
}
