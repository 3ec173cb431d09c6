//! Which sums are stored, and which of them a report reads.
//!
//! A year with 1,000,000 conversations has 114 in an hour. Hourly sums by agent or tag are hardly
//! smaller than their shares, so longer periods have sums too. A year is then at most 22 periods of
//! 16 days, 30 days and 46 hours. Only a grouping by time reads all 8,760 hours: 18 MB, or
//! 49 MB by agent, and up to half as much again by quarter hours.

use super::dimension::Dimension;
use super::dimension::Dimension::{Agent, Channel, Language, OnlyNew, QuarterHour, Queue, Tag};
use super::table::StatisticsTable;
use frontdesk_core::time::{Millis, TimeRange, Timestamp};
use std::collections::BTreeSet;

const HOUR: Millis = Millis::from_mins(60);
/// The lengths of periods, the longest first. Each period begins at a multiple of its length.
pub const SUM_SPANS: [Millis; 3] =
    [Millis::from_mins(16 * 24 * 60), Millis::from_mins(24 * 60), HOUR];
/// Some megabytes in one answer of the database.
const MAX_PERIODS_PER_READ: u64 = 256;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct SumPeriod {
    pub span: Millis,
    pub start: Timestamp,
}

impl SumPeriod {
    pub fn containing(at: Timestamp, span: Millis) -> Self {
        Self { span, start: at - Millis::new(at.as_millis() % span.get()) }
    }

    pub fn end(self) -> Timestamp {
        self.start + self.span
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SumSource {
    Shares,
    Sums { span: Millis, grouping: u32 },
}

/// The groupings for which periods of this length have sums.
pub fn stored_groupings(span: Millis) -> Vec<Vec<Dimension>> {
    let singles = [Queue, Agent, Channel, Tag, Language];
    let mut groupings = vec![vec![]];
    groupings.extend(singles.map(|single| vec![single]));
    if span == HOUR {
        for variant in [QuarterHour, OnlyNew] {
            let mut variants = groupings.clone();
            variants.iter_mut().for_each(|grouping| grouping.push(variant));
            groupings.append(&mut variants);
        }
    } else {
        groupings.extend([Agent, Channel, Tag].map(|other| vec![Queue, other]));
        groupings.extend([vec![Agent, Channel], vec![Agent, Tag], vec![Channel, Tag]]);
    }
    groupings
}

/// Names a grouping in the store. Local times do not count, because they follow from the period.
pub fn grouping_code(dimensions: &[Dimension]) -> u32 {
    let stored = dimensions.iter().filter(|dimension| dimension.time_format().is_none());
    stored.fold(0, |code, dimension| code | (1 << (*dimension as u32)))
}

/// Covers each moment of the range once, with the longest periods whose sums are up to date.
pub fn plan_reads(
    table: &StatisticsTable,
    (mut at, to): TimeRange,
    stale: &BTreeSet<SumPeriod>,
) -> Vec<(SumSource, TimeRange)> {
    let code = grouping_code(table.dimensions());
    let is_by_time = table.dimensions().iter().any(|dimension| dimension.time_format().is_some());
    let mut spans = SUM_SPANS.to_vec();
    spans.retain(|span| {
        let is_stored = stored_groupings(*span).iter().any(|stored| grouping_code(stored) == code);
        is_stored && !table.has_workload && (*span == HOUR || !is_by_time)
    });

    let mut reads: Vec<(SumSource, TimeRange)> = Vec::new();
    while at < to {
        let mut periods = spans.iter().map(|span| SumPeriod::containing(at, *span));
        let found = periods.find(|p| p.start == at && p.end() <= to && !stale.contains(p));
        let source = found.map_or(SumSource::Shares, |SumPeriod { span, .. }| {
            let is_split = is_by_time && !table.is_one_local_hour(at);
            let quarters = if is_split { grouping_code(&[QuarterHour]) } else { 0 };
            SumSource::Sums { span, grouping: code | quarters }
        });

        let period = found.unwrap_or_else(|| SumPeriod::containing(at, HOUR));
        let end = period.end().min(to);
        let longest = period.span.get() * MAX_PERIODS_PER_READ;
        match reads.last_mut() {
            Some((last, range)) if *last == source && end.since(range.0).get() <= longest => {
                range.1 = end;
            }
            _ => reads.push((source, (at, end))),
        }
        at = end;
    }
    reads
}
