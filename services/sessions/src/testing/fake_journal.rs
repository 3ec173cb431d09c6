//! A journal in memory that can delay, refuse or wrongly answer appends, within the limits of the
//! journal's contract.

use async_trait::async_trait;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::commit_log::{LogPage, LogPosition};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use frontdesk_store::conformance::JournalModel;
use frontdesk_store::journal::{
    Append, AppendOutcome, ConversationListQuery, DedupKey, Journal, JournalError, ReadCursors,
    RecordPage, RecordPageQuery, Snapshot, StoredConversation,
};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};

/// Longer than the time limit for an append.
pub(crate) const STALL_TIME: Duration = Duration::from_secs(7);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AppendFault {
    None,
    /// Not appended; the answer is `Unavailable`.
    Unavailable,
    /// Not appended; the answer reports another head.
    Conflict,
    /// Not appended; the answer is `Unknown`.
    UnknownNotStored,
    /// Appended; the answer is `Unknown`.
    UnknownButStored,
    /// Appended, but never answered. After a stall it behaves like `UnknownButStored`: only the
    /// next load could find an append that is both late and unanswered.
    NoAnswer,
    /// This append and all later ones are processed only after `STALL_TIME`.
    StoredLate,
    /// Another owner claims the shard with a higher epoch first.
    NewOwner,
}

/// The content of the stable storage, and the planned faults.
#[derive(Default)]
pub(crate) struct FakeJournalState {
    pub(crate) content: JournalModel,
    /// Faults of the next appends, in order. Without an entry an append succeeds.
    pub(crate) faults: VecDeque<AppendFault>,
    pub(crate) delay: Duration,
    pub(crate) append_count: usize,
    pub(crate) load_count: usize,
    pub(crate) loads_to_fail: usize,
    pub(crate) reads_to_fail: usize,
    pub(crate) load_delay: Duration,
    /// Whether loads fail as if the file were damaged.
    pub(crate) loads_report_damage: bool,
    pub(crate) panics_on_load: Option<ConversationId>,
    pub(crate) panics_on_append: Option<ConversationId>,
    pub(crate) cursor_write_count: usize,
    pub(crate) cursor_writes_to_fail: usize,
    pub(crate) cursor_write_delay: Duration,
    /// Each trimming of the commit log deletes one of these.
    pub(crate) old_log_rows: usize,
    pub(crate) trims_to_fail: usize,
    has_stalled: bool,
    /// Senders of answers that are never sent. They are kept, so that the receivers stay pending.
    unanswered: Vec<oneshot::Sender<AppendOutcome>>,
}

impl FakeJournalState {
    pub(crate) fn contains_event(&self, id: ConversationId, seq: u32, payload: &[u8]) -> bool {
        let record = self.content.records_of(id).get(seq as usize - 1);
        record.is_some_and(|record| record.payload == payload)
    }

    fn next_append_delay(&self) -> Duration {
        if self.faults.front() == Some(&AppendFault::StoredLate) { STALL_TIME } else { self.delay }
    }

    fn process_append(&mut self, append: Append, reply: oneshot::Sender<AppendOutcome>) {
        let fault = self.faults.pop_front().unwrap_or(AppendFault::None);
        let unknown = || AppendOutcome::Unknown("connection lost".into());
        let outcome = match fault {
            AppendFault::None => self.content.append(&append),
            AppendFault::StoredLate => {
                self.has_stalled = true;
                self.content.append(&append)
            }
            AppendFault::Unavailable => AppendOutcome::Unavailable("the queue is full".into()),
            AppendFault::Conflict => AppendOutcome::SeqConflict { head: Seq::new(1_000_000) },
            AppendFault::UnknownNotStored => unknown(),
            AppendFault::NoAnswer if !self.has_stalled => {
                self.content.append(&append);
                self.unanswered.push(reply);
                return;
            }
            AppendFault::UnknownButStored | AppendFault::NoAnswer => {
                self.content.append(&append);
                unknown()
            }
            AppendFault::NewOwner => {
                let epoch = Epoch::new(append.epoch.get() + 1);
                self.content.epochs.insert(append.shard, epoch);
                AppendOutcome::Fenced { epoch }
            }
        };
        let _ = reply.send(outcome);
    }
}

fn fail_if_planned(failures_left: &mut usize) -> Result<(), JournalError> {
    if *failures_left == 0 {
        return Ok(());
    }
    *failures_left -= 1;
    Err(JournalError::Unavailable("the journal is down".into()))
}

pub(crate) struct FakeJournal {
    state: Arc<Mutex<FakeJournalState>>,
    queue: mpsc::Sender<(Append, oneshot::Sender<AppendOutcome>)>,
    appends_allowed: watch::Sender<bool>,
}

impl FakeJournal {
    /// Also starts the writer task, which ends with the journal.
    pub(crate) fn start() -> Arc<Self> {
        let (queue, mut waiting) = mpsc::channel::<(Append, oneshot::Sender<_>)>(4_096);
        let (appends_allowed, mut appends_allowed_receiver) = watch::channel(true);
        let state = Arc::new(Mutex::new(FakeJournalState::default()));
        let journal = Arc::new(Self { state: state.clone(), queue, appends_allowed });
        tokio::spawn(async move {
            while let Some((append, reply)) = waiting.recv().await {
                if appends_allowed_receiver.wait_for(|is_allowed| *is_allowed).await.is_err() {
                    return;
                }
                let delay = state.lock().unwrap().next_append_delay();
                if !delay.is_zero() {
                    tokio::time::sleep(delay).await;
                }
                state.lock().unwrap().process_append(append, reply);
            }
        });
        journal
    }

    /// Holds all appends back, or releases them.
    pub(crate) fn hold_appends(&self, is_held: bool) {
        self.appends_allowed.send_replace(!is_held);
    }

    pub(crate) fn lock_state(&self) -> MutexGuard<'_, FakeJournalState> {
        self.state.lock().unwrap()
    }
}

#[async_trait]
impl Journal for FakeJournal {
    async fn claim_shards(&self, claims: &[(ShardId, Epoch)]) -> Result<(), JournalError> {
        self.lock_state().content.claim_shards(claims)
    }

    fn append(&self, append: Append) -> BoxFuture<'static, AppendOutcome> {
        let broken = self.lock_state().panics_on_append;
        assert_ne!(broken, Some(append.conversation), "a planned panic");

        let (reply, outcome) = oneshot::channel();
        self.lock_state().append_count += 1;
        if self.queue.try_send((append, reply)).is_err() {
            return async { AppendOutcome::Unavailable("the queue is full".into()) }.boxed();
        }
        let unanswered = |_| AppendOutcome::Unknown("the journal has stopped".into());
        outcome.map(move |outcome| outcome.unwrap_or_else(unanswered)).boxed()
    }

    async fn read_commit_log(&self, after: &LogPosition) -> Result<LogPage, JournalError> {
        Ok(self.lock_state().content.commit_log.read_page(after))
    }

    async fn trim_commit_log(&self, _age: Duration) -> Result<bool, JournalError> {
        let mut state = self.lock_state();
        fail_if_planned(&mut state.trims_to_fail)?;

        let had_rows = state.old_log_rows > 0;
        state.old_log_rows = state.old_log_rows.saturating_sub(1);
        Ok(had_rows)
    }

    async fn load_conversation(
        &self,
        id: ConversationId,
    ) -> Result<Option<StoredConversation>, JournalError> {
        let broken = self.lock_state().panics_on_load;
        assert_ne!(broken, Some(id), "a planned panic");

        let (delay, cursors) = {
            let state = self.lock_state();
            (state.load_delay, state.content.cursors_of(id))
        };
        match delay.is_zero() {
            true => tokio::task::yield_now().await,
            false => tokio::time::sleep(delay).await,
        }
        let mut state = self.lock_state();
        state.load_count += 1;
        if state.loads_report_damage {
            return Err(JournalError::Damaged("event 1 is damaged".into()));
        }
        fail_if_planned(&mut state.loads_to_fail)?;
        // A short page, so that the caller must read further pages. The cursors are from the start
        // of the load.
        let loaded = state.content.load_conversation(id, 3);
        Ok(loaded.map(|loaded| StoredConversation { cursors, ..loaded }))
    }

    async fn read_record_page(&self, query: RecordPageQuery) -> Result<RecordPage, JournalError> {
        let mut state = self.lock_state();
        fail_if_planned(&mut state.reads_to_fail)?;
        Ok(state.content.read_record_page(&query))
    }

    async fn load_conversation_summary(
        &self,
        id: ConversationId,
    ) -> Result<Option<Arc<ConversationSummary>>, JournalError> {
        Ok(self.lock_state().content.summaries.get(&id).cloned())
    }

    async fn list_conversation_summaries(
        &self,
        _: ConversationListQuery,
        limit: u32,
    ) -> Result<Vec<Arc<ConversationSummary>>, JournalError> {
        let state = self.lock_state();
        let rows = state.content.summaries.values().take(limit as usize).map(|row| {
            let read = state.content.cursors_of(row.id);
            Arc::new(ConversationSummary {
                visitor_read_seq: read.visitor,
                agent_read_seq: read.agent,
                ..ConversationSummary::clone(row)
            })
        });
        Ok(rows.collect())
    }

    async fn find_seq_by_dedup_key(
        &self,
        id: ConversationId,
        key: &DedupKey,
    ) -> Result<Option<Seq>, JournalError> {
        Ok(self.lock_state().content.find_seq_by_dedup_key(id, key))
    }

    async fn save_snapshot(
        &self,
        id: ConversationId,
        snapshot: Snapshot,
    ) -> Result<(), JournalError> {
        let mut state = self.lock_state();
        let written = state.content.records_of(id).len();
        assert!(snapshot.seq.get() as usize <= written, "the snapshot is ahead of the journal");
        state.content.snapshots.insert(id, snapshot);
        Ok(())
    }

    async fn save_read_cursors(
        &self,
        cursors: Vec<(ConversationId, ReadCursors)>,
    ) -> Result<(), JournalError> {
        let delay = self.lock_state().cursor_write_delay;
        if !delay.is_zero() {
            tokio::time::sleep(delay).await;
        }
        let mut state = self.lock_state();
        state.cursor_write_count += 1;
        fail_if_planned(&mut state.cursor_writes_to_fail)?;
        state.content.save_read_cursors(cursors);
        Ok(())
    }
}
