//! The state of a job that copies another support desk, the old desk, page by page.

mod failures;
#[cfg(test)]
mod tests;

pub use failures::{ImportFileHosts, ImportHost, ImportSourceFailure};

use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use strum::IntoEnumIterator as _;

/// A forgotten job must not keep its token for ever.
const MAX_PAUSE: Millis = Millis::from_mins(7 * 24 * 60);

/// In the order of a run: a record may refer to those of an earlier kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, strum::Display, strum::EnumIter, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ImportKind {
    Companies,
    Customers,
    Conversations,
    CannedReplies,
    Articles,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ImportPhase {
    Running,
    NeedsToken,
    Paused,
    Finished,
    Cancelled,
    Undoing,
    Undone,
}

impl ImportPhase {
    pub fn is_paused(self) -> bool {
        matches!(self, Self::NeedsToken | Self::Paused)
    }

    pub fn keeps_token(self) -> bool {
        self == Self::Running || self.is_paused()
    }
}

/// The figures of one kind in one run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportTally {
    pub total: Option<u32>,
    pub imported: u32,
    pub updated: u32,
    pub skipped: u32,
    pub rejected: u32,
    /// With the waits for a rate limit, and without pauses.
    pub spent_millis: u64,
}

impl ImportTally {
    fn done(&self) -> u32 {
        self.imported + self.updated + self.skipped + self.rejected
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportProgress {
    pub phase: ImportPhase,
    pub started_at: Timestamp,
    pub phase_since: Timestamp,
    pub kind: ImportKind,
    /// Selects the current page: of the old desk, or of an undo.
    pub cursor: Option<String>,
    pub tallies: BTreeMap<ImportKind, ImportTally>,
    /// Set while a page is under way. An interrupted page is read again as a whole, because its
    /// items may have moved.
    tally_before_page: Option<ImportTally>,
    /// The old desk gets no request before this time.
    pub waits_until: Timestamp,
    pub problem: String,
    pub removed: u32,
    pub kept: u32,
}

impl ImportProgress {
    pub fn of_new_run(now: Timestamp) -> Self {
        Self {
            phase: ImportPhase::Running,
            started_at: now,
            phase_since: now,
            kind: ImportKind::Companies,
            cursor: None,
            tallies: ImportKind::iter().map(|kind| (kind, ImportTally::default())).collect(),
            tally_before_page: None,
            waits_until: Timestamp::ZERO,
            problem: String::new(),
            removed: 0,
            kept: 0,
        }
    }

    pub fn current_tally(&mut self) -> &mut ImportTally {
        self.tallies.entry(self.kind).or_default()
    }

    pub fn has_finished_page(&self) -> bool {
        self.kind > ImportKind::Companies || self.cursor.is_some()
    }

    pub fn enter_phase(&mut self, phase: ImportPhase, now: Timestamp) {
        self.phase = phase;
        self.phase_since = now;
        self.problem.clear();
        if !phase.keeps_token() {
            self.cursor = None;
            self.waits_until = Timestamp::ZERO;
        }
    }

    pub fn pause_after(&mut self, failure: &ImportSourceFailure, now: Timestamp) {
        let phase = match failure.is_about_token() {
            true => ImportPhase::NeedsToken,
            false => ImportPhase::Paused,
        };
        self.enter_phase(phase, now);
        self.problem = failure.to_string();
    }

    pub fn extend_wait(&mut self, until: Timestamp, reason: &ImportSourceFailure) {
        self.waits_until = self.waits_until.max(until);
        self.problem = reason.to_string();
    }

    /// Forgets the figures of an interrupted attempt at this page.
    pub fn begin_page(&mut self) {
        let tally = self.tally_before_page.unwrap_or(*self.current_tally());
        *self.current_tally() = tally;
        self.tally_before_page = Some(tally);
    }

    pub fn finish_page(&mut self, next_cursor: Option<String>, now: Timestamp) {
        self.tally_before_page = None;
        self.cursor = next_cursor;
        if self.cursor.is_some() {
            return;
        }

        match ImportKind::iter().find(|kind| *kind > self.kind) {
            Some(kind) => self.kind = kind,
            None => self.enter_phase(ImportPhase::Finished, now),
        }
    }

    pub fn finish_undo_page(
        &mut self,
        removed: u32,
        kept: u32,
        next_cursor: Option<String>,
        now: Timestamp,
    ) {
        self.removed += removed;
        self.kept += kept;
        self.cursor = next_cursor;
        if self.cursor.is_none() {
            self.enter_phase(ImportPhase::Undone, now);
        }
    }

    /// When a desk must take up the job. `None` once it has ended.
    pub fn work_due_at(&self) -> Option<Timestamp> {
        match self.phase {
            ImportPhase::Running => Some(Timestamp::ZERO),
            ImportPhase::Undoing => Some(self.waits_until),
            ImportPhase::NeedsToken | ImportPhase::Paused => Some(self.phase_since + MAX_PAUSE),
            ImportPhase::Finished | ImportPhase::Cancelled | ImportPhase::Undone => None,
        }
    }

    /// Conversations take most of the time, so the speed of earlier kinds tells nothing.
    pub fn estimate_time_left(&self, now: Timestamp) -> Option<Millis> {
        if self.phase != ImportPhase::Running || self.kind < ImportKind::Conversations {
            return None;
        }

        let current = self.tallies.get(&self.kind).filter(|tally| tally.total.is_some())?;
        let left = |tally: &ImportTally| tally.total.unwrap_or(0).saturating_sub(tally.done());
        let records: u64 = self.tallies.range(self.kind..).map(|(_, t)| u64::from(left(t))).sum();
        let millis =
            records.saturating_mul(current.spent_millis).checked_div(current.done().into())?;
        Some(Millis::new(millis).max(self.waits_until.since(now)))
    }
}
