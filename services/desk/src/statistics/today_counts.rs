//! Today's counts of each queue, for the supervisors' board. Only conversations that changed since
//! the last count are read, and their new values replace the old ones. The result must equal that
//! of a report for the same period.

use super::statistics_config::SiteStatisticsConfig;
use super::{RECORDS_PER_PAGE, StatisticsService};
use frontdesk_core::ids::{ConversationId, QueueId, SiteId};
use frontdesk_core::site::opening_hours::day_bounds;
use frontdesk_core::statistics::{
    ConversationRecord, CountStatistic, Dimension, StatisticsConfig, StatisticsRow, StatisticsTable,
};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::{ApiError, ConversationPageStart, QueueDayCounts, SiteConfig};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Counts are reused for this time, because every gateway with an open supervisor board requests
/// them four times a minute.
const MAX_COUNT_AGE: Duration = Duration::from_secs(10);
/// An unused counter is removed after this time.
const REMOVE_UNUSED_AFTER: Duration = Duration::from_secs(300);
/// Changes of this last period are read again. The clocks of processes differ, and an event may be
/// stored shortly after its time.
const REREAD_PERIOD: Millis = Millis::from_secs(60);
/// Maximum number of conversations in a day, at about 100 bytes each. Further ones are not counted.
const MAX_COUNTED_CONVERSATIONS: usize = 200_000;

/// Locked during a count, so that other callers wait for the same result.
type SharedDayCounter = Arc<tokio::sync::Mutex<Option<SiteDayCounter>>>;

/// The counters of sites with an open supervisor board.
#[derive(Default)]
pub(super) struct SiteDayCounters(Mutex<HashMap<SiteId, (Instant, SharedDayCounter)>>);

impl SiteDayCounters {
    fn counter_of_site(&self, site: &SiteId) -> SharedDayCounter {
        let mut counters = self.0.lock();
        counters.retain(|_, (used_at, _)| used_at.elapsed() < REMOVE_UNUSED_AFTER);
        let entry = counters.entry(site.clone());
        let (used_at, counter) = entry.or_insert_with(|| (Instant::now(), Arc::default()));
        *used_at = Instant::now();
        counter.clone()
    }
}

impl StatisticsService {
    pub(super) async fn count_today_by_queue(
        &self,
        site: &SiteId,
    ) -> Result<HashMap<QueueId, QueueDayCounts>, ApiError> {
        let counter = self.today_counters.counter_of_site(site);
        let mut counter = counter.lock().await;
        if let Some(counter) = counter.as_ref().filter(|counter| counter.is_fresh()) {
            return Ok(counter.counts_by_queue.clone());
        }
        let statistics_config = self.load_statistics_config(site, false).await?;
        let (now, config) =
            (self.clock.now(), DayCountConfig::from_site_config(&statistics_config.config));
        let counter = match &mut *counter {
            Some(counter) if counter.matches_day_and_config(now, &config) => counter,
            other => other.insert(SiteDayCounter::new(now, config)),
        };
        self.recount_changed_conversations(site, counter, &statistics_config).await?;
        counter.next_page = ConversationPageStart {
            changed_since: counter.day_start.max(now - REREAD_PERIOD),
            after_id: None,
        };
        counter.counted_at = Some(Instant::now());
        Ok(counter.counts_by_queue.clone())
    }

    /// Reads all changes since the last count. After a failure, the next call continues where this
    /// one stopped.
    async fn recount_changed_conversations(
        &self,
        site: &SiteId,
        counter: &mut SiteDayCounter,
        statistics_config: &SiteStatisticsConfig,
    ) -> Result<(), ApiError> {
        loop {
            let page = self
                .sessions
                .list_statistics_records(site, counter.next_page, RECORDS_PER_PAGE)
                .await?;
            page.records
                .iter()
                .for_each(|record| counter.update_conversation_counts(record, statistics_config));
            match page.next_page {
                Some(next) => counter.next_page = next,
                None => return Ok(()),
            }
        }
    }
}

/// The configuration that affects the counts. When it changes, counting starts again.
#[derive(Debug, Clone, PartialEq, Eq)]
struct DayCountConfig {
    time_zone: String,
    answer_targets: Vec<(QueueId, Option<Millis>)>,
}

impl DayCountConfig {
    fn from_site_config(site: &SiteConfig) -> Self {
        let default_queue = site.find_queue(&site.default_queue);
        let hours = default_queue.and_then(|queue| site.opening_hours_of_queue(queue));
        let answer_targets =
            site.queues.iter().map(|queue| (queue.id.clone(), queue.answer_within));
        Self {
            time_zone: hours.map_or("UTC", |hours| hours.time_zone_name()).to_owned(),
            answer_targets: answer_targets.collect(),
        }
    }
}

/// The counts of one day.
struct SiteDayCounter {
    config: DayCountConfig,
    day_start: Timestamp,
    day_end: Timestamp,
    /// Where to continue reading.
    next_page: ConversationPageStart,
    counted_at: Option<Instant>,
    /// The share of each conversation in the counts of queues.
    counts_by_conversation: HashMap<ConversationId, Vec<(QueueId, QueueDayCounts)>>,
    counts_by_queue: HashMap<QueueId, QueueDayCounts>,
}

impl SiteDayCounter {
    fn new(now: Timestamp, config: DayCountConfig) -> Self {
        // Calendars contain only existing time zones. With an unknown one nothing would be counted.
        let (day_start, day_end) = day_bounds(now, &config.time_zone).unwrap_or((now, now));
        let (counts_by_conversation, counts_by_queue) = (HashMap::new(), HashMap::new());
        let next_page = ConversationPageStart { changed_since: day_start, after_id: None };
        Self {
            config,
            day_start,
            day_end,
            next_page,
            counted_at: None,
            counts_by_conversation,
            counts_by_queue,
        }
    }

    fn is_fresh(&self) -> bool {
        self.counted_at.is_some_and(|at| at.elapsed() < MAX_COUNT_AGE)
    }

    /// Whether the day and the configuration are still the same.
    fn matches_day_and_config(&self, now: Timestamp, config: &DayCountConfig) -> bool {
        self.config == *config && self.day_start <= now && now < self.day_end
    }

    fn update_conversation_counts(
        &mut self,
        record: &ConversationRecord,
        statistics_config: &dyn StatisticsConfig,
    ) {
        let is_full = self.counts_by_conversation.len() >= MAX_COUNTED_CONVERSATIONS;
        if is_full && !self.counts_by_conversation.contains_key(&record.conversation) {
            return;
        }
        let new_counts = self.queue_counts_of_record(record, statistics_config);
        let old_counts = match new_counts.is_empty() {
            true => self.counts_by_conversation.remove(&record.conversation),
            false => self.counts_by_conversation.insert(record.conversation, new_counts.clone()),
        };
        for (queue, share) in old_counts.into_iter().flatten() {
            combine_queue_counts(
                self.counts_by_queue.entry(queue).or_default(),
                share,
                |day, share| day - share,
            );
        }
        for (queue, share) in new_counts {
            combine_queue_counts(
                self.counts_by_queue.entry(queue).or_default(),
                share,
                |day, share| day + share,
            );
        }
    }

    fn queue_counts_of_record(
        &self,
        record: &ConversationRecord,
        statistics_config: &dyn StatisticsConfig,
    ) -> Vec<(QueueId, QueueDayCounts)> {
        let table =
            StatisticsTable::new(self.day_start, self.day_end, vec![Dimension::Queue], "UTC");
        let Some(mut table) = table else { return Vec::new() };
        table.add_record(record, statistics_config);
        queue_counts_of_table(&table).collect()
    }
}

/// Combines each count of a day with that of a conversation's share.
fn combine_queue_counts(
    day: &mut QueueDayCounts,
    share: QueueDayCounts,
    operation: impl Fn(u32, u32) -> u32,
) {
    *day = QueueDayCounts {
        arrivals: operation(day.arrivals, share.arrivals),
        served: operation(day.served, share.served),
        abandoned: operation(day.abandoned, share.abandoned),
        served_in_time: operation(day.served_in_time, share.served_in_time),
        service_level_total: operation(day.service_level_total, share.service_level_total),
    };
}

/// The counts of each queue. Queues without any are omitted.
fn queue_counts_of_table(
    table: &StatisticsTable,
) -> impl Iterator<Item = (QueueId, QueueDayCounts)> {
    table.rows().filter_map(|(key, row)| {
        let day = queue_counts_of_row(row);
        (day != QueueDayCounts::default()).then_some((key.first()?.parse().ok()?, day))
    })
}

fn queue_counts_of_row(row: &StatisticsRow) -> QueueDayCounts {
    let count = |count: CountStatistic| u32::try_from(row.count_of(count)).unwrap_or(u32::MAX);
    QueueDayCounts {
        arrivals: count(CountStatistic::Arrivals),
        served: count(CountStatistic::Served),
        abandoned: count(CountStatistic::Abandoned),
        served_in_time: count(CountStatistic::ServedInTarget),
        service_level_total: count(CountStatistic::CountedForTarget),
    }
}

#[cfg(test)]
#[path = "today_tests.rs"]
mod tests;
