//! Turns batches into the arrays that the function `append_group` takes.

use super::append_batch::ConversationBatch;
use super::column_values::{epoch_to_column, shard_column_of_conversation};
use super::key_index::LAST_EARLY_SEQ;
use crate::log_rows::LogRowPacker;
use crate::sql_common::{phase_code, time_to_column, timer_column};
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::principal::Participant;
use tokio_postgres::types::ToSql;
use uuid::Uuid;

#[derive(Default)]
pub(super) struct AppendColumns<'a> {
    /// Each shard once, in the order in which claims lock them too.
    locked_shards: Vec<i16>,
    shard: Vec<i16>,
    epoch: Vec<i64>,
    conversation: Vec<Uuid>,
    expected_head: Vec<i64>,
    has_key_conflict: Vec<bool>,
    events: EventColumns<'a>,
    late_keys: LateKeyColumns<'a>,
    summaries: SummaryColumns<'a>,
    log_entries: Vec<u8>,
}

#[derive(Default)]
struct LateKeyColumns<'a> {
    batch_number: Vec<i32>,
    key_hash: Vec<&'a [u8]>,
    seq: Vec<i64>,
}

#[derive(Default)]
struct EventColumns<'a> {
    batch_number: Vec<i32>,
    first_seq: Vec<i64>,
    last_seq: Vec<i64>,
    has_public_record: Vec<bool>,
    key_hashes: Vec<&'a [u8]>,
    packed_records: Vec<&'a [u8]>,
}

/// Contains only batches that have a summary.
#[derive(Default)]
struct SummaryColumns<'a> {
    batch_number: Vec<i32>,
    site: Vec<&'a str>,
    visitor: Vec<Uuid>,
    phase: Vec<i16>,
    agent: Vec<Option<Uuid>>,
    last_agent: Vec<Option<Uuid>>,
    updated_at: Vec<i64>,
    encoded: Vec<&'a [u8]>,
    timer_at: Vec<i64>,
}

impl<'a> AppendColumns<'a> {
    pub(super) fn from_batches(batches: &'a [ConversationBatch<'a>]) -> Self {
        let mut columns = Self::default();
        let mut log_row = LogRowPacker::default();
        for (batch, batch_number) in batches.iter().zip(1..) {
            let position = batch.position;
            columns.shard.push(shard_column_of_conversation(position.conversation));
            columns.epoch.push(epoch_to_column(position.epoch));
            columns.conversation.push(position.conversation.as_uuid());
            columns.expected_head.push(i64::from(position.head.get()));
            columns.has_key_conflict.push(batch.key_conflict.is_some());
            let head = batch.last_seq();
            log_row.add_entry(batch.site, position.conversation, position.head, head, batch.kind);

            let events = &mut columns.events;
            for row in &batch.rows {
                events.batch_number.push(batch_number);
                events.first_seq.push(i64::from(row.first_seq.get()));
                events.last_seq.push(i64::from(row.last_seq.get()));
                events.has_public_record.push(row.has_public_record);
                events.key_hashes.push(&row.key_hashes);
                events.packed_records.push(&row.packed_records);
            }

            for (hash, seq) in batch.keys.iter().filter(|(_, seq)| *seq > LAST_EARLY_SEQ) {
                columns.late_keys.batch_number.push(batch_number);
                columns.late_keys.key_hash.push(hash.as_bytes());
                columns.late_keys.seq.push(i64::from(seq.get()));
            }
            if let Some((summary, encoded)) = batch.latest_summary {
                columns.summaries.add_summary(batch_number, summary, encoded);
            }
        }

        columns.log_entries = log_row.into_bytes();
        columns.locked_shards.clone_from(&columns.shard);
        columns.locked_shards.sort_unstable();
        columns.locked_shards.dedup();
        columns
    }

    pub(super) fn as_query_params(&self) -> [&(dyn ToSql + Sync); 25] {
        let e = &self.events;
        let k = &self.late_keys;
        let s = &self.summaries;
        [
            &self.locked_shards,
            &self.shard,
            &self.epoch,
            &self.conversation,
            &self.expected_head,
            &self.has_key_conflict,
            &e.batch_number,
            &e.first_seq,
            &e.last_seq,
            &e.has_public_record,
            &e.key_hashes,
            &e.packed_records,
            &k.batch_number,
            &k.key_hash,
            &k.seq,
            &s.batch_number,
            &s.site,
            &s.visitor,
            &s.phase,
            &s.agent,
            &s.last_agent,
            &s.updated_at,
            &s.encoded,
            &s.timer_at,
            &self.log_entries,
        ]
    }
}

impl<'a> SummaryColumns<'a> {
    fn add_summary(
        &mut self,
        batch_number: i32,
        summary: &'a ConversationSummary,
        encoded: &'a [u8],
    ) {
        let agent = |participant: &Participant| participant.agent_id().map(|id| id.as_uuid());
        self.batch_number.push(batch_number);
        self.site.push(summary.site.as_str());
        self.visitor.push(summary.visitor.id);
        self.phase.push(i16::from(phase_code(&summary.phase)));
        self.agent.push(summary.working_agent().map(|id| id.as_uuid()));
        self.last_agent.push(summary.last_agent.as_ref().and_then(agent));
        self.updated_at.push(time_to_column(summary.last_event_at));
        self.encoded.push(encoded);
        let timer_at = timer_column(summary);
        self.timer_at.push(timer_at);
    }
}
