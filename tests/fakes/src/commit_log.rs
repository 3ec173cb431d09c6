//! The commit log of the fake `sessions`. It has one track, and one row for each command.

use frontdesk_conversation::commit_log::{
    LogCoverage, LogEntry, LogMark, LogPage, LogPosition, MergedEntries,
};

#[derive(Default)]
pub(crate) struct FakeCommitLog {
    /// The number of the row before `entries`. Positions before it lie outside the log.
    first_number: u64,
    pub(crate) entries: Vec<LogEntry>,
    pub(crate) database_run: u64,
}

impl FakeCommitLog {
    /// Skips a number, so that even a reader at the end has missed a row.
    pub(crate) fn forget_rows(&mut self) {
        self.first_number += self.entries.len() as u64 + 1;
        self.entries.clear();
    }

    pub(crate) fn read_page(&self, after: &LogPosition, limit: usize) -> LogPage {
        let database_run = self.database_run;
        let row_count = self.entries.len();
        let number = after.0.get(&0).map_or(0, |mark| mark.number);
        let skipped = number.checked_sub(self.first_number).map(|skipped| skipped as usize);
        let is_inside =
            |&skipped: &usize| skipped <= row_count && self.position_at(skipped) == *after;
        let Some(skipped) = skipped.filter(is_inside) else {
            let end = self.position_at(row_count);
            return LogPage {
                entries: Vec::new(),
                end,
                coverage: LogCoverage::Outside,
                database_run,
            };
        };

        let reached = row_count.min(skipped.saturating_add(limit));
        let mut merged = MergedEntries::default();
        self.entries[skipped..reached].iter().for_each(|entry| merged.add_entry(entry.clone()));

        let coverage =
            if reached < row_count { LogCoverage::HasMore } else { LogCoverage::ReachesEnd };
        let end = self.position_at(reached);
        LogPage { entries: merged.into_entries(), end, coverage, database_run }
    }

    /// The position of a reader that has read so many of `entries`.
    fn position_at(&self, read_count: usize) -> LogPosition {
        let number = self.first_number + read_count as u64;
        let mark = (number > 0).then_some((0, LogMark { number, token: number }));
        LogPosition(mark.into_iter().collect())
    }
}
