//! Reports from the sums that the courier keeps, and the plans that follow from them. Stores
//! only the counts of invitations and canned replies, which conversations do not record.

mod counted_conversations;
mod goals;
mod group_names;
mod replay;
mod reply_times;
pub(crate) mod report;
pub(crate) mod rule_counts;
mod rule_trial;
mod service;
pub(crate) mod staffing;
mod store;
#[cfg(test)]
mod store_tests;
#[cfg(test)]
mod tests;
mod usage;

pub use service::StatisticsService;

use crate::shared::api::FeatureHandlers;
use crate::shared::feature::Feature;
use frontdesk_conversation::automation::rules::counts::{RuleCount, UtcDay};
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::time::Millis;
use frontdesk_desk_rpc::statistics::{QueueDayCounts, Statistics};
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use frontdesk_store::schema;
use report::get_statistics;
use std::collections::HashMap;

pub(crate) const FEATURE: Feature<StatisticsService> = Feature {
    tables: FeatureTables { schema: Some(schema!("statistics")), personal_data: &[] },
    handlers: &[add_handlers],
    jobs: &[],
};

#[async_impl]
impl Statistics for StatisticsService {
    async fn read_today_queue_counts(
        &self,
        site: &SiteId,
    ) -> Result<HashMap<QueueId, QueueDayCounts>, ApiError> {
        Ok(self.count_today_by_queue(site).await?)
    }

    async fn read_usual_reply_times(
        &self,
        site: &SiteId,
    ) -> Result<HashMap<QueueId, Millis>, ApiError> {
        Ok(self.measure_reply_times(site).await?)
    }

    async fn add_rule_counts(&self, site: &SiteId, counts: Vec<RuleCount>) -> Result<(), ApiError> {
        let today = UtcDay::containing(self.clock.now());
        Ok(self.desk.store.add_rule_counts(site, today, counts).await?)
    }
}

fn add_handlers(handlers: &mut FeatureHandlers<StatisticsService>) {
    handlers.add(get_statistics);
    handlers.add(goals::get_goal_results);
    handlers.add(counted_conversations::list_counted_conversations);
    handlers.add(replay::replay_chats);
    handlers.add(staffing::plan_staffing);
    handlers.add(usage::list_usage);
}
