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
pub(crate) mod staffing;
mod store;
#[cfg(test)]
mod store_tests;
#[cfg(test)]
mod tests;

use crate::configuration::SiteDocuments;
use crate::error::DeskError;
use crate::feature::Feature;
use crate::state::DeskState;
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::rules::counts::{RuleCount, UtcDay};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_rpc::statistics::{QueueDayCounts, Statistics};
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_macros::async_impl;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::protobuf_time;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::sessions::Sessions;
use frontdesk_runtime::clock::Clock;
use frontdesk_store::schema;
use std::collections::HashMap;
use std::sync::Arc;

pub(crate) const FEATURE: Feature<StatisticsService> = Feature {
    tables: FeatureTables { schema: Some(schema!("statistics")), personal_data: &[] },
    handlers: &[report::add_handlers],
    jobs: &[],
};

pub struct StatisticsService {
    desk: Arc<DeskState>,
    documents: Arc<SiteDocuments>,
    sessions: Arc<dyn Sessions>,
    clock: Arc<dyn Clock>,
}

impl StatisticsService {
    /// `sessions` owns the conversations of the sites in `desk`.
    pub(crate) fn new(
        desk: Arc<DeskState>,
        documents: Arc<SiteDocuments>,
        sessions: Arc<dyn Sessions>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { desk, documents, sessions, clock }
    }

    /// The period of a request. Without an end it ends now.
    fn parse_statistics_period(
        &self,
        from: Option<&protobuf_time::ProtoTimestamp>,
        to: Option<&protobuf_time::ProtoTimestamp>,
    ) -> Result<(Timestamp, Timestamp), ApiError> {
        let parse = |at: &protobuf_time::ProtoTimestamp, name: &str| {
            timestamp_from_proto(at)
                .ok_or_else(|| ApiError::InvalidArgument(format!("{name} is not a valid time")))
        };
        let from = from.ok_or_else(|| ApiError::InvalidArgument("from is missing".into()))?;
        let to = to.map(|to| parse(to, "to")).transpose()?;
        Ok((parse(from, "from")?, to.unwrap_or_else(|| self.clock.now())))
    }
}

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
        Ok(self.desk.store.add_rule_counts(site, today, counts).await.map_err(DeskError::from)?)
    }
}
