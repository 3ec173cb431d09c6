//! A journal in memory that can delay, refuse or wrongly answer appends, within the limits of the
//! journal's contract.

use async_trait::async_trait;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use frontdesk_store::journal::{
    Append, AppendOutcome, ConversationListQuery, DedupKey, Journal, JournalError, ReadCursors,
    Record, RecordPage, RecordPageQuery, Snapshot, StoredConversation,
};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use std::collections::{HashMap, VecDeque};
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
    pub(crate) records: HashMap<ConversationId, Vec<Record>>,
    pub(crate) snapshots: HashMap<ConversationId, Snapshot>,
    pub(crate) cursors: HashMap<ConversationId, ReadCursors>,
    summaries: HashMap<ConversationId, Arc<ConversationSummary>>,
    epochs: HashMap<ShardId, Epoch>,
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
    pub(crate) cursor_write_count: usize,
    pub(crate) cursor_writes_to_fail: usize,
    pub(crate) cursor_write_delay: Duration,
    has_stalled: bool,
    /// Senders of answers that are never sent. They are kept, so that the receivers stay pending.
    unanswered: Vec<oneshot::Sender<AppendOutcome>>,
}

impl FakeJournalState {
    pub(crate) fn contains_event(&self, id: ConversationId, seq: u32, payload: &[u8]) -> bool {
        let stored_payload =
            |records: &Vec<Record>| Some(records.get(seq as usize - 1)?.payload.clone());
        self.records.get(&id).and_then(stored_payload).is_some_and(|stored| stored == payload)
    }

    fn next_append_delay(&self) -> Duration {
        if self.faults.front() == Some(&AppendFault::StoredLate) { STALL_TIME } else { self.delay }
    }

    fn append(&mut self, append: Append) -> AppendOutcome {
        if let Some(&epoch) = self.epochs.get(&append.shard).filter(|e| **e > append.epoch) {
            return AppendOutcome::Fenced { epoch };
        }
        let records = self.records.entry(append.conversation).or_default();
        let head = Seq::new(records.len() as u32);
        if head != append.expected_head {
            return AppendOutcome::SeqConflict { head };
        }
        for new in append.records.iter().filter(|r| r.dedup_key.is_some()) {
            if let Some(old) = records.iter().find(|old| old.dedup_key == new.dedup_key) {
                return AppendOutcome::Duplicate(old.seq);
            }
        }
        records.extend(append.records);
        if let Some(summary) = append.summary {
            self.summaries.insert(append.conversation, summary);
        }
        AppendOutcome::Ok
    }

    fn process_append(&mut self, append: Append, reply: oneshot::Sender<AppendOutcome>) {
        let fault = self.faults.pop_front().unwrap_or(AppendFault::None);
        let unknown = || AppendOutcome::Unknown("connection lost".into());
        let outcome = match fault {
            AppendFault::None => self.append(append),
            AppendFault::StoredLate => {
                self.has_stalled = true;
                self.append(append)
            }
            AppendFault::Unavailable => AppendOutcome::Unavailable("the queue is full".into()),
            AppendFault::Conflict => AppendOutcome::SeqConflict { head: Seq::new(1_000_000) },
            AppendFault::UnknownNotStored => unknown(),
            AppendFault::NoAnswer if !self.has_stalled => {
                self.append(append);
                self.unanswered.push(reply);
                return;
            }
            AppendFault::UnknownButStored | AppendFault::NoAnswer => {
                self.append(append);
                unknown()
            }
            AppendFault::NewOwner => {
                let epoch = Epoch::new(append.epoch.get() + 1);
                self.epochs.insert(append.shard, epoch);
                AppendOutcome::Fenced { epoch }
            }
        };
        let _ = reply.send(outcome);
    }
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
                if appends_allowed_receiver
                    .wait_for(|appends_allowed| *appends_allowed)
                    .await
                    .is_err()
                {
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
        let mut state = self.lock_state();
        for &(shard, epoch) in claims {
            let current = state.epochs.entry(shard).or_default();
            if *current > epoch {
                return Err(JournalError::Fenced { shard, epoch: *current });
            }
            *current = epoch;
        }
        Ok(())
    }

    fn append(&self, append: Append) -> BoxFuture<'static, AppendOutcome> {
        let (reply, outcome) = oneshot::channel();
        self.lock_state().append_count += 1;
        if self.queue.try_send((append, reply)).is_err() {
            return async { AppendOutcome::Unavailable("the queue is full".into()) }.boxed();
        }
        let unanswered = |_| AppendOutcome::Unknown("the journal has stopped".into());
        outcome.map(move |outcome| outcome.unwrap_or_else(unanswered)).boxed()
    }

    async fn load_conversation(
        &self,
        id: ConversationId,
    ) -> Result<Option<StoredConversation>, JournalError> {
        let (delay, cursors) = {
            let state = self.lock_state();
            (state.load_delay, state.cursors.get(&id).copied().unwrap_or_default())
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
        if state.loads_to_fail > 0 {
            state.loads_to_fail -= 1;
            return Err(JournalError::Unavailable("the journal is down".into()));
        }
        let Some(records) = state.records.get(&id).filter(|r| !r.is_empty()) else {
            return Ok(None);
        };
        let snapshot = state.snapshots.get(&id).cloned();
        let after = snapshot.as_ref().map_or(0, |s| s.seq.get()) as usize;
        // A short page, so that the caller must read further pages.
        let tail: Vec<Record> = records.iter().skip(after).take(3).cloned().collect();
        let more = after + tail.len() < records.len();
        Ok(Some(StoredConversation {
            snapshot,
            cursors,
            page_after_snapshot: RecordPage { records: tail, has_more: more },
        }))
    }

    async fn read_record_page(&self, query: RecordPageQuery) -> Result<RecordPage, JournalError> {
        let mut state = self.lock_state();
        if state.reads_to_fail > 0 {
            state.reads_to_fail -= 1;
            return Err(JournalError::Unavailable("the journal is down".into()));
        }
        let all = state.records.get(&query.conversation).into_iter().flatten();
        let mut visible: Vec<Record> = all
            .filter(|r| query.audience.may_see_event(r.audience))
            .filter(|r| match query.backwards {
                false => r.seq > query.exclusive_start,
                true => query.exclusive_start == Seq::ZERO || r.seq < query.exclusive_start,
            })
            .cloned()
            .collect();
        let limit = query.limit as usize;
        let more = visible.len() > limit;
        if query.backwards {
            visible.drain(..visible.len().saturating_sub(limit));
        }
        visible.truncate(limit);
        Ok(RecordPage { records: visible, has_more: more })
    }

    async fn load_conversation_summary(
        &self,
        id: ConversationId,
    ) -> Result<Option<Arc<ConversationSummary>>, JournalError> {
        Ok(self.lock_state().summaries.get(&id).cloned())
    }

    async fn list_conversation_summaries(
        &self,
        _: ConversationListQuery,
        limit: u32,
    ) -> Result<Vec<Arc<ConversationSummary>>, JournalError> {
        let state = self.lock_state();
        let rows = state.summaries.values().take(limit as usize).map(|row| {
            let read = state.cursors.get(&row.id).copied().unwrap_or_default();
            let (visitor_read, agent_read) = (read.visitor, read.agent);
            Arc::new(ConversationSummary {
                visitor_read_seq: visitor_read,
                agent_read_seq: agent_read,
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
        let state = self.lock_state();
        let mut records = state.records.get(&id).into_iter().flatten();
        Ok(records.find(|r| r.dedup_key.as_ref() == Some(key)).map(|r| r.seq))
    }

    async fn save_snapshot(
        &self,
        id: ConversationId,
        snapshot: Snapshot,
    ) -> Result<(), JournalError> {
        let mut state = self.lock_state();
        let written = state.records.get(&id).map_or(0, Vec::len);
        assert!(snapshot.seq.get() as usize <= written, "the snapshot is ahead of the journal");
        state.snapshots.insert(id, snapshot);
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
        if state.cursor_writes_to_fail > 0 {
            state.cursor_writes_to_fail -= 1;
            return Err(JournalError::Unavailable("the journal is down".into()));
        }
        for (id, new) in cursors {
            let old = state.cursors.entry(id).or_default();
            old.visitor = old.visitor.max(new.visitor);
            old.agent = old.agent.max(new.agent);
        }
        Ok(())
    }
}
