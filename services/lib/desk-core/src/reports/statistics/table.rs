//! Adds up cells, grouped by chosen dimensions.

use super::cells::{CellValues, read_chunk, values_in_key, write_key_part};
use super::dimension::Dimension;
use super::row::{StatisticsRow, copy_new_counts};
use crate::conversations::inbox::ListTerm;
use frontdesk_conversation::opening_hours::TIME_ZONES;
use frontdesk_core::time::{Millis, Timestamp};
use jiff::tz::TimeZone;
use std::collections::{BTreeMap, HashMap};
use uuid::Uuid;

const QUARTER_HOUR_MILLIS: u64 = 15 * 60_000;
/// The figures of a group are collected, and added up at this size. Their sum has a few kilobytes.
const MAX_COLLECTED_BYTES: usize = 64 * 1_024;
/// Shorter figures are about one share, so adding them up gains nothing.
const MIN_COMPACTED_BYTES: usize = 96;

impl Dimension {
    fn format_value(self, key: &[u8]) -> Option<String> {
        let Some(value) = values_in_key(key, self).next() else { return Some(String::new()) };
        Some(match self {
            Self::Agent => Uuid::from_slice(value).ok()?.to_string(),
            Self::Tag => u64::from_be_bytes(value.try_into().ok()?).to_string(),
            _ => String::from_utf8_lossy(value).into_owned(),
        })
    }
}

/// Values of the dimensions, in their order; empty where there is none.
pub type RowKey = Vec<String>;

/// A table that is being filled. Its methods return `None` for damaged cells.
pub struct StatisticsTable {
    dimensions: Vec<Dimension>,
    /// The keys of rows have so many of the dimensions. The others serve only the filters.
    shown_dimensions: usize,
    filters: Vec<(Dimension, String)>,
    time_zone: TimeZone,
    /// Rows get the agents' busy periods, which only shares have.
    pub has_workload: bool,
    groups: HashMap<Vec<u8>, CellValues>,
}

impl StatisticsTable {
    pub fn new(dimensions: Vec<Dimension>) -> Self {
        Self {
            shown_dimensions: dimensions.len(),
            dimensions,
            filters: Vec::new(),
            time_zone: TimeZone::UTC,
            has_workload: false,
            groups: HashMap::new(),
        }
    }

    /// Counts only cells with this value. An empty value selects the cells that have none.
    pub fn add_filter(&mut self, dimension: Dimension, value: &str) {
        if !self.dimensions.contains(&dimension) {
            self.dimensions.push(dimension);
        }
        let value = match dimension {
            Dimension::Tag if !value.is_empty() => ListTerm::of_tag(value).0.to_string(),
            _ => value.to_owned(),
        };
        self.filters.push((dimension, value));
    }

    /// The figures in these shares of one conversation that pass the filters. The table must not be
    /// grouped.
    pub fn read_shares(
        &mut self,
        shares: &[(Timestamp, Vec<u8>)],
        company: Option<&String>,
    ) -> Option<StatisticsRow> {
        self.groups.clear();
        for (at, cells) in shares {
            self.add_cells_of_company(*at, cells, company)?;
        }
        self.rows().next().map_or_else(|| Some(StatisticsRow::default()), |row| Some(row?.1))
    }

    /// Sets the zone of hours and days. `None` if the IANA database has no such name.
    pub fn in_time_zone(self, name: &str) -> Option<Self> {
        Some(Self { time_zone: TIME_ZONES.get(name).ok()?, ..self })
    }

    pub fn dimensions(&self) -> &[Dimension] {
        &self.dimensions
    }

    pub fn row_count(&self) -> usize {
        self.groups.len()
    }

    /// Whether the time during which agents were present can be divided by these dimensions.
    pub fn supports_occupancy(&self) -> bool {
        self.dimensions.iter().all(|one| matches!(one, Dimension::Agent | Dimension::Queue))
    }

    /// Adds a share, or the sums of a period, that began at `at`.
    pub fn add_cells(&mut self, at: Timestamp, cells: &[u8]) -> Option<()> {
        self.add_cells_of_company(at, cells, None)
    }

    pub fn add_cells_of_company(
        &mut self,
        at: Timestamp,
        mut cells: &[u8],
        company: Option<&String>,
    ) -> Option<()> {
        let mut time_keys = <[Option<Vec<u8>>; 4]>::default();
        let mut key = Vec::new();
        while !cells.is_empty() {
            let cell_key = read_chunk(&mut cells)?;
            let figures = read_chunk(&mut cells)?;
            let busy_periods = read_chunk(&mut cells)?;
            let value_of = |dimension| match dimension {
                Dimension::Company => company.map(String::as_bytes),
                _ => values_in_key(cell_key, dimension).next(),
            };
            let quarter = *value_of(Dimension::QuarterHour).and_then(<[u8]>::first).unwrap_or(&0);
            let at = at + Millis::new(u64::from(quarter) * QUARTER_HOUR_MILLIS);
            key.clone_from(
                time_keys.get_mut(usize::from(quarter))?.get_or_insert_with(|| self.time_key(at)),
            );

            for dimension in self.dimensions.iter().copied().filter(|one| *one != Dimension::Tag) {
                if let Some(value) = value_of(dimension) {
                    write_key_part(&mut key, dimension, value);
                }
            }

            if !self.dimensions.contains(&Dimension::Tag) || value_of(Dimension::Tag).is_none() {
                self.add_to_group(&key, figures, busy_periods)?;
                continue;
            }

            let length_without_tag = key.len();
            for tag in values_in_key(cell_key, Dimension::Tag) {
                key.truncate(length_without_tag);
                write_key_part(&mut key, Dimension::Tag, tag);
                self.add_to_group(&key, figures, busy_periods)?;
            }
        }
        Some(())
    }

    fn add_to_group(&mut self, key: &[u8], figures: &[u8], busy_periods: &[u8]) -> Option<()> {
        for (dimension, value) in &self.filters {
            if dimension.format_value(key)? != *value {
                return Some(());
            }
        }

        let group = match self.groups.get_mut(key) {
            Some(group) => group,
            None => self.groups.entry(key.to_vec()).or_default(),
        };
        if group.figures.len() + figures.len() > MAX_COLLECTED_BYTES {
            group.compact_figures()?;
        }
        if self.dimensions.contains(&Dimension::OnlyNew) {
            return copy_new_counts(figures, &mut group.figures);
        }

        group.figures.extend_from_slice(figures);
        if self.has_workload {
            group.busy_periods.extend_from_slice(busy_periods);
        }
        Some(())
    }

    fn time_key(&self, at: Timestamp) -> Vec<u8> {
        let mut key = Vec::new();
        for dimension in self.dimensions.iter().copied() {
            if let Some(format) = dimension.time_format() {
                let text = self.local_time(at).strftime(format).to_string();
                write_key_part(&mut key, dimension, text.as_bytes());
            } else if dimension == Dimension::QuarterHour {
                let quarter = at.as_millis() / QUARTER_HOUR_MILLIS % 4;
                write_key_part(&mut key, dimension, &[quarter as u8]);
            }
        }
        key
    }

    /// Whether the hour from `start` is an hour of the time zone too.
    pub(super) fn is_one_local_hour(&self, start: Timestamp) -> bool {
        [start, start + Millis::from_mins(59)].map(|at| self.local_time(at).minute()) == [0, 59]
    }

    fn local_time(&self, at: Timestamp) -> jiff::ZonedDateTime {
        let millis = i64::try_from(at.as_millis()).unwrap_or(i64::MAX);
        let moment = jiff::Timestamp::from_millisecond(millis).unwrap_or(jiff::Timestamp::MAX);
        moment.to_zoned_datetime(self.time_zone.clone())
    }

    /// The sums in their stored form.
    pub fn into_cells(self) -> Option<Vec<u8>> {
        let mut cells = Vec::new();
        for (key, mut group) in self.groups {
            if group.figures.len() >= MIN_COMPACTED_BYTES
                || self.dimensions.contains(&Dimension::OnlyNew)
            {
                group.compact_figures()?;
            }
            group.write_cell(&key, &mut cells);
        }
        Some(cells)
    }

    /// In no particular order. A row takes about 20 KB, so each is made when it is needed.
    pub fn rows(&self) -> impl Iterator<Item = Option<(RowKey, StatisticsRow)>> {
        self.groups.iter().map(|(key, group)| {
            let shown = self.dimensions[..self.shown_dimensions].iter();
            let shown = shown.filter(|one| **one != Dimension::OnlyNew);
            let values = shown.map(|dimension| dimension.format_value(key));
            let row = StatisticsRow::decode_row(&group.figures, &group.busy_periods)?;
            Some((values.collect::<Option<_>>()?, row))
        })
    }
}

/// Adds up the cells that have the same key. Every grouping of the result has the same figures.
pub fn merge_cells(mut cells: &[u8]) -> Option<Vec<u8>> {
    let mut groups = BTreeMap::<&[u8], CellValues>::new();
    while !cells.is_empty() {
        let group = groups.entry(read_chunk(&mut cells)?).or_default();
        group.figures.extend_from_slice(read_chunk(&mut cells)?);
        group.busy_periods.extend_from_slice(read_chunk(&mut cells)?);
    }

    let mut merged = Vec::new();
    for (key, mut group) in groups {
        group.compact_figures()?;
        group.write_cell(key, &mut merged);
    }
    Some(merged)
}
