//! Applies the jobs of one group inside the open transaction.
//!
//! A rejected job changes nothing and does not affect the others. After any error from this module,
//! the whole transaction must be rolled back.

use super::commit_log;
use super::dedup_filter::{DedupKeyFilter, KeyFingerprints};
use super::deletion;
use super::erase;
use super::segments;
use super::tail_cache::{TailBounds, TailCache};
use super::writer_jobs::{AppendJob, NonAppendWrite, WriterJob};
use crate::journal::{Append, AppendOutcome, DedupKey, JournalError, ReadCursors, Snapshot};
use crate::log_rows::LogRowPacker;
use crate::packed_records;
use crate::sql_common::{phase_code, timer_column};
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{AgentId, ConversationId, Epoch, Seq};
use rusqlite::{Connection, OptionalExtension, params};
use std::collections::HashMap;

/// Capacity that the buffer for packed records keeps. Most groups are smaller.
const MAX_RETAINED_BUFFER_BYTES: usize = 1024 * 1024;

const SELECT_EPOCH: &str = "SELECT epoch FROM shards WHERE shard = ?1";
const RAISE_EPOCH: &str = "INSERT INTO shards (shard, epoch) VALUES (?1, ?2)
    ON CONFLICT (shard) DO UPDATE SET epoch = excluded.epoch";
const PUT_SUMMARY: &str = "INSERT INTO conversations
    (id, site, visitor, phase, agent, last_agent, updated_at, summary, timer_at)
    VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)
    ON CONFLICT (id) DO UPDATE SET visitor = excluded.visitor,
        phase = excluded.phase, agent = excluded.agent, last_agent = excluded.last_agent,
        updated_at = excluded.updated_at, summary = excluded.summary, timer_at = excluded.timer_at";
const PUT_SNAPSHOT: &str = "INSERT INTO snapshots (conversation, seq, payload)
    VALUES (?1, ?2, ?3)
    ON CONFLICT (conversation) DO UPDATE SET seq = excluded.seq, payload = excluded.payload
        WHERE excluded.seq >= seq";
const ADVANCE_READ_CURSORS: &str = "INSERT INTO read_cursors (conversation, visitor, agent)
    VALUES (?1, ?2, ?3)
    ON CONFLICT (conversation) DO UPDATE SET visitor = max(visitor, excluded.visitor),
        agent = max(agent, excluded.agent)";

/// An open transaction, and the data that is written in it.
pub(super) struct GroupTransaction<'w> {
    pub(super) connection: &'w Connection,
    pub(super) tail: &'w TailCache,
    pub(super) state: &'w mut WriterState,
}

/// Data that the writer keeps between groups.
#[derive(Debug, Default)]
pub(super) struct WriterState {
    /// The stored epochs. Nobody else raises them.
    shard_epochs: HashMap<ShardId, Epoch>,
    dedup_filter: DedupKeyFilter,
    /// The last records of each conversation in this group, including the group's own.
    tail_bounds: HashMap<ConversationId, TailBounds>,
    /// The records of this group.
    pub(super) packed_group: Vec<u8>,
    pub(super) record_count: usize,
    /// The entries of this group for the commit log.
    log_row: LogRowPacker,
    /// The number of that row, once it is inserted.
    log_number: Option<i64>,
}

impl WriterState {
    /// Forgets the group after its commit.
    pub(super) fn clear_committed_group(&mut self) {
        self.dedup_filter.rotate_full_generation();
        self.clear_group_buffers();
    }

    /// Forgets everything that was rolled back.
    pub(super) fn discard_rolled_back_group(&mut self) {
        // Keys that stay in `dedup_filter` only cause an unnecessary lookup.
        self.shard_epochs.clear();
        self.clear_group_buffers();
    }

    fn clear_group_buffers(&mut self) {
        self.tail_bounds.clear();
        self.packed_group.clear();
        self.packed_group.shrink_to(MAX_RETAINED_BUFFER_BYTES);
        self.record_count = 0;
        self.log_row.clear();
        self.log_number = None;
    }

    /// Adds the records of this committed group to the tail.
    pub(super) fn add_group_to_tail_cache(&self, tail: &mut TailCache) {
        for item in packed_records::unpack_group(&self.packed_group) {
            let (conversation, seq, record) = item.expect("the writer packed this group");
            let bounds = self.tail_bounds.get(&conversation);
            debug_assert!(bounds.is_some_and(|b| b.last_compacted < seq && seq <= b.head));
            tail.push_record(conversation, bounds.map_or(Seq::ZERO, |b| b.last_compacted), record);
        }
        if let Some(number) = self.log_number {
            tail.last_log_number = number;
        }
    }
}

impl GroupTransaction<'_> {
    /// Applies the jobs in order, and stores the result of each in the job.
    pub(super) fn apply_jobs(&mut self, jobs: &mut [WriterJob]) -> rusqlite::Result<()> {
        for n in 0..jobs.len() {
            let (earlier_jobs, rest) = jobs.split_at_mut(n);
            if let Some(job) = rest.first_mut() {
                self.apply_job(job, earlier_jobs)?;
            }
        }

        let log_entries = self.state.log_row.as_bytes();
        if !log_entries.is_empty() {
            self.state.log_number = Some(commit_log::insert_log_row(self.connection, log_entries)?);
        }
        Ok(())
    }

    fn apply_job(
        &mut self,
        job: &mut WriterJob,
        earlier_jobs: &[WriterJob],
    ) -> rusqlite::Result<()> {
        match job {
            WriterJob::Append(job) => {
                job.outcome = self.apply_append(job, earlier_jobs)?;
            }
            WriterJob::NonAppend(job) => match &job.write {
                NonAppendWrite::ClaimShards(claims) => job.result = self.claim_shards(claims)?,
                NonAppendWrite::SaveSnapshot(conversation, snapshot) => {
                    self.put_snapshot(*conversation, snapshot)?;
                }
                NonAppendWrite::SaveCursors(cursors) => self.advance_read_cursors(cursors)?,
                NonAppendWrite::AddPendingErasures(erasures) => {
                    erase::add_pending_erasures(self.connection, erasures)?;
                }
                NonAppendWrite::RemovePendingErasures(conversations) => {
                    erase::remove_pending_erasures(self.connection, conversations)?;
                }
                NonAppendWrite::DeleteErased(conversations) => {
                    deletion::delete_erased_conversations(
                        self.connection,
                        self.tail,
                        conversations,
                    )?;
                }
                NonAppendWrite::TrimLog(number) => {
                    commit_log::delete_rows_before(self.connection, *number)?;
                }
                NonAppendWrite::AfterCommit(_) => {}
            },
        }
        Ok(())
    }

    fn apply_append(
        &mut self,
        job: &AppendJob,
        earlier_jobs: &[WriterJob],
    ) -> rusqlite::Result<AppendOutcome> {
        let append = &job.append;
        let conversation = append.conversation;
        let epoch = self.load_shard_epoch(append.shard)?;
        if append.epoch < epoch {
            return Ok(AppendOutcome::Fenced { epoch });
        }

        let TailBounds { last_compacted, head } = self.load_tail_bounds(conversation)?;
        if append.expected_head != head {
            return Ok(AppendOutcome::SeqConflict { head });
        }
        if let Some(seq) =
            self.find_duplicate_or_remember_keys(append, last_compacted, earlier_jobs)?
        {
            return Ok(AppendOutcome::Duplicate(seq));
        }

        let state = &mut *self.state;
        for record in &append.records {
            let fingerprint =
                record.dedup_key.as_ref().map_or(0, packed_records::fingerprint_dedup_key);
            packed_records::pack_record(&mut state.packed_group, conversation, record, fingerprint);
        }

        state.record_count += append.records.len();
        state.log_row.add_append(append);
        let head = Seq::new(head.get() + append.records.len() as u32);
        state.tail_bounds.insert(conversation, TailBounds { last_compacted, head });
        if let (Some(summary), Some(encoded)) = (&append.summary, &job.encoded_summary) {
            self.put_summary(summary, encoded)?;
        }
        Ok(AppendOutcome::Ok)
    }

    /// The last records of a conversation, including those of this group.
    fn load_tail_bounds(&self, conversation: ConversationId) -> rusqlite::Result<TailBounds> {
        let bounds_in_group = self.state.tail_bounds.get(&conversation).copied();
        if let Some(bounds) = bounds_in_group.or_else(|| self.tail.tail_bounds(conversation)) {
            return Ok(bounds);
        }
        let last_compacted = segments::load_last_compacted_seq(self.connection, conversation)?;
        Ok(TailBounds { last_compacted, head: last_compacted })
    }

    /// The `seq` of a key that is already stored, including this group. If there is none, all keys
    /// of the append count as stored from now on.
    fn find_duplicate_or_remember_keys(
        &mut self,
        append: &Append,
        last_compacted: Seq,
        earlier_jobs: &[WriterJob],
    ) -> rusqlite::Result<Option<Seq>> {
        let connection = self.connection;
        let tail = self.tail;
        let conversation = append.conversation;
        let load_fingerprints = || {
            let mut fingerprints: KeyFingerprints = tail.key_fingerprints(conversation).collect();
            if last_compacted > Seq::ZERO {
                segments::collect_fingerprints(connection, conversation, &mut fingerprints)?;
            }
            Ok::<_, rusqlite::Error>(fingerprints)
        };
        let keys = || append.records.iter().filter_map(|record| record.dedup_key.as_ref());
        if keys().next().is_none() {
            return Ok(None);
        }

        let mut conversation_keys =
            self.state.dedup_filter.get_or_load_fingerprints(conversation, load_fingerprints)?;
        for key in keys().filter(|key| {
            conversation_keys.may_contain_key(packed_records::fingerprint_dedup_key(key))
        }) {
            if let Some(seq) =
                find_seq_of_dedup_key(connection, tail, conversation, key, earlier_jobs)?
            {
                return Ok(Some(seq));
            }
        }

        keys().for_each(|key| {
            conversation_keys.add_fingerprint(packed_records::fingerprint_dedup_key(key))
        });
        Ok(None)
    }

    fn load_shard_epoch(&mut self, shard: ShardId) -> rusqlite::Result<Epoch> {
        if let Some(epoch) = self.state.shard_epochs.get(&shard) {
            return Ok(*epoch);
        }
        let stored: Option<i64> = self
            .connection
            .prepare_cached(SELECT_EPOCH)?
            .query_row([shard.get()], |row| row.get(0))
            .optional()?;
        let epoch = Epoch::new(stored.unwrap_or(0).cast_unsigned());
        self.state.shard_epochs.insert(shard, epoch);
        Ok(epoch)
    }

    fn claim_shards(
        &mut self,
        claims: &[(ShardId, Epoch)],
    ) -> rusqlite::Result<Result<(), JournalError>> {
        for &(shard, claimed) in claims {
            let epoch = self.load_shard_epoch(shard)?;
            if claimed < epoch {
                return Ok(Err(JournalError::Fenced { shard, epoch }));
            }
        }
        let mut raise = self.connection.prepare_cached(RAISE_EPOCH)?;
        for &(shard, claimed) in claims {
            if self.load_shard_epoch(shard)? < claimed {
                raise.execute(params![shard.get(), claimed.get().cast_signed()])?;
                self.state.shard_epochs.insert(shard, claimed);
            }
        }
        Ok(Ok(()))
    }

    fn put_summary(
        &mut self,
        summary: &ConversationSummary,
        encoded: &[u8],
    ) -> rusqlite::Result<()> {
        let phase = phase_code(&summary.phase);
        let agent = summary.working_agent();
        let last_agent = summary.last_agent.as_ref().and_then(|agent| agent.agent_id());
        let timer_at = timer_column(summary);
        self.connection.prepare_cached(PUT_SUMMARY)?.execute(params![
            summary.id.as_bytes(),
            summary.site.as_str(),
            summary.visitor.id.as_bytes(),
            phase,
            agent.as_ref().map(AgentId::as_bytes),
            last_agent.as_ref().map(AgentId::as_bytes),
            summary.last_event_at.as_millis().cast_signed(),
            encoded,
            timer_at,
        ])?;
        Ok(())
    }

    fn put_snapshot(
        &mut self,
        conversation: ConversationId,
        snapshot: &Snapshot,
    ) -> rusqlite::Result<()> {
        self.connection.prepare_cached(PUT_SNAPSHOT)?.execute(params![
            conversation.as_bytes(),
            snapshot.seq.get(),
            &snapshot.payload[..],
        ])?;
        Ok(())
    }

    fn advance_read_cursors(
        &mut self,
        cursors: &[(ConversationId, ReadCursors)],
    ) -> rusqlite::Result<()> {
        let mut statement = self.connection.prepare_cached(ADVANCE_READ_CURSORS)?;
        for (conversation, cursors) in cursors {
            statement.execute(params![
                conversation.as_bytes(),
                cursors.visitor.get(),
                cursors.agent.get(),
            ])?;
        }
        Ok(())
    }
}

/// The `seq` of a key in the `earlier_jobs`, in the tail or in `segments`.
fn find_seq_of_dedup_key(
    connection: &Connection,
    tail: &TailCache,
    conversation: ConversationId,
    key: &DedupKey,
    earlier_jobs: &[WriterJob],
) -> rusqlite::Result<Option<Seq>> {
    let appended =
        earlier_jobs.iter().filter_map(|job| job.records_appended_to(conversation)).flatten();
    let mut matching = appended.filter(|record| record.dedup_key.as_ref() == Some(key));
    match matching
        .next()
        .map(|record| record.seq)
        .or_else(|| tail.find_seq_by_dedup_key(conversation, key))
    {
        Some(seq) => Ok(Some(seq)),
        None => segments::find_seq_of_compacted_key(connection, conversation, key),
    }
}
