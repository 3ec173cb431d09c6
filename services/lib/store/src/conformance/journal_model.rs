//! The journal's contract as plain data in memory. Real journals are compared with it, and the
//! fake journals of other crates add their delays and faults to it.

use super::log_model::CommitLogModel;
use crate::journal::{
    Append, AppendOutcome, DedupKey, JournalError, ReadCursors, Record, RecordPage,
    RecordPageQuery, Snapshot, StoredConversation,
};
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The maps are ordered, so that a simulation is repeatable.
#[derive(Debug, Default)]
pub struct JournalModel {
    pub epochs: BTreeMap<ShardId, Epoch>,
    pub records: BTreeMap<ConversationId, Vec<Record>>,
    pub summaries: BTreeMap<ConversationId, Arc<ConversationSummary>>,
    pub snapshots: BTreeMap<ConversationId, Snapshot>,
    pub cursors: BTreeMap<ConversationId, ReadCursors>,
    pub commit_log: CommitLogModel,
}

impl JournalModel {
    pub fn claimed_epoch(&self, shard: ShardId) -> Epoch {
        self.epochs.get(&shard).copied().unwrap_or_default()
    }

    pub fn records_of(&self, id: ConversationId) -> &[Record] {
        self.records.get(&id).map_or(&[], Vec::as_slice)
    }

    pub fn cursors_of(&self, id: ConversationId) -> ReadCursors {
        self.cursors.get(&id).copied().unwrap_or_default()
    }

    pub fn claim_shards(&mut self, claims: &[(ShardId, Epoch)]) -> Result<(), JournalError> {
        for &(shard, epoch) in claims {
            if self.claimed_epoch(shard) > epoch {
                return Err(JournalError::Fenced { shard, epoch: self.claimed_epoch(shard) });
            }
        }
        self.epochs.extend(claims.iter().copied());
        Ok(())
    }

    pub fn append(&mut self, append: &Append) -> AppendOutcome {
        let id = append.conversation;
        let epoch = self.claimed_epoch(append.shard);
        if append.epoch < epoch {
            return AppendOutcome::Fenced { epoch };
        }
        let head = Seq::new(self.records_of(id).len() as u32);
        if append.expected_head != head {
            return AppendOutcome::SeqConflict { head };
        }
        let mut keys = append.records.iter().filter_map(|record| record.dedup_key.as_ref());
        if let Some(seq) = keys.find_map(|key| self.find_seq_by_dedup_key(id, key)) {
            return AppendOutcome::Duplicate(seq);
        }

        self.commit_log.add_commit(append, self.summaries.get(&id).cloned());
        self.records.entry(id).or_default().extend(append.records.iter().cloned());
        if let Some(summary) = &append.summary {
            self.summaries.insert(id, summary.clone());
        }
        AppendOutcome::Ok
    }

    /// Takes the newest appends back, like a failover to a replica that was behind. With 0 it is a
    /// restart of the database. Claims and read cursors stay.
    pub fn lose_newest_commits(&mut self, count: usize) {
        self.commit_log.database_run += 1;
        for _ in 0..count {
            let Some(commit) = self.commit_log.take_newest_commit() else { return };
            let id = commit.conversation;
            let head = commit.previous_head;

            if head == Seq::ZERO {
                self.records.remove(&id);
            } else if let Some(records) = self.records.get_mut(&id) {
                records.truncate(head.get() as usize);
            }
            self.summaries.remove(&id);
            self.summaries.extend(commit.previous_summary.map(|summary| (id, summary)));
            if self.snapshots.get(&id).is_some_and(|snapshot| snapshot.seq > head) {
                self.snapshots.remove(&id);
            }
        }
    }

    /// The page after the snapshot has at most `limit` records.
    pub fn load_conversation(&self, id: ConversationId, limit: u32) -> Option<StoredConversation> {
        if self.records_of(id).is_empty() {
            return None;
        }
        let snapshot = self.snapshots.get(&id).cloned();
        let exclusive_start = snapshot.as_ref().map_or(Seq::ZERO, |snapshot| snapshot.seq);
        let query = RecordPageQuery { exclusive_start, limit, ..super::all_records_query(id) };
        let page_after_snapshot = self.read_record_page(&query);
        Some(StoredConversation { snapshot, cursors: self.cursors_of(id), page_after_snapshot })
    }

    /// Ignores `max_bytes`.
    pub fn read_record_page(&self, query: &RecordPageQuery) -> RecordPage {
        let is_wanted = |record: &&Record| {
            query.audience.may_see_event(record.audience)
                && match query.backwards {
                    true => {
                        query.exclusive_start == Seq::ZERO || record.seq < query.exclusive_start
                    }
                    false => record.seq > query.exclusive_start,
                }
        };
        let all: Vec<Record> =
            self.records_of(query.conversation).iter().filter(is_wanted).cloned().collect();
        let count = all.len().min(query.limit as usize);
        let page = if query.backwards { &all[all.len() - count..] } else { &all[..count] };
        RecordPage { records: page.to_vec(), has_more: count < all.len() }
    }

    pub fn find_seq_by_dedup_key(&self, id: ConversationId, key: &DedupKey) -> Option<Seq> {
        self.records_of(id).iter().find(|r| r.dedup_key.as_ref() == Some(key)).map(|r| r.seq)
    }

    pub fn save_read_cursors(&mut self, cursors: Vec<(ConversationId, ReadCursors)>) {
        for (id, new) in cursors {
            let old = self.cursors.entry(id).or_default();
            old.visitor = old.visitor.max(new.visitor);
            old.agent = old.agent.max(new.agent);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conformance::sample_data::{
        erased_summary, new_conversation_id, single_record_append,
    };
    use frontdesk_conversation::commit_log::LogCoverage;

    #[test]
    fn lost_commits_take_their_rows_along_and_later_ones_get_other_tokens() {
        let mut model = JournalModel::default();
        let id = new_conversation_id();
        model.append(&single_record_append(id, 0, 0));
        let kept = model.commit_log.read_end();
        let summary = Some(Arc::new(erased_summary(id)));
        model.append(&Append { summary, ..single_record_append(id, 0, 1) });
        model.append(&single_record_append(id, 0, 2));
        let lost = model.commit_log.read_page(&kept);

        model.lose_newest_commits(2);

        assert_eq!(model.commit_log.read_end(), kept);
        assert!(model.summaries.is_empty());
        for head in 1..3 {
            assert_eq!(model.append(&single_record_append(id, 0, head)), AppendOutcome::Ok);
        }
        assert_eq!(model.commit_log.read_page(&kept).coverage, LogCoverage::ReachesEnd);
        let after_loss = model.commit_log.read_page(&lost.end);
        assert_eq!(after_loss.coverage, LogCoverage::Outside);
        assert_ne!(after_loss.database_run, lost.database_run);
    }
}
