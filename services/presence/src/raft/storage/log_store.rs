//! The log for the consensus library. Its last entries are kept in memory, all entries in the file.
//! An entry can be read as soon as `append` has returned.

use super::election_pause::ElectionPause;
use super::file_writer::RaftFileWriter;
use super::sqlite_file::{CachedLog, MAX_CACHED_ENTRIES, StorageChange};
use crate::raft::encoding::encode_json;
use crate::raft::types::{LogId, RaftEntry, TypeConfig, Vote};
use openraft::OptionalSend;
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use parking_lot::Mutex;
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;
use tokio::time::Instant;

/// Entries read from the file at once for a follower that is far behind.
const MAX_ENTRIES_PER_READ: u64 = 2_048;

/// Clones share the log.
#[derive(Clone)]
pub(crate) struct LogStore {
    cached_log: Arc<Mutex<CachedLog>>,
    writer: RaftFileWriter,
    pub(crate) election_pause: ElectionPause,
}

impl LogStore {
    pub(super) fn new(cached_log: CachedLog, writer: RaftFileWriter) -> Self {
        let election_pause = ElectionPause::default();
        Self { cached_log: Arc::new(Mutex::new(cached_log)), writer, election_pause }
    }

    async fn read_entries(&self, start: u64, end: u64) -> io::Result<Vec<RaftEntry>> {
        let start = {
            let cached_log = self.cached_log.lock();
            let start = cached_log.purged_upto.map_or(start, |id| start.max(id.index + 1));
            if start >= end {
                return Ok(Vec::new());
            }
            let cached = &cached_log.last_entries;
            if cached.first_key_value().is_some_and(|(first, _)| *first <= start) {
                return Ok(cached.range(start..end).map(|(_, entry)| entry.clone()).collect());
            }
            start
        };
        self.writer.read_entries(start, end).await
    }
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<RaftEntry>> {
        let start = match range.start_bound() {
            Bound::Included(start) => *start,
            Bound::Excluded(before) => before + 1,
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(last) => last.saturating_add(1),
            Bound::Excluded(end) => *end,
            Bound::Unbounded => u64::MAX,
        };
        self.read_entries(start, end).await
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.cached_log.lock().vote)
    }

    async fn limited_get_log_entries(
        &mut self,
        start: u64,
        end: u64,
    ) -> io::Result<Vec<RaftEntry>> {
        self.read_entries(start, end.min(start.saturating_add(MAX_ENTRIES_PER_READ))).await
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        let cached_log = self.cached_log.lock();
        // `last_entries` is empty only if the whole log is empty.
        let last = cached_log.last_entries.last_key_value().map(|(_, entry)| entry.log_id);
        Ok(LogState {
            last_purged_log_id: cached_log.purged_upto,
            last_log_id: last.or(cached_log.purged_upto),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let started_at = Instant::now();
        self.writer.write_durably(StorageChange::Vote(*vote)).await?;
        self.election_pause.record_vote_write(started_at.elapsed(), Instant::now());
        self.cached_log.lock().vote = Some(*vote);
        Ok(())
    }

    /// This may be lost in a crash. The voter then learns from the group what was committed;
    /// `PresenceGroup::wait_until_ready` waits for that.
    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        self.cached_log.lock().committed = committed;
        match committed {
            Some(id) => self.writer.write_lazily(StorageChange::Committed(id)).await,
            None => Ok(()),
        }
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.cached_log.lock().committed)
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<TypeConfig>) -> io::Result<()>
    where
        I: IntoIterator<Item = RaftEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<RaftEntry> = entries.into_iter().collect();
        let encoded = entries
            .iter()
            .map(|entry| Ok((entry.log_id.index, encode_json(entry)?)))
            .collect::<io::Result<Vec<_>>>()?;
        self.cached_log
            .lock()
            .last_entries
            .extend(entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        self.writer.append_entries(encoded, flushed).await?;

        // Only now, because entries removed from memory must already be in the writer's queue.
        let mut cached_log = self.cached_log.lock();
        while cached_log.last_entries.len() > MAX_CACHED_ENTRIES {
            cached_log.last_entries.pop_first();
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let after = last.map(|id| id.index);
        let cache_is_empty = {
            let mut cached_log = self.cached_log.lock();
            let _ = cached_log.last_entries.split_off(&after.map_or(0, |index| index + 1));
            cached_log.last_entries.is_empty()
        };
        self.writer.write_durably(StorageChange::Truncate(after)).await?;

        if cache_is_empty && let Some(after) = after {
            // More entries were removed than memory held, so the last entries are read from the
            // file.
            let start = (after + 1).saturating_sub(MAX_CACHED_ENTRIES as u64);
            let last_entries = self.read_entries(start, after + 1).await?;
            self.cached_log
                .lock()
                .last_entries
                .extend(last_entries.into_iter().map(|entry| (entry.log_id.index, entry)));
        }
        Ok(())
    }

    /// This may be lost in a crash. The log is then longer than necessary.
    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        {
            let mut cached_log = self.cached_log.lock();
            cached_log.last_entries = cached_log.last_entries.split_off(&(upto.index + 1));
            cached_log.purged_upto = cached_log.purged_upto.max(Some(upto));
        }
        self.writer.write_lazily(StorageChange::Purged(upto)).await
    }
}
