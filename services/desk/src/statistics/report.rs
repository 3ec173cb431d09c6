//! Computes counts and durations of a period, grouped as requested.

use super::{RECORDS_PER_PAGE, StatisticsService};
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::statistics::{
    AgentConcurrency, CountStatistic, Dimension, DurationDistribution, DurationStatistic,
    HandlingTimeByConcurrency, StatisticsGrouping, StatisticsRow, StatisticsTable,
    UnknownDimensionError,
};
use frontdesk_proto::convert::millis_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, ConversationPageStart};
use std::collections::BTreeMap;

/// Maximum number of dimensions to group by.
const MAX_REPORT_DIMENSIONS: usize = 4;
const MAX_BREAKDOWNS: usize = 5;
/// Maximum number of conversations in a report.
const MAX_REPORT_CONVERSATIONS: usize = 200_000;

impl StatisticsService {
    pub(super) async fn compute_report(
        &self,
        site: &SiteId,
        request: &v1::GetStatisticsRequest,
    ) -> Result<v1::GetStatisticsResponse, ApiError> {
        let (from, to) =
            self.parse_statistics_period(request.from.as_ref(), request.to.as_ref())?;
        let dimensions = parse_dimensions("group_by", &request.group_by, MAX_REPORT_DIMENSIONS)?;
        let breakdowns = parse_dimensions("breakdowns", &request.breakdowns, MAX_BREAKDOWNS)?;
        let zone = if request.time_zone.is_empty() { "UTC" } else { &request.time_zone };
        let table = StatisticsTable::new(from, to, dimensions, zone)
            .map(|table| table.with_breakdowns(&breakdowns));
        let mut table = table.ok_or_else(|| {
            ApiError::InvalidArgument(format!(
                "unknown time zone {zone:?}: use a name of the IANA database, such as Europe/Berlin"
            ))
        })?;
        let statistics_config = self.load_statistics_config(site, request.business_hours).await?;
        let (mut next, mut read_count) =
            (Some(ConversationPageStart { changed_since: from, after_id: None }), 0);
        while let Some(page_start) = next {
            let page =
                self.sessions.list_statistics_records(site, page_start, RECORDS_PER_PAGE).await?;
            read_count += page.records.len();
            if read_count > MAX_REPORT_CONVERSATIONS {
                let reason = "the period has more than 200,000 conversations: choose a shorter one";
                return Err(ApiError::InvalidArgument(reason.into()));
            }
            page.records.iter().for_each(|record| table.add_record(record, &statistics_config));
            next = page.next_page;
        }
        Ok(report_to_proto(&table, &request.breakdowns))
    }
}

fn parse_dimensions(
    field: &str,
    names: &[String],
    max_count: usize,
) -> Result<Vec<Dimension>, ApiError> {
    if names.len() > max_count || (1..names.len()).any(|i| names[..i].contains(&names[i])) {
        let reason = format!("{field} takes at most {max_count} different dimensions");
        return Err(ApiError::InvalidArgument(reason));
    }
    let dimensions: Result<Vec<Dimension>, _> = names.iter().map(|name| name.parse()).collect();
    dimensions.map_err(|e: UnknownDimensionError| ApiError::InvalidArgument(e.to_string()))
}

fn report_to_proto(
    table: &StatisticsTable,
    breakdown_names: &[String],
) -> v1::GetStatisticsResponse {
    let names = table.agent_names().iter().map(|(agent, name)| (agent.to_string(), name.clone()));
    let agent_concurrency = table.agent_concurrency();
    let (present_slot_millis, no_slots) = (table.present_slot_millis(), BTreeMap::new());
    let rows_to_proto = |grouping: &StatisticsGrouping| -> Vec<v1::StatisticsRow> {
        let slots = if grouping.supports_occupancy() { &present_slot_millis } else { &no_slots };
        grouping
            .rows()
            .map(|(key, row)| row_to_proto(key, row, &agent_concurrency, slots))
            .collect()
    };
    let breakdowns = breakdown_names.iter().zip(table.breakdowns()).map(|(name, grouping)| {
        v1::StatisticsBreakdown { dimension: name.clone(), rows: rows_to_proto(grouping) }
    });
    v1::GetStatisticsResponse {
        rows: rows_to_proto(table.main_grouping()),
        conversation_count: saturate_to_u32(table.conversation_count() as u64),
        agent_names: names.collect(),
        breakdowns: breakdowns.collect(),
    }
}

/// `present_slot_millis` is empty if the report has no occupancy.
fn row_to_proto(
    key: &[String],
    row: &StatisticsRow,
    agent_concurrency: &AgentConcurrency,
    present_slot_millis: &BTreeMap<AgentId, u64>,
) -> v1::StatisticsRow {
    let counts = CountStatistic::with_names()
        .map(|(name, c)| (name.into(), saturate_to_u32(row.count_of(c))));
    let durations =
        DurationStatistic::with_names().map(|(name, span)| (name, row.duration_distribution(span)));
    let durations = durations.filter(|(_, durations)| durations.count > 0);
    v1::StatisticsRow {
        key: key.to_vec(),
        counts: counts.collect(),
        durations: durations.map(|(name, d)| (name.into(), durations_to_proto(&d))).collect(),
        service_level: row.service_level(),
        rating: row.mean_rating(),
        nps: row.net_promoter_score(),
        concurrency: row.mean_concurrency(),
        occupancy: row.occupancy(present_slot_millis),
        handling_by_concurrency: row
            .handling_times_by_concurrency(agent_concurrency)
            .iter()
            .map(concurrency_level_to_proto)
            .collect(),
    }
}

fn concurrency_level_to_proto(level: &HandlingTimeByConcurrency) -> v1::HandlingTimeByConcurrency {
    v1::HandlingTimeByConcurrency {
        conversations_at_once: level.conversations_at_once,
        count: saturate_to_u32(level.count),
        mean_handling_time: Some(millis_to_proto(level.mean_handling_time)),
    }
}

fn durations_to_proto(durations: &DurationDistribution) -> v1::DurationDistribution {
    v1::DurationDistribution {
        count: saturate_to_u32(durations.count),
        mean: Some(millis_to_proto(durations.mean)),
        p50: Some(millis_to_proto(durations.p50)),
        p90: Some(millis_to_proto(durations.p90)),
        p95: Some(millis_to_proto(durations.p95)),
        max: Some(millis_to_proto(durations.max)),
    }
}

pub(super) fn saturate_to_u32(count: u64) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}
