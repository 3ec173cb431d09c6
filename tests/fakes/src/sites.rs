//! A fake directory with the engine's settings of one site.

use crate::calls::Calls;
use crate::samples::{demo_site, queue_id};
use async_trait::async_trait;
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_conversation_rpc::api::sites::SiteDirectory;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_proto::ApiError;
use frontdesk_rpc::with_deadline;
use frontdesk_runtime::changes::{
    Change, ChangeFeed, ChangeTopic, ChangeVersion, ChangedSites, HasChangeFeed,
};
use parking_lot::{MappedMutexGuard, Mutex, MutexGuard};
use std::sync::Arc;
use std::time::Duration;

/// As long as a real directory waits for the desk.
const DESK_DEADLINE: Duration = Duration::from_secs(5);

/// A test may change the site at any time. Roles that keep a copy notice it after `announce`.
pub struct FakeSites {
    calls: Arc<Calls>,
    config: Mutex<EngineConfig>,
    feed: ChangeFeed,
}

impl FakeSites {
    /// The site `demo`, with the queue `sales`.
    pub fn new(calls: Arc<Calls>) -> Self {
        let sales = QueueConfig::queue_with_defaults(queue_id("sales"));
        let config = Mutex::new(EngineConfig::with_one_queue(demo_site(), sales));
        Self { calls, config, feed: ChangeFeed::default() }
    }

    pub fn site_config(&self) -> Arc<EngineConfig> {
        Arc::new(self.config.lock().clone())
    }

    pub fn change_config(&self, change: impl FnOnce(&mut EngineConfig)) {
        change(&mut self.config.lock());
    }

    /// Adds the queue if the site lacks it.
    pub fn queue(&self, name: &str) -> MappedMutexGuard<'_, QueueConfig> {
        MutexGuard::map(self.config.lock(), |site| find_or_add_queue(&mut site.queues, name))
    }

    /// Returns when the roles have applied the test's changes.
    pub async fn announce(&self, topic: ChangeTopic) {
        self.feed.announce(&[Change { site: demo_site(), topic, version: ChangeVersion(0) }]).await;
    }

    async fn answer(&self, call: &'static str) -> Result<Arc<EngineConfig>, ApiError> {
        let answer = self.calls.answer("desk", call, || Ok(self.site_config()));
        with_deadline(DESK_DEADLINE, call, answer).await
    }
}

pub fn find_or_add_queue<'a>(queues: &'a mut Vec<QueueConfig>, name: &str) -> &'a mut QueueConfig {
    let id = queue_id(name);
    match queues.iter().position(|queue| queue.id == id) {
        Some(index) => &mut queues[index],
        None => queues.push_mut(QueueConfig::queue_with_defaults(id)),
    }
}

impl HasChangeFeed for FakeSites {
    fn change_feed(&self) -> &ChangeFeed {
        &self.feed
    }
}

#[async_trait]
impl SiteDirectory for FakeSites {
    async fn find_site_config(&self, id: &SiteId) -> Result<Option<Arc<EngineConfig>>, ApiError> {
        let site = self.answer("find_site_config").await?;
        Ok((site.id == *id).then_some(site))
    }

    async fn list_site_configs(&self) -> Result<Vec<Arc<EngineConfig>>, ApiError> {
        Ok(vec![self.answer("list_site_configs").await?])
    }

    async fn load_changed_sites(
        &self,
        _: &ChangedSites,
    ) -> Result<Vec<Arc<EngineConfig>>, ApiError> {
        Ok(vec![self.answer("load_changed_sites").await?])
    }

    async fn report_bug(
        &self,
        _: &SiteId,
        _: Option<ConversationId>,
        _: Timestamp,
    ) -> Result<(), ApiError> {
        self.answer("report_bug").await.map(drop)
    }
}
