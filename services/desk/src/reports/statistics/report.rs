//! Reads the figures of a period, for reports and for the page Live.

use super::group_names::name_and_sort_groups;
use super::service::StatisticsService;
use crate::shared::api::CallTo;
use crate::shared::error::DeskError;
use frontdesk_conversation::opening_hours::day_bounds;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AgentId, QueueId, SiteId};
use frontdesk_desk_core::reports::statistics::{
    AgentConcurrency, CountStatistic, Dimension, DurationDistribution, DurationStatistic,
    HandlingTimeByConcurrency, StatisticsRow, StatisticsTable, UnknownDimensionError,
};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_rpc::statistics::QueueDayCounts;
use frontdesk_desk_store::desk::damaged_report_error;
use frontdesk_proto::convert::millis_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, is_format_active};
use frontdesk_runtime::tasks::spawn_blocking;
use std::collections::{BTreeMap, HashMap};

const MAX_REPORT_DIMENSIONS: usize = 4;
const MAX_FILTERS: usize = 8;
const MAX_BREAKDOWNS: usize = 8;
/// For each grouping. A row has about 600 bytes.
pub(super) const MAX_REPORT_ROWS: usize = 20_000;

pub(super) async fn get_statistics(
    call: CallTo<StatisticsService>,
    request: v1::GetStatisticsRequest,
) -> Result<v1::GetStatisticsResponse, DeskError> {
    let range = call.feature.parse_statistics_period(request.from.as_ref(), request.to.as_ref())?;
    let mut tables = create_tables(&request)?;
    add_latest_messages(&call).await;
    call.desk.store.fill_report_tables(call.site(), range, &mut tables, MAX_REPORT_ROWS).await?;
    if !call.desk.load_site_config(call.site()).await?.scorecards.is_empty() {
        call.desk.store.add_reviews_to_report(call.site(), range, &mut tables).await?;
    }
    if tables.iter().any(|table| table.row_count() > MAX_REPORT_ROWS) {
        let reason = "the report has more than 20,000 rows: choose a shorter period";
        return Err(ApiError::InvalidArgument(reason.into()).into());
    }

    let accounts = call.desk.list_accounts(call.site()).await?;
    let group_by = request.group_by.clone();
    let convert = move || Some((report_to_proto(&tables, &request, &accounts)?, accounts));
    let converted = spawn_blocking(convert).await?;
    let (mut report, accounts) = converted.ok_or_else(damaged_report_error)?;
    name_and_sort_groups(&call, &mut report, &group_by, &accounts).await?;
    Ok(report)
}

/// The couriers save the further messages of a running chat only now and then. If one of them does not
/// answer, the report shows what is saved.
pub(super) async fn add_latest_messages(call: &CallTo<StatisticsService>) {
    if is_format_active(DataFormat::SECOND)
        && let Err(error) = call.courier.search.save_report_figures(call.site()).await
    {
        tracing::debug!(%error, "failed to save the figures of running chats");
    }
}

impl StatisticsService {
    pub(super) async fn count_today_by_queue(
        &self,
        site: &SiteId,
    ) -> Result<HashMap<QueueId, QueueDayCounts>, DeskError> {
        let config = self.desk.load_site_config(site).await?;
        let now = self.clock.now();
        let today = day_bounds(now, config.time_zone_of_today()).unwrap_or((now, now));
        let mut tables = [StatisticsTable::new(vec![Dimension::Queue])];
        self.desk.store.fill_report_tables(site, today, &mut tables, MAX_REPORT_ROWS).await?;

        let counts = tables[0].rows().map(|found| {
            let (key, row) = found?;
            let counts = QueueDayCounts {
                new: saturate_to_u32(row.count_of(CountStatistic::New)),
                replied: saturate_to_u32(row.count_of(CountStatistic::Replied)),
                missed: saturate_to_u32(row.count_of(CountStatistic::Missed)),
                answered_in_time: row.answered_in_time(),
            };
            Some((key[0].parse::<QueueId>().ok()?, counts))
        });
        Ok(counts.collect::<Option<_>>().ok_or_else(damaged_report_error)?)
    }
}

/// The totals, the table of `group_by`, and those of the breakdowns.
fn create_tables(request: &v1::GetStatisticsRequest) -> Result<Vec<StatisticsTable>, ApiError> {
    let group_by = parse_dimensions("group_by", &request.group_by, MAX_REPORT_DIMENSIONS)?;
    let breakdowns = parse_dimensions("breakdowns", &request.breakdowns, MAX_BREAKDOWNS)?;
    let mut tables = vec![StatisticsTable::new(Vec::new())];
    for mut dimensions in [group_by].into_iter().chain(breakdowns.iter().map(|one| vec![*one])) {
        if request.only_new && dimensions.iter().any(|one| one.time_format().is_some()) {
            dimensions.push(Dimension::OnlyNew);
        }
        tables.push(create_filtered_table(dimensions, &request.time_zone, &request.filters)?);
    }
    tables.iter_mut().for_each(|table| table.has_workload = request.workload);
    Ok(tables)
}

pub(super) fn create_filtered_table(
    dimensions: Vec<Dimension>,
    zone: &str,
    filters: &[String],
) -> Result<StatisticsTable, ApiError> {
    let zone = if zone.is_empty() { "UTC" } else { zone };
    let mut table = StatisticsTable::new(dimensions).in_time_zone(zone).ok_or_else(|| {
        ApiError::InvalidArgument(format!(
            "unknown time zone {zone:?}: use a name of the IANA database, such as Europe/Berlin"
        ))
    })?;
    let invalid = || ApiError::invalid_field("filters", "takes at most 8, such as queue=sales");
    if filters.len() > MAX_FILTERS {
        return Err(invalid());
    }

    for filter in filters {
        let (name, value) = filter.split_once('=').ok_or_else(invalid)?;
        table.add_filter(name.parse().map_err(|_| invalid())?, value);
    }
    Ok(table)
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

/// `None` if the sums are damaged.
fn report_to_proto(
    tables: &[StatisticsTable],
    request: &v1::GetStatisticsRequest,
    accounts: &[AgentAccount],
) -> Option<v1::GetStatisticsResponse> {
    let (_, totals) = tables[0].rows().next().unwrap_or_else(|| Some(Default::default()))?;
    let capacity = |id| Some(accounts.iter().find(|account| account.id == id)?.profile.capacity);
    let present_slot_millis = totals.present_slot_millis(capacity);
    let no_slots = BTreeMap::new();
    let concurrency = totals.agent_concurrency();
    let rows_to_proto = |table: &StatisticsTable| -> Option<Vec<v1::StatisticsRow>> {
        let slots = if table.supports_occupancy() { &present_slot_millis } else { &no_slots };
        let convert =
            |(key, row)| row_to_proto(key, &row, request.business_hours, &concurrency, slots);
        if table.dimensions().contains(&Dimension::OnlyNew) {
            return table.rows().map(|found| found.map(new_count_to_proto)).collect();
        }
        table.rows().map(|found| found.map(convert)).collect()
    };
    let breakdowns = request.breakdowns.iter().zip(&tables[2..]).map(|(name, table)| {
        Some(v1::StatisticsBreakdown { dimension: name.clone(), rows: rows_to_proto(table)? })
    });
    Some(v1::GetStatisticsResponse {
        rows: rows_to_proto(&tables[1])?,
        conversation_count: saturate_to_u32(totals.count_of(CountStatistic::Conversations)),
        agent_names: Default::default(),
        breakdowns: breakdowns.collect::<Option<_>>()?,
    })
}

fn new_count_to_proto((key, row): (Vec<String>, StatisticsRow)) -> v1::StatisticsRow {
    let new = saturate_to_u32(row.count_of(CountStatistic::New));
    v1::StatisticsRow { key, counts: [("new".into(), new)].into(), ..Default::default() }
}

/// `present_slot_millis` is empty if the report has no occupancy.
fn row_to_proto(
    key: Vec<String>,
    row: &StatisticsRow,
    business_hours: bool,
    agent_concurrency: &AgentConcurrency,
    present_slot_millis: &BTreeMap<AgentId, u64>,
) -> v1::StatisticsRow {
    let counts = CountStatistic::with_names()
        .map(|(name, c)| (name.into(), saturate_to_u32(row.count_of(c))));
    let durations = DurationStatistic::with_names()
        .map(|(name, span)| (name, row.duration_distribution(span, business_hours)));
    let durations = durations.filter(|(_, durations)| durations.count > 0);
    v1::StatisticsRow {
        key,
        counts: counts.collect(),
        durations: durations.map(|(name, d)| (name.into(), durations_to_proto(&d))).collect(),
        answered_in_time: row.answered_in_time(),
        sla_met: row.sla_met(),
        csat: row.csat(),
        iqs: row.internal_quality_score(),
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

pub(crate) fn saturate_to_u32(count: u64) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}
