//! A journal in memory, which outlasts the server's crashes. Its answers take a random time.

use crate::journal_lists::list_summaries;
use async_trait::async_trait;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::commit_log::{LogPage, LogPosition};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use frontdesk_runtime::simulation::wait_for_simulated_work;
use frontdesk_store::conformance::JournalModel;
use frontdesk_store::journal::{
    Append, AppendOutcome, ConversationListQuery, DedupKey, Journal, JournalError, ReadCursors,
    RecordPage, RecordPageQuery, Snapshot, StoredConversation,
};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

#[derive(Default)]
pub(crate) struct MemoryJournal {
    pub(crate) model: Mutex<JournalModel>,
    /// Reads fail while this is set.
    pub(crate) is_unreachable: AtomicBool,
    /// Puts a bug into each page of the commit log.
    pub(crate) damage_log_page: Option<fn(&mut LogPage)>,
}

impl MemoryJournal {
    async fn answer<T>(
        &self,
        work: impl FnOnce(&mut JournalModel) -> T,
    ) -> Result<T, JournalError> {
        if self.is_unreachable.load(Ordering::Relaxed) {
            return Err(JournalError::Unavailable("the network is down".into()));
        }

        let answer = work(&mut self.model.lock());
        wait_for_simulated_work().await;
        Ok(answer)
    }
}

#[async_trait]
impl Journal for MemoryJournal {
    async fn claim_shards(&self, claims: &[(ShardId, Epoch)]) -> Result<(), JournalError> {
        self.answer(|model| model.claim_shards(claims)).await?
    }

    fn append(&self, append: Append) -> BoxFuture<'static, AppendOutcome> {
        let outcome = self.model.lock().append(&append);
        wait_for_simulated_work().map(|()| outcome).boxed()
    }

    async fn read_commit_log(&self, after: &LogPosition) -> Result<LogPage, JournalError> {
        let mut page = self.answer(|model| model.commit_log.read_page(after)).await?;
        if let Some(damage_log_page) = self.damage_log_page {
            damage_log_page(&mut page);
        }
        Ok(page)
    }

    /// The rows of the model have no age.
    async fn trim_commit_log(&self, _age: Duration) -> Result<bool, JournalError> {
        Ok(false)
    }

    async fn load_conversation(
        &self,
        id: ConversationId,
    ) -> Result<Option<StoredConversation>, JournalError> {
        self.answer(|model| model.load_conversation(id, 16)).await
    }

    async fn read_record_page(&self, query: RecordPageQuery) -> Result<RecordPage, JournalError> {
        self.answer(|model| model.read_record_page(&query)).await
    }

    async fn load_conversation_summary(
        &self,
        id: ConversationId,
    ) -> Result<Option<Arc<ConversationSummary>>, JournalError> {
        self.answer(|model| model.summaries.get(&id).cloned()).await
    }

    async fn list_conversation_summaries(
        &self,
        query: ConversationListQuery,
        limit: u32,
    ) -> Result<Vec<Arc<ConversationSummary>>, JournalError> {
        let mut rows = self.answer(|model| list_summaries(model, &query)).await?;
        rows.truncate(limit as usize);
        Ok(rows)
    }

    async fn find_seq_by_dedup_key(
        &self,
        id: ConversationId,
        key: &DedupKey,
    ) -> Result<Option<Seq>, JournalError> {
        self.answer(|model| model.find_seq_by_dedup_key(id, key)).await
    }

    async fn save_snapshot(
        &self,
        id: ConversationId,
        snapshot: Snapshot,
    ) -> Result<(), JournalError> {
        let mut model = self.model.lock();
        if model.snapshots.get(&id).is_none_or(|old| old.seq < snapshot.seq) {
            model.snapshots.insert(id, snapshot);
        }
        Ok(())
    }

    async fn save_read_cursors(
        &self,
        cursors: Vec<(ConversationId, ReadCursors)>,
    ) -> Result<(), JournalError> {
        self.answer(|model| model.save_read_cursors(cursors)).await
    }
}
