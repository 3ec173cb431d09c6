//! Answers the engine's questions about sites, by asking the desk.

use crate::desk::Desk;
use async_trait::async_trait;
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation_rpc::api::sites::SiteDirectory;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_proto::ApiError;
use frontdesk_runtime::changes::{ChangeFeed, ChangedSites, HasChangeFeed};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::{Arc, Weak};

pub struct EngineSites {
    desk: Arc<dyn Desk>,
    extracts: Mutex<HashMap<SiteId, CachedExtract>>,
}

/// `routing` asks for a site in every round. The desk's cache answers with the same allocation until
/// the site changes, so each extract is kept beside the address of its source.
type CachedExtract = (Weak<SiteConfig>, Arc<EngineConfig>);

impl EngineSites {
    pub fn new(desk: Arc<dyn Desk>) -> Self {
        Self { desk, extracts: Mutex::default() }
    }

    fn extract_of(&self, site: &Arc<SiteConfig>) -> Arc<EngineConfig> {
        let mut extracts = self.extracts.lock();
        if let Some((source, extract)) = extracts.get(&site.id)
            && source.as_ptr() == Arc::as_ptr(site)
        {
            return extract.clone();
        }

        let extract = Arc::new(site.to_engine_config());
        extracts.insert(site.id.clone(), (Arc::downgrade(site), extract.clone()));
        extract
    }
}

fn extract_all(sites: &[Arc<SiteConfig>]) -> Vec<Arc<EngineConfig>> {
    sites.iter().map(|site| Arc::new(site.to_engine_config())).collect()
}

impl HasChangeFeed for EngineSites {
    fn change_feed(&self) -> &ChangeFeed {
        self.desk.change_feed()
    }
}

#[async_trait]
impl SiteDirectory for EngineSites {
    async fn find_site_config(&self, site: &SiteId) -> Result<Option<Arc<EngineConfig>>, ApiError> {
        Ok(self.desk.find_site_config(site).await?.map(|site| self.extract_of(&site)))
    }

    async fn list_site_configs(&self) -> Result<Vec<Arc<EngineConfig>>, ApiError> {
        let sites = self.desk.list_site_configs().await?;
        // This forgets the deleted sites.
        self.extracts.lock().retain(|_, (source, _)| source.strong_count() > 0);
        Ok(extract_all(&sites))
    }

    async fn load_changed_sites(
        &self,
        changed: &ChangedSites,
    ) -> Result<Vec<Arc<EngineConfig>>, ApiError> {
        Ok(extract_all(&self.desk.load_changed_sites(changed).await?))
    }

    async fn report_bug(
        &self,
        site: &SiteId,
        conversation: Option<ConversationId>,
        now: Timestamp,
    ) -> Result<(), ApiError> {
        self.desk.report_bug(site, conversation, now).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Like the desk's cache, it answers with the same allocation until the site changes.
    #[derive(Default)]
    struct OneSiteDesk {
        site: Mutex<Arc<SiteConfig>>,
        change_feed: ChangeFeed,
    }

    impl HasChangeFeed for OneSiteDesk {
        fn change_feed(&self) -> &ChangeFeed {
            &self.change_feed
        }
    }

    #[async_trait]
    impl crate::desk::stand_in::Desk for OneSiteDesk {
        async fn find_site_config(&self, _: &SiteId) -> Result<Option<Arc<SiteConfig>>, ApiError> {
            Ok(Some(self.site.lock().clone()))
        }
    }

    #[tokio::test]
    async fn extract_is_reused_until_its_site_changes() {
        let desk = Arc::new(OneSiteDesk::default());
        let sites = EngineSites::new(<dyn Desk>::from_stand_in(desk.clone()));
        let id = desk.site.lock().id.clone();
        let first = sites.find_site_config(&id).await.unwrap().unwrap();

        let unchanged = sites.find_site_config(&id).await.unwrap().unwrap();
        *desk.site.lock() =
            Arc::new(SiteConfig { away_after_missed: Some(7), ..SiteConfig::default() });
        let changed = sites.find_site_config(&id).await.unwrap().unwrap();

        assert!(Arc::ptr_eq(&first, &unchanged));
        assert_ne!(first.away_after_missed, Some(7));
        assert_eq!(changed.away_after_missed, Some(7));
    }
}
