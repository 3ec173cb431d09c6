//! Measures the usual reply time that the widget shows. It is the first response of the reports.

use super::service::StatisticsService;
use crate::shared::error::DeskError;
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::time::Millis;
use frontdesk_desk_core::reports::statistics::{Dimension, DurationStatistic, StatisticsTable};
use std::collections::HashMap;

const MEASURED_PERIOD: Millis = Millis::from_mins(7 * 24 * 60);
/// Fewer responses say nothing about the next one.
const MIN_RESPONSES: u64 = 5;
/// Each pair of a queue and a channel has one row.
const MAX_ROWS: usize = 2_000;

impl StatisticsService {
    pub(super) async fn measure_reply_times(
        &self,
        site: &SiteId,
    ) -> Result<HashMap<QueueId, Millis>, DeskError> {
        let now = self.clock.now();
        let period = (now - MEASURED_PERIOD, now);
        let mut tables = [StatisticsTable::new(vec![Dimension::Queue, Dimension::Channel])];
        self.desk.store.fill_report_tables(site, period, &mut tables, MAX_ROWS).await?;
        let medians = tables[0].rows().flatten().filter_map(|(key, row)| {
            let times = row.duration_distribution(DurationStatistic::FirstResponse, true);
            let queue = key[0].parse::<QueueId>().ok()?;
            (key[1] == "web" && times.count >= MIN_RESPONSES).then_some((queue, times.p50))
        });
        Ok(medians.collect())
    }
}
