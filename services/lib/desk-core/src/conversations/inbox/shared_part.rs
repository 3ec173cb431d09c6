//! The count and the first rows of a selection that many readers share. A change costs no scan.

use super::row_conditions::{RankedRow, RowConditions};
use std::collections::BTreeSet;
use std::sync::Arc;

/// A part keeps this many rows more than its readers show. It needs a scan only after losing them.
const SPARE_ROWS: usize = if cfg!(test) { 1 } else { 500 };

#[derive(Debug)]
pub(super) struct SharedPart {
    /// Each `OpenList` that uses the part holds a clone.
    pub(super) test: Arc<RowConditions>,
    pub(super) total: usize,
    /// The index's version at the last change that a reader may show.
    pub(super) version: u64,
    /// Always the beginning of the selection, without a gap.
    first_rows: BTreeSet<RankedRow>,
    /// The most rows that a reader has asked for. 0 while the part is only counted.
    shown: usize,
}

impl SharedPart {
    pub(super) fn new(test: RowConditions, total: usize) -> Self {
        Self { test: Arc::new(test), total, version: 0, first_rows: BTreeSet::new(), shown: 0 }
    }

    pub(super) fn remove_row(&mut self, row: RankedRow, version: u64) {
        self.total -= 1;
        if self.first_rows.remove(&row) && self.is_shown(row) {
            self.version = version;
        }
    }

    pub(super) fn insert_row(&mut self, row: RankedRow, version: u64) {
        let leaves_no_gap = self.first_rows.len() == self.total
            || self.first_rows.first().is_some_and(|lowest| row > *lowest);
        self.total += 1;

        if leaves_no_gap && self.shown > 0 {
            if self.is_shown(row) {
                self.version = version;
            }
            self.first_rows.insert(row);
            if self.first_rows.len() > self.shown + SPARE_ROWS {
                self.first_rows.pop_first();
            }
        }
    }

    /// For a row that is not in `first_rows` at the moment.
    fn is_shown(&self, row: RankedRow) -> bool {
        self.first_rows.range(row..).take(self.shown).count() < self.shown
    }

    /// Returns false if the part lacks some of its first `size` rows.
    pub(super) fn reserve_rows(&mut self, size: usize) -> bool {
        self.shown = self.shown.max(size);
        self.first_rows.len() >= size.min(self.total)
    }

    /// Takes the whole selection.
    pub(super) fn refill(&mut self, mut rows: Vec<RankedRow>) {
        keep_highest(&mut rows, self.shown + SPARE_ROWS);
        self.first_rows = rows.into_iter().collect();
    }

    pub(super) fn shown_rows(&self) -> impl Iterator<Item = RankedRow> {
        self.first_rows().take(self.shown)
    }

    pub(super) fn first_rows(&self) -> impl Iterator<Item = RankedRow> {
        self.first_rows.iter().rev().copied()
    }
}

/// Also sorts them, the highest first.
pub(super) fn keep_highest(rows: &mut Vec<RankedRow>, count: usize) {
    if rows.len() > count {
        rows.select_nth_unstable_by(count, |a, b| b.cmp(a));
        rows.truncate(count);
    }
    rows.sort_unstable_by(|a, b| b.cmp(a));
}
