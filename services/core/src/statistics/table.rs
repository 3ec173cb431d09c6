//! Statistics grouped by chosen dimensions: rows of counts and durations.

use super::agent_presence::{AgentActivity, AgentConcurrency, TimeRange, merge_close_ranges};
use super::definitions::{
    self, BusyPeriod, ContributionValue, CountStatistic, DurationStatistic, StatisticContribution,
    StatisticsConfig,
};
use super::record::ConversationRecord;
use crate::ids::AgentId;
use crate::site::opening_hours::TIME_ZONES;
use crate::time::{Millis, Timestamp};
use jiff::tz::TimeZone;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use strum::{EnumCount as _, EnumString};

/// The dimensions by which statistics can be grouped.
#[derive(Debug, Clone, Copy, PartialEq, Eq, EnumString)]
#[strum(serialize_all = "snake_case")]
#[strum(parse_err_ty = UnknownDimensionError, parse_err_fn = unknown_dimension)]
pub enum Dimension {
    Queue,
    /// By id.
    Agent,
    /// A conversation with several tags counts for each of them.
    Tag,
    /// The visitor's language.
    Language,
    /// How the visitor came.
    Channel,
    /// The hour in which the episode began.
    Hour,
    /// The same without its day, from `00` to `23`.
    HourOfDay,
    /// The day on which the episode began.
    Day,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not one of queue, agent, tag, language, channel, hour, hour_of_day, day")]
pub struct UnknownDimensionError(String);

fn unknown_dimension(name: &str) -> UnknownDimensionError {
    UnknownDimensionError(name.to_owned())
}

/// Values of the dimensions, in their order; empty where there is none.
pub type RowKey = Vec<String>;

/// The statistics of a group of episodes.
#[derive(Debug, Clone, Default)]
pub struct StatisticsRow {
    counts: [u64; CountStatistic::COUNT],
    /// In milliseconds. Longer durations count as 49 days.
    durations: [Vec<u32>; DurationStatistic::COUNT],
    busy_periods: Vec<BusyPeriod>,
}

/// The distribution of durations.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DurationDistribution {
    pub count: u64,
    pub mean: Millis,
    /// Half of the durations are not longer.
    pub p50: Millis,
    /// 90 % of the durations are not longer.
    pub p90: Millis,
    /// 95 % of the durations are not longer.
    pub p95: Millis,
    pub max: Millis,
}

/// The rows for one choice of dimensions.
pub struct StatisticsGrouping {
    dimensions: Vec<Dimension>,
    rows: BTreeMap<RowKey, StatisticsRow>,
}

impl StatisticsGrouping {
    fn new(dimensions: Vec<Dimension>) -> Self {
        Self { dimensions, rows: BTreeMap::new() }
    }

    pub fn rows(&self) -> impl Iterator<Item = (&RowKey, &StatisticsRow)> {
        self.rows.iter()
    }

    /// Whether the time during which agents were present can be divided by these dimensions.
    pub fn supports_occupancy(&self) -> bool {
        let is_of_agents =
            |dimension: &Dimension| matches!(dimension, Dimension::Agent | Dimension::Queue);
        self.dimensions.iter().all(is_of_agents)
    }
}

/// A table that is being filled.
pub struct StatisticsTable {
    from: Timestamp,
    to: Timestamp,
    time_zone: TimeZone,
    added_conversations: HashSet<crate::ids::ConversationId>,
    main_grouping: StatisticsGrouping,
    breakdowns: Vec<StatisticsGrouping>,
    agent_names: BTreeMap<AgentId, String>,
    activity: AgentActivity,
    /// The times during which agents had conversations, in all rows together.
    busy_ranges: Vec<(AgentId, TimeRange)>,
    agent_capacities: BTreeMap<AgentId, u32>,
}

/// How long conversations took, by the number of conversations that their agent had at once.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HandlingTimeByConcurrency {
    /// On average over the time, rounded.
    pub conversations_at_once: u32,
    /// The number of conversations.
    pub count: u64,
    /// Their mean duration by the clock.
    pub mean_handling_time: Millis,
}

impl StatisticsTable {
    /// Counts episodes that begin at `from` or later, and before `to`. Hours and days are those of
    /// `time_zone`, a name from the IANA database. `None` if there is no such zone.
    pub fn new(
        from: Timestamp,
        to: Timestamp,
        dimensions: Vec<Dimension>,
        time_zone: &str,
    ) -> Option<Self> {
        let time_zone = TIME_ZONES.get(time_zone).ok()?;
        let (added_conversations, agent_names) = (HashSet::new(), BTreeMap::new());
        let (activity, busy_ranges, agent_capacities) =
            (AgentActivity::default(), Vec::new(), BTreeMap::new());
        Some(Self {
            from,
            to,
            time_zone,
            added_conversations,
            main_grouping: StatisticsGrouping::new(dimensions),
            breakdowns: Vec::new(),
            agent_names,
            activity,
            busy_ranges,
            agent_capacities,
        })
    }

    /// Also groups the episodes by each of these dimensions alone. Call it before `add_record`.
    #[must_use]
    pub fn with_breakdowns(mut self, dimensions: &[Dimension]) -> Self {
        self.breakdowns =
            dimensions.iter().map(|one| StatisticsGrouping::new(vec![*one])).collect();
        self
    }

    /// Adds a conversation. Adding it again changes nothing.
    pub fn add_record(
        &mut self,
        record: &ConversationRecord,
        statistics_config: &dyn StatisticsConfig,
    ) {
        if !self.added_conversations.insert(record.conversation) {
            return;
        }
        let is_in_range = |at: Timestamp| self.from <= at && at < self.to;
        for (agent, name) in definitions::agent_names(record) {
            self.agent_names.insert(agent, name.to_owned());
        }
        let count = record.episodes.len();
        let episodes = record.episodes.iter().zip(1..);
        for (episode, number) in episodes.filter(|(episode, _)| is_in_range(episode.began_at)) {
            self.activity.add_episode(episode);
            let (main_grouping, breakdowns) = (&mut self.main_grouping, &mut self.breakdowns);
            let time_zone = &self.time_zone;
            let (busy_ranges, agent_capacities) =
                (&mut self.busy_ranges, &mut self.agent_capacities);
            definitions::emit_episode_statistics(
                episode,
                number == count,
                statistics_config,
                &mut |contribution| {
                    if let ContributionValue::BusyPeriod(busy) = contribution.value {
                        busy_ranges.push((busy.agent, (busy.from, busy.to)));
                        agent_capacities.extend(
                            statistics_config
                                .agent_capacity(busy.agent)
                                .map(|slots| (busy.agent, slots)),
                        );
                    }
                    for StatisticsGrouping { dimensions, rows } in
                        std::iter::once(&mut *main_grouping).chain(breakdowns.iter_mut())
                    {
                        for key in
                            row_keys(dimensions, time_zone, record, episode.began_at, &contribution)
                        {
                            rows.entry(key).or_default().add_value(contribution.value);
                        }
                    }
                },
            );
        }
    }

    /// The number of conversations that were added.
    pub fn conversation_count(&self) -> usize {
        self.added_conversations.len()
    }

    pub fn rows(&self) -> impl Iterator<Item = (&RowKey, &StatisticsRow)> {
        self.main_grouping.rows()
    }

    pub fn main_grouping(&self) -> &StatisticsGrouping {
        &self.main_grouping
    }

    /// In the order given to `with_breakdowns`.
    pub fn breakdowns(&self) -> &[StatisticsGrouping] {
        &self.breakdowns
    }

    /// How many conversations each agent had at once, in all rows together.
    pub fn agent_concurrency(&self) -> AgentConcurrency {
        AgentConcurrency::from_conversation_times(self.busy_ranges.iter().copied())
    }

    /// Slots × milliseconds during which each agent was present. Contains only agents whose slots
    /// are known.
    pub fn present_slot_millis(&self) -> BTreeMap<AgentId, u64> {
        let length = |(from, to): &TimeRange| to.since(*from).get();
        let slot_millis = |(agent, shifts): (AgentId, Vec<TimeRange>)| {
            let slots = u64::from(*self.agent_capacities.get(&agent)?);
            Some((agent, shifts.iter().map(length).sum::<u64>() * slots))
        };
        self.activity.presence_periods().into_iter().filter_map(slot_millis).collect()
    }

    /// The latest name of each agent.
    pub fn agent_names(&self) -> &BTreeMap<AgentId, String> {
        &self.agent_names
    }
}

fn row_keys(
    dimensions: &[Dimension],
    time_zone: &TimeZone,
    record: &ConversationRecord,
    began_at: Timestamp,
    contribution: &StatisticContribution<'_>,
) -> Vec<RowKey> {
    let mut keys = vec![RowKey::new()];
    for dimension in dimensions {
        let values = match dimension {
            Dimension::Queue => vec![contribution.queue.to_string()],
            Dimension::Agent => vec![contribution.agent.map(|a| a.to_string()).unwrap_or_default()],
            Dimension::Language => vec![record.language.to_string()],
            Dimension::Channel => vec![record.channel.to_string()],
            Dimension::Hour => vec![format_local_time(time_zone, began_at, "%Y-%m-%dT%H:00%:z")],
            Dimension::HourOfDay => vec![format_local_time(time_zone, began_at, "%H")],
            Dimension::Day => vec![format_local_time(time_zone, began_at, "%Y-%m-%d")],
            Dimension::Tag if record.tags.is_empty() => vec![String::new()],
            Dimension::Tag => record.tags.iter().map(ToString::to_string).collect(),
        };
        let extend_key = |key: RowKey| {
            values.iter().map(move |value| {
                let mut key = key.clone();
                key.push(value.clone());
                key
            })
        };
        keys = keys.into_iter().flat_map(extend_key).collect();
    }
    keys
}

fn format_local_time(time_zone: &TimeZone, at: Timestamp, format: &str) -> String {
    let millis = i64::try_from(at.as_millis()).unwrap_or(i64::MAX);
    let moment = jiff::Timestamp::from_millisecond(millis).unwrap_or(jiff::Timestamp::MAX);
    moment.to_zoned(time_zone.clone()).strftime(format).to_string()
}

impl StatisticsRow {
    fn add_value(&mut self, value: ContributionValue) {
        match value {
            ContributionValue::Count(count, n) => self.counts[count as usize] += n,
            ContributionValue::Duration(statistic, length) => {
                self.durations[statistic as usize]
                    .push(u32::try_from(length.get()).unwrap_or(u32::MAX));
            }
            ContributionValue::BusyPeriod(busy) => self.busy_periods.push(busy),
        }
    }

    pub fn count_of(&self, count: CountStatistic) -> u64 {
        self.counts[count as usize]
    }

    pub fn duration_distribution(&self, statistic: DurationStatistic) -> DurationDistribution {
        let mut sorted = self.durations[statistic as usize].clone();
        sorted.sort_unstable();
        let Some(max) = sorted.last() else { return DurationDistribution::default() };
        let sum: u64 = sorted.iter().copied().map(u64::from).sum();
        // The nearest rank: the smallest value that this percentage does not exceed.
        let percentile = |percent: usize| {
            let rank = (sorted.len() * percent).div_ceil(100).max(1);
            Millis::new(u64::from(sorted[rank - 1]))
        };
        DurationDistribution {
            count: sorted.len() as u64,
            mean: Millis::new(sum / sorted.len() as u64),
            p50: percentile(50),
            p90: percentile(90),
            p95: percentile(95),
            max: Millis::new(u64::from(*max)),
        }
    }

    /// The mean of the ratings.
    pub fn mean_rating(&self) -> Option<f64> {
        ratio(self.count_of(CountStatistic::RatingSum), self.count_of(CountStatistic::Rated))
    }

    /// The percentage of promoters minus that of detractors.
    pub fn net_promoter_score(&self) -> Option<f64> {
        let answers = self.count_of(CountStatistic::NpsAnswers);
        let lead = self.count_of(CountStatistic::Promoters) as f64
            - self.count_of(CountStatistic::Detractors) as f64;
        (answers > 0).then(|| 100.0 * lead / answers as f64)
    }

    /// `in_target` divided by `counted_for_target`.
    pub fn service_level(&self) -> Option<f64> {
        ratio(
            self.count_of(CountStatistic::ServedInTarget),
            self.count_of(CountStatistic::CountedForTarget),
        )
    }

    /// How many conversations an agent had at once, on average over the time with at least one.
    pub fn mean_concurrency(&self) -> Option<f64> {
        let mut by_agent: BTreeMap<AgentId, Vec<TimeRange>> = BTreeMap::new();
        for busy in &self.busy_periods {
            by_agent.entry(busy.agent).or_default().push((busy.from, busy.to));
        }
        let length = |(from, to): &TimeRange| to.since(*from).get();
        let sum = by_agent.values().flatten().map(length).sum();
        let covered =
            by_agent.into_values().flat_map(|ranges| merge_close_ranges(ranges, Millis::ZERO));
        ratio(sum, covered.map(|range| length(&range)).sum())
    }

    /// The share of the agents' slots that was taken while they were present. It counts only agents
    /// in `present_slot_millis`.
    pub fn occupancy(&self, present_slot_millis: &BTreeMap<AgentId, u64>) -> Option<f64> {
        let known_periods =
            self.busy_periods.iter().filter(|busy| present_slot_millis.contains_key(&busy.agent));
        let agents: BTreeSet<AgentId> = known_periods.clone().map(|busy| busy.agent).collect();
        let taken =
            known_periods.map(|busy| busy.to.since(busy.from).get() * u64::from(busy.slots));
        ratio(taken.sum(), agents.iter().map(|agent| present_slot_millis[agent]).sum())
    }

    /// How long conversations took, by the number that their agent had at once, fewest first.
    pub fn handling_times_by_concurrency(
        &self,
        concurrency: &AgentConcurrency,
    ) -> Vec<HandlingTimeByConcurrency> {
        let mut sums: BTreeMap<u32, (u64, u64)> = BTreeMap::new();
        for busy in &self.busy_periods {
            let conversations_at_once =
                concurrency.mean_concurrency(busy.agent, (busy.from, busy.to)).round();
            // At least 1, and not more than the number of conversations.
            let (count, sum) = sums.entry(conversations_at_once as u32).or_default();
            *count += 1;
            *sum += busy.to.since(busy.from).get();
        }
        let level =
            |(conversations_at_once, (count, sum)): (u32, (u64, u64))| HandlingTimeByConcurrency {
                conversations_at_once,
                count,
                mean_handling_time: Millis::new(sum / count.max(1)),
            };
        sums.into_iter().map(level).collect()
    }
}

fn ratio(part: u64, whole: u64) -> Option<f64> {
    (whole > 0).then(|| part as f64 / whole as f64)
}
