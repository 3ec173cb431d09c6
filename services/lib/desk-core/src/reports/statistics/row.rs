//! The figures of a group of shares, and what follows from them.
//!
//! A stored count is its code and its value. A stored bucket of durations is its code, their number
//! and their sum. Counts and means are therefore exact, and percentiles are close.

use super::agent_presence::{ABSENT_AFTER, AgentConcurrency, merge_close_ranges};
use super::cells::{CellValues, read_chunk, read_number, write_chunk, write_numbers};
use super::definitions::{CountStatistic, DurationStatistic};
use frontdesk_core::ids::AgentId;
use frontdesk_core::time::{Millis, TimeRange, Timestamp};
use std::collections::{BTreeMap, BTreeSet};
use strum::EnumCount as _;
use uuid::Uuid;

/// Lower codes are counts. Each duration has three: for both ways to measure, only by the clock,
/// and only by the opening hours.
const FIRST_DURATION_CODE: usize = 64;
/// Each doubling of a duration has 8 buckets, so a bucket is at most 12.5 % wide.
const BUCKET_BITS: u32 = 3;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StatisticsRow {
    counts: [u64; CountStatistic::COUNT],
    /// By code and bucket: the number of durations, and their sum in milliseconds.
    durations: [Vec<(u64, u64)>; 3 * DurationStatistic::COUNT],
    busy_periods: Vec<BusyPeriod>,
}

impl Default for StatisticsRow {
    fn default() -> Self {
        Self { counts: [0; _], durations: Default::default(), busy_periods: Vec::new() }
    }
}

/// The time during which an agent had a live conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct BusyPeriod {
    agent: AgentId,
    from: Timestamp,
    to: Timestamp,
    /// Slots that the conversation took.
    slots: u32,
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

impl CellValues {
    pub(super) fn add_count(&mut self, statistic: CountStatistic, count: impl Into<u64>) {
        let count = count.into();
        if count > 0 {
            write_numbers(&mut self.figures, &[statistic as u64, count]);
        }
    }

    pub(super) fn add_duration(
        &mut self,
        statistic: DurationStatistic,
        [by_clock, while_open]: [u64; 2],
    ) {
        let code = FIRST_DURATION_CODE as u64 + 3 * statistic as u64;
        if by_clock == while_open {
            write_numbers(&mut self.figures, &[code, 1, by_clock]);
        } else {
            write_numbers(&mut self.figures, &[code + 1, 1, by_clock, code + 2, 1, while_open]);
        }
    }

    pub(super) fn add_busy_period(&mut self, agent: AgentId, (from, to): TimeRange, slots: u32) {
        write_chunk(&mut self.busy_periods, agent.as_uuid().as_bytes());
        write_numbers(&mut self.busy_periods, &[from.as_millis(), to.as_millis(), slots.into()]);
    }

    /// Leaves one entry for each count and bucket.
    pub(super) fn compact_figures(&mut self) -> Option<()> {
        let row = StatisticsRow::decode_row(&self.figures, &[])?;
        self.figures.clear();
        for (code, count) in (0..).zip(row.counts).filter(|(_, count)| *count > 0) {
            write_numbers(&mut self.figures, &[code, count]);
        }
        for (code, buckets) in (FIRST_DURATION_CODE as u64..).zip(&row.durations) {
            for (count, sum) in buckets.iter().filter(|(count, _)| *count > 0) {
                write_numbers(&mut self.figures, &[code, *count, *sum]);
            }
        }
        Some(())
    }
}

pub(super) fn copy_new_counts(mut figures: &[u8], out: &mut Vec<u8>) -> Option<()> {
    while !figures.is_empty() {
        let code = read_number(&mut figures)?;
        let count = read_number(&mut figures)?;
        if code == CountStatistic::New as u64 {
            write_numbers(out, &[code, count]);
        } else if code >= FIRST_DURATION_CODE as u64 {
            read_number(&mut figures)?;
        }
    }
    Some(())
}

/// The bucket of this duration is `1 << shift` wide.
fn bucket_shift(millis: u64) -> u32 {
    (millis | (1 << BUCKET_BITS)).ilog2() - BUCKET_BITS
}

fn add_to_bucket(buckets: &mut Vec<(u64, u64)>, count: u64, sum: u64) {
    let Some(mean) = sum.checked_div(count) else { return };
    let shift = bucket_shift(mean);
    let index = (shift << BUCKET_BITS) as usize + (mean >> shift) as usize;
    if buckets.len() <= index {
        buckets.resize(index + 1, (0, 0));
    }
    let bucket = &mut buckets[index];
    *bucket = (bucket.0.saturating_add(count), bucket.1.saturating_add(sum));
}

/// Assumes that the durations of a bucket are spread evenly around their mean. The first rank is 1.
fn duration_at_rank(buckets: &[(u64, u64)], mut rank: u64) -> Millis {
    for (count, sum) in buckets.iter().copied() {
        if rank <= count {
            let mean = sum / count;
            let width = 1_u64 << bucket_shift(mean);
            let spread = (mean % width).min(width - 1 - mean % width);
            let position = (2.0 * rank as f64 - 1.0) / count as f64 - 1.0;
            return Millis::new((mean as f64 + position * spread as f64) as u64);
        }
        rank -= count;
    }
    Millis::ZERO
}

impl StatisticsRow {
    pub(super) fn decode_row(mut figures: &[u8], mut busy_periods: &[u8]) -> Option<Self> {
        let mut row = Self::default();
        while !figures.is_empty() {
            let code = read_number(&mut figures)? as usize;
            let count = read_number(&mut figures)?;
            if let Some(total) = row.counts.get_mut(code) {
                *total = total.saturating_add(count);
            } else {
                let buckets = row.durations.get_mut(code.checked_sub(FIRST_DURATION_CODE)?)?;
                add_to_bucket(buckets, count, read_number(&mut figures)?);
            }
        }

        while !busy_periods.is_empty() {
            row.busy_periods.push(BusyPeriod {
                agent: AgentId::from_uuid(Uuid::from_slice(read_chunk(&mut busy_periods)?).ok()?),
                from: Timestamp::from_millis(read_number(&mut busy_periods)?),
                to: Timestamp::from_millis(read_number(&mut busy_periods)?),
                slots: read_number(&mut busy_periods)?.try_into().ok()?,
            });
        }
        Some(row)
    }

    pub fn count_of(&self, count: CountStatistic) -> u64 {
        self.counts[count as usize]
    }

    /// With `business_hours`, only the time in which the queue was open counts.
    pub fn duration_distribution(
        &self,
        statistic: DurationStatistic,
        business_hours: bool,
    ) -> DurationDistribution {
        let code = 3 * statistic as usize;
        let mut buckets = self.durations[code].clone();
        for (count, sum) in &self.durations[code + 1 + usize::from(business_hours)] {
            add_to_bucket(&mut buckets, *count, *sum);
        }
        buckets.retain(|(count, _)| *count > 0);
        let count = buckets.iter().map(|bucket| bucket.0).fold(0, u64::saturating_add);
        let sum = buckets.iter().map(|bucket| bucket.1).fold(0, u64::saturating_add);
        // The nearest rank: the smallest value that this percentage does not exceed.
        let [p50, p90, p95, max] = [50, 90, 95, 100]
            .map(|percent| duration_at_rank(&buckets, count.saturating_mul(percent).div_ceil(100)));
        DurationDistribution { count, mean: Millis::new(sum / count.max(1)), p50, p90, p95, max }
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

    pub fn internal_quality_score(&self) -> Option<f64> {
        let reviews = self.count_of(CountStatistic::Reviews);
        ratio(self.count_of(CountStatistic::ReviewScoreSum), reviews.saturating_mul(100))
    }

    pub fn csat(&self) -> Option<f64> {
        ratio(self.count_of(CountStatistic::Satisfied), self.count_of(CountStatistic::Rated))
    }

    pub fn answered_in_time(&self) -> Option<f64> {
        ratio(
            self.count_of(CountStatistic::AnswersInTime),
            self.count_of(CountStatistic::AnswersDue),
        )
    }

    pub fn sla_met(&self) -> Option<f64> {
        ratio(
            self.count_of(CountStatistic::WithinSla),
            self.count_of(CountStatistic::CountedForSla),
        )
    }

    pub fn agent_concurrency(&self) -> AgentConcurrency {
        let ranges = self.busy_periods.iter().map(|busy| (busy.agent, (busy.from, busy.to)));
        AgentConcurrency::from_conversation_times(ranges)
    }

    /// Slots × milliseconds during which each agent was present, if `capacity` knows the agent.
    pub fn present_slot_millis(
        &self,
        capacity: impl Fn(AgentId) -> Option<u32>,
    ) -> BTreeMap<AgentId, u64> {
        let present = self.covered_millis(ABSENT_AFTER);
        present
            .filter_map(|(agent, millis)| Some((agent, millis * u64::from(capacity(agent)?))))
            .collect()
    }

    /// How many conversations an agent had at once, on average over the time with at least one.
    pub fn mean_concurrency(&self) -> Option<f64> {
        let sum = self.busy_periods.iter().map(|busy| busy.to.since(busy.from).get()).sum();
        ratio(sum, self.covered_millis(Millis::ZERO).map(|(_, millis)| millis).sum())
    }

    /// How long each agent had any conversation, or a pause shorter than `gap`.
    fn covered_millis(&self, gap: Millis) -> impl Iterator<Item = (AgentId, u64)> {
        let mut by_agent: BTreeMap<AgentId, Vec<TimeRange>> = BTreeMap::new();
        for busy in &self.busy_periods {
            by_agent.entry(busy.agent).or_default().push((busy.from, busy.to));
        }
        by_agent.into_iter().map(move |(agent, ranges)| {
            let merged = merge_close_ranges(ranges, gap).into_iter();
            (agent, merged.map(|(from, to)| to.since(from).get()).sum())
        })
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
