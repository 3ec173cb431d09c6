//! The parts of a site's configuration that affect statistics.

use super::StatisticsService;
use frontdesk_core::ids::{AgentId, QueueId, SiteId};
use frontdesk_core::statistics::StatisticsConfig;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::{AgentAccount, ApiError, SiteConfig};
use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) struct SiteStatisticsConfig {
    pub(super) config: Arc<SiteConfig>,
    accounts_by_id: BTreeMap<AgentId, AgentAccount>,
    /// Whether durations exclude the time in which a queue was closed.
    only_business_hours: bool,
}

impl StatisticsService {
    pub(super) async fn load_statistics_config(
        &self,
        site: &SiteId,
        only_business_hours: bool,
    ) -> Result<SiteStatisticsConfig, ApiError> {
        let config = self.load_site_config(site).await?;
        let accounts_by_id = self.desk.list_accounts(site).await?;
        let accounts_by_id =
            accounts_by_id.into_iter().map(|account| (account.id, account)).collect();
        Ok(SiteStatisticsConfig { config, accounts_by_id, only_business_hours })
    }
}

impl StatisticsConfig for SiteStatisticsConfig {
    fn counted_time_between(&self, queue: &QueueId, from: Timestamp, to: Timestamp) -> Millis {
        let hours = self
            .config
            .find_queue(queue)
            .and_then(|queue| self.config.opening_hours_of_queue(queue));
        match hours.filter(|_| self.only_business_hours) {
            Some(hours) => hours.open_time_between(from, to),
            None => to.since(from),
        }
    }

    fn answer_time_target(&self, queue: &QueueId) -> Option<Millis> {
        self.config.find_queue(queue)?.answer_within
    }

    fn is_bot(&self, agent: AgentId) -> bool {
        let account = self.accounts_by_id.get(&agent);
        account.is_some_and(|account| account.profile.bot)
    }

    fn slots_per_conversation(&self, queue: &QueueId) -> u32 {
        self.config.find_queue(queue).map_or(1, |queue| queue.weight)
    }

    fn agent_capacity(&self, agent: AgentId) -> Option<u32> {
        self.accounts_by_id.get(&agent).map(|account| account.profile.capacity)
    }
}
