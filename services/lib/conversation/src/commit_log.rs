//! The commit log, which says which conversations each commit of the journal has advanced.
//!
//! The courier must see every event, but a push to it may be lost. Each commit therefore also writes
//! one small row, in the same transaction as its events. A reader that has followed these rows knows
//! of every event, and needs to remember only one position instead of one for each conversation.
//! The rows hold ids and numbers but no content, so an erasure need not reach them.
//!
//! Several processes commit at the same time, and one common sequence would make them wait for each
//! other. The log therefore has a few **tracks**. A commit holds one track until it has ended, so
//! the rows of a track are numbered without gaps, in the order of their commits. A position names
//! the last row that was read in each track.
//!
//! The rows are kept for an hour. A failover to a replica that was behind takes the newest ones back,
//! and the new primary then gives their numbers to other commits. Each row therefore has a random
//! token, which a position repeats. If that row is gone, for either reason, the position lies
//! outside the log, and its reader must scan the conversations instead.

use crate::ConversationSummary;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How much a commit has changed. A greater kind concerns more subscribers, and sooner.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CommitKind {
    /// Messages of a live chat, which leave its stored summary as it is.
    PlainMessages,
    /// The summary has changed, and the conversation is live.
    LiveChange,
    /// The summary has changed, and the conversation is not live.
    Change,
}

impl CommitKind {
    /// `stored_summary` is the summary that the commit stores, if it stores one.
    pub fn of_commit(stored_summary: Option<&ConversationSummary>) -> Self {
        match stored_summary {
            None => Self::PlainMessages,
            Some(summary) if summary.phase.is_live() && !summary.erased => Self::LiveChange,
            Some(_) => Self::Change,
        }
    }
}

/// A conversation has got the events after `after`, up to `head`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogEntry {
    pub site: SiteId,
    pub conversation: ConversationId,
    pub after: Seq,
    pub head: Seq,
    pub kind: CommitKind,
}

/// One entry for each conversation, which covers all entries that were added for it, in any order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MergedEntries(BTreeMap<ConversationId, LogEntry>);

impl MergedEntries {
    pub fn add_entry(&mut self, entry: LogEntry) {
        let LogEntry { conversation, after, head, kind, .. } = entry;
        let merged = self.0.entry(conversation).or_insert(entry);
        merged.after = merged.after.min(after);
        merged.head = merged.head.max(head);
        merged.kind = merged.kind.max(kind);
    }

    pub fn into_entries(self) -> Vec<LogEntry> {
        self.0.into_values().collect()
    }
}

/// One row of a track.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogMark {
    /// From 1, without gaps.
    pub number: u64,
    /// Random, so that it tells this row from a later one with the same number.
    pub token: u64,
}

/// The last row that was read in each track. A track that is missing is read from its first row, so
/// the default is the beginning of the log.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogPosition(pub BTreeMap<u16, LogMark>);

/// The rows that follow a position, as they were at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogPage {
    /// At most one for each conversation. An entry of an earlier commit may follow in a later page,
    /// because the tracks have no order among each other.
    pub entries: Vec<LogEntry>,
    /// The position from which to read next.
    pub end: LogPosition,
    pub coverage: LogCoverage,
    /// Changes when the database has restarted or failed over. It may then have lost commits of
    /// which a reader knows from pushes, although they lie after its position.
    pub database_run: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LogCoverage {
    /// The page reaches the last commit that had ended before the read began.
    ReachesEnd,
    HasMore,
    /// The position lies outside the log, or a row is damaged. The page has no entries, and `end` is
    /// the end of the log.
    Outside,
}
