//! Compares a journal with a simple model, for random histories.

use super::sample_data::{self, dedup_key, internal_record, public_record, read_page};
use super::{JournalModel, JournalShutdown, JournalSubject};
use crate::journal::{Append, AppendOutcome, DedupKey, Record, RecordPageQuery};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use frontdesk_core::principal::Audience;
use futures::future::{BoxFuture, join_all};
use proptest::prelude::*;
use proptest::test_runner::{Config, TestRunner};
use uuid::Uuid;

/// Conversations of a history, in different shards.
const CONVERSATION_COUNT: u128 = 3;
/// How many histories are tried.
const TESTED_HISTORIES: u32 = 48;

#[derive(Debug, Clone)]
enum JournalOperation {
    /// Sent without waiting for earlier appends.
    Append {
        conversation: u128,
        epoch: u64,
        head_error: i32,
        records: Vec<RecordDraft>,
    },
    /// Sent after all earlier calls are answered, as an owner does.
    Claim {
        conversation: u128,
        epoch: u64,
    },
    Reopen(JournalShutdown),
    Read(RecordPageQuery),
}

#[derive(Debug, Clone)]
struct RecordDraft {
    key_number: Option<u8>,
    is_internal: bool,
}

fn any_record_draft() -> impl Strategy<Value = RecordDraft> {
    (prop::option::of(0..12u8), any::<bool>())
        .prop_map(|(key_number, is_internal)| RecordDraft { key_number, is_internal })
}

fn any_journal_operation() -> impl Strategy<Value = JournalOperation> {
    let conversation = || 0..CONVERSATION_COUNT;
    let head = prop_oneof![8 => Just(0_i32), 1 => Just(-1_i32), 1 => Just(1_i32)];
    let append = (conversation(), 0..4u64, head, prop::collection::vec(any_record_draft(), 1..4))
        .prop_map(|(conversation, epoch, head_error, records)| JournalOperation::Append {
            conversation,
            epoch,
            head_error,
            records,
        });

    let claim = (conversation(), 0..4u64)
        .prop_map(|(conversation, epoch)| JournalOperation::Claim { conversation, epoch });
    let read = (conversation(), 0..20u32, 0..6u32, any::<bool>(), any::<bool>()).prop_map(
        |(conversation, exclusive_start, limit, public_only, backwards)| {
            let audience = if public_only { Audience::Public } else { Audience::Internal };
            let id = conversation_id(conversation);
            let start = Seq::new(exclusive_start);
            let query = RecordPageQuery::forwards(id, start, limit, usize::MAX);
            JournalOperation::Read(RecordPageQuery { audience, backwards, ..query })
        },
    );
    let reopen = prop_oneof![Just(JournalShutdown::Orderly), Just(JournalShutdown::Abrupt)]
        .prop_map(JournalOperation::Reopen);
    prop_oneof![24 => append, 2 => claim, 4 => read, 1 => reopen]
}

/// A history in progress: the journal, the model, and the unanswered appends with the outcomes that
/// the model expects.
struct HistoryRun<'s> {
    subject: &'s mut dyn JournalSubject,
    model: JournalModel,
    unanswered_appends: Vec<(BoxFuture<'static, AppendOutcome>, AppendOutcome)>,
}

impl HistoryRun<'_> {
    async fn run_operation(&mut self, operation: JournalOperation) {
        match operation {
            JournalOperation::Append { conversation, epoch, head_error, records } => {
                self.send_append(conversation_id(conversation), epoch, head_error, &records);
            }
            JournalOperation::Claim { conversation, epoch } => {
                self.await_and_compare_appends().await;
                let shard = ShardId::of_conversation(conversation_id(conversation));
                let epoch = Epoch::new(epoch);
                let claimed = self.subject.journal().claim_shards(&[(shard, epoch)]).await;
                assert_eq!(claimed, self.model.claim_shards(&[(shard, epoch)]));
            }
            JournalOperation::Reopen(ending) => {
                self.await_and_compare_appends().await;
                self.subject.shut_down_and_reopen_journal(ending).await;
            }
            JournalOperation::Read(query) => {
                self.await_and_compare_appends().await;
                self.compare_page_with_model(query).await;
            }
        }
    }

    fn send_append(
        &mut self,
        conversation: ConversationId,
        epoch: u64,
        head_error: i32,
        drafts: &[RecordDraft],
    ) {
        let correct_head = self.model.records_of(conversation).len() as u32;
        let claimed_head = correct_head.saturating_add_signed(head_error);
        let records = build_records_from_drafts(claimed_head, drafts);
        let append =
            Append { epoch: Epoch::new(epoch), ..sample_data::build_append(conversation, records) };
        let expected = self.model.append(&append);
        self.unanswered_appends.push((self.subject.journal().append(append), expected));
    }

    async fn await_and_compare_appends(&mut self) {
        let (pending_appends, expected): (Vec<_>, Vec<_>) =
            self.unanswered_appends.drain(..).unzip();
        assert_eq!(join_all(pending_appends).await, expected);
    }

    async fn compare_page_with_model(&self, query: RecordPageQuery) {
        let expected = self.model.read_record_page(&query);
        assert_eq!(read_page(&*self.subject.journal(), query).await, expected);
    }
}

/// Records after `head`. If a key occurs twice in one append, the second record has none, because
/// the append would be malformed.
fn build_records_from_drafts(head: u32, drafts: &[RecordDraft]) -> Vec<Record> {
    let mut used_keys: Vec<DedupKey> = Vec::new();
    (head + 1..)
        .zip(drafts)
        .map(|(seq, draft)| {
            let key =
                draft.key_number.map(|n| dedup_key(u128::from(n % 2), &format!("m{}", n / 2)));
            let key = key.filter(|key| !used_keys.contains(key));
            used_keys.extend(key.clone());
            let record = if draft.is_internal { internal_record(seq) } else { public_record(seq) };
            Record { dedup_key: key, ..record }
        })
        .collect()
}

fn conversation_id(n: u128) -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(n + 1))
}

/// Outcomes and pages agree with the model for any history. After a failure, proptest prints the
/// seed of the history.
pub fn journal_agrees_with_model<S: JournalSubject>(new: impl AsyncFn() -> S) {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let config = Config { cases: TESTED_HISTORIES, failure_persistence: None, ..Config::default() };
    let histories = prop::collection::vec(any_journal_operation(), 1..60);
    let result = TestRunner::new(config).run(&histories, |history| {
        runtime.block_on(async {
            let mut subject = new().await;
            let mut history_run = HistoryRun {
                subject: &mut subject,
                model: JournalModel::default(),
                unanswered_appends: Vec::new(),
            };
            for operation in history {
                history_run.run_operation(operation).await;
            }

            history_run.await_and_compare_appends().await;
            for n in 0..CONVERSATION_COUNT {
                history_run
                    .compare_page_with_model(sample_data::all_records_query(conversation_id(n)))
                    .await;
            }
        });
        Ok(())
    });
    if let Err(failure) = result {
        panic!("{failure}");
    }
}
