//! Measures the SQLite journal: how many records it commits per second, and how long an append
//! waits while a conversation is erased and the files are scrubbed. The variable `CONVERSATIONS`
//! sets how many the journal holds, at least 128.

use bytes::Bytes;
use criterion::{Criterion, Throughput, criterion_group, criterion_main};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_store::journal::{
    Append, AppendOutcome, DedupKey, Journal, PayloadReplacement, Record,
};
use frontdesk_store::sqlite::{DataFolder, SqliteJournal};
use futures::future::join_all;
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;
use uuid::Uuid;

const CONCURRENT_APPENDS: usize = 128;
const RECORDS_PER_CONVERSATION: u32 = 40;
/// With 40 records of 128 bytes in each, the journal holds 200 MB of messages.
const STORED_CONVERSATIONS: usize = 40_000;

struct Conversation {
    id: ConversationId,
    head: Seq,
}

impl Conversation {
    fn new() -> Self {
        Self { id: ConversationId::from_uuid(Uuid::now_v7()), head: Seq::ZERO }
    }

    fn next_record(&mut self) -> Record {
        let previous_public_seq = self.head;
        self.head = self.head.next();
        let client_msg_id = Uuid::now_v7().to_string().into();
        Record {
            seq: self.head,
            previous_public_seq,
            audience: Audience::Public,
            dedup_key: Some(DedupKey { sender: self.id.as_uuid(), client_msg_id }),
            payload: Bytes::from_static(&[b'x'; 128]),
        }
    }

    async fn append_records(&mut self, journal: &SqliteJournal, count: u32) {
        let append = Append {
            site: "one".parse().expect("a valid id"),
            shard: ShardId::of_conversation(self.id),
            epoch: Epoch::new(1),
            conversation: self.id,
            expected_head: self.head,
            records: (0..count).map(|_| self.next_record()).collect(),
            summary: None,
            trace: None,
        };
        let outcome = journal.append(append).await;
        assert!(matches!(outcome, AppendOutcome::Ok), "{outcome:?}");
    }
}

async fn append_to_each(journal: &SqliteJournal, conversations: &mut [Conversation], count: u32) {
    for chunk in conversations.chunks_mut(CONCURRENT_APPENDS) {
        join_all(chunk.iter_mut().map(|each| each.append_records(journal, count))).await;
    }
}

/// Erases a conversation while another one gets one record after the other.
async fn longest_append_during_erasure(journal: &SqliteJournal) -> Duration {
    let mut erased = Conversation::new();
    let mut active = Conversation::new();
    erased.append_records(journal, RECORDS_PER_CONVERSATION).await;
    let erasing = async {
        let payloads = vec![Bytes::from_static(b"blank"); RECORDS_PER_CONVERSATION as usize];
        let replacement =
            PayloadReplacement { conversation: erased.id, after: Seq::ZERO, payloads };
        journal.replace_payloads(replacement).await?;
        journal.finish_erasures(vec![erased.id]).await
    };
    tokio::pin!(erasing);

    let mut longest = Duration::ZERO;
    loop {
        let started_at = Instant::now();
        tokio::select! {
            result = &mut erasing => {
                result.expect("the erasure failed");
                return longest.max(started_at.elapsed());
            }
            () = active.append_records(journal, 1) => longest = longest.max(started_at.elapsed()),
        }
    }
}

fn measure_journal(criterion: &mut Criterion) {
    let runtime = Runtime::new().expect("cannot start the runtime");
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let data = DataFolder::lock(folder.path()).expect("cannot lock the folder");
    let journal = SqliteJournal::open(&data).expect("cannot open the journal");
    let shards: Vec<_> = ShardId::all().map(|shard| (shard, Epoch::new(1))).collect();
    runtime.block_on(journal.claim_shards(&shards)).expect("cannot claim the shards");
    let count = std::env::var("CONVERSATIONS")
        .map_or(STORED_CONVERSATIONS, |text| text.parse().expect("a number"));
    let mut conversations: Vec<_> = (0..count).map(|_| Conversation::new()).collect();
    runtime.block_on(append_to_each(&journal, &mut conversations, RECORDS_PER_CONVERSATION));

    let mut group = criterion.benchmark_group("journal");
    group.sample_size(10).bench_function("longest append during an erasure", |bencher| {
        let measure = |_| runtime.block_on(longest_append_during_erasure(&journal));
        bencher.iter_custom(|iterations| (0..iterations).map(measure).sum());
    });
    let active = &mut conversations[..CONCURRENT_APPENDS];
    group.throughput(Throughput::Elements(CONCURRENT_APPENDS as u64));
    group.bench_function("appends", |bencher| {
        bencher.iter(|| runtime.block_on(append_to_each(&journal, active, 1)));
    });
    journal.close();
}

criterion_group!(benches, measure_journal);
criterion_main!(benches);
