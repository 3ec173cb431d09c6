//! Measures how many records per second the SQLite journal commits, and at what cost.
//!
//! `append_rate [RECORDS] [IN_FLIGHT] [CONVERSATIONS] [FOLDER]` appends one record at a time, each
//! with a payload of 128 bytes and a `client_msg_id`. It takes the conversations in turn and keeps
//! at most IN_FLIGHT appends unanswered. It prints records per second, and the CPU time of the
//! whole process per record.

use bytes::Bytes;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_store::journal::{Append, AppendOutcome, DedupKey, Journal, Record};
use frontdesk_store::sqlite::{DataFolder, SqliteJournal};
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use std::error::Error;
use std::time::{Duration, Instant};
use uuid::Uuid;

const PAYLOAD: [u8; 128] = [b'x'; 128];

struct BenchmarkConversation {
    id: ConversationId,
    sender: Uuid,
    head: Seq,
}

impl BenchmarkConversation {
    fn next_append(&mut self) -> Append {
        let seq = self.head.next();
        let record = Record {
            seq,
            previous_public_seq: self.head,
            audience: Audience::Public,
            dedup_key: Some(DedupKey {
                sender: self.sender,
                client_msg_id: Uuid::now_v7().to_string().into(),
            }),
            payload: Bytes::from_static(&PAYLOAD),
        };
        Append {
            site: "one".parse().expect("a valid id"),
            shard: ShardId::of_conversation(self.id),
            epoch: Epoch::new(1),
            conversation: self.id,
            expected_head: std::mem::replace(&mut self.head, seq),
            records: vec![record],
            summary: None,
            trace: None,
        }
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let mut next_number =
        |default| arguments.next().map_or(Ok(default), |text| text.parse::<usize>());
    let (records, in_flight, conversations) =
        (next_number(500_000)?, next_number(128)?, next_number(500)?);
    let folder = arguments.next().unwrap_or_else(|| "append_rate.tmp".into());
    let journal = SqliteJournal::open(&DataFolder::lock(&folder)?)?;
    journal
        .claim_shards(&ShardId::all().map(|shard| (shard, Epoch::new(1))).collect::<Vec<_>>())
        .await?;

    let (cpu_before, started_at) = (process_cpu_time()?, Instant::now());
    append_all_records(&journal, records, in_flight, conversations).await?;
    let (elapsed, cpu_time) = (started_at.elapsed(), process_cpu_time()? - cpu_before);
    println!(
        "{records} records, {in_flight} in flight, {conversations} conversations: \
         {:.0} records/s, {:.2} µs CPU per record",
        records as f64 / elapsed.as_secs_f64(),
        cpu_time.as_secs_f64() * 1e6 / records as f64,
    );
    journal.close();
    std::fs::remove_dir_all(&folder)?;
    Ok(())
}

async fn append_all_records(
    journal: &SqliteJournal,
    records: usize,
    in_flight: usize,
    conversations: usize,
) -> Result<(), Box<dyn Error>> {
    let mut targets: Vec<BenchmarkConversation> = (0..conversations.max(1))
        .map(|_| BenchmarkConversation {
            id: ConversationId::from_uuid(Uuid::now_v7()),
            sender: Uuid::now_v7(),
            head: Seq::ZERO,
        })
        .collect();
    let count = targets.len();
    let mut unanswered = FuturesUnordered::new();
    for n in 0..records {
        if unanswered.len() >= in_flight.max(1) {
            require_ok(unanswered.next().await)?;
        }
        unanswered.push(journal.append(targets[n % count].next_append()));
    }
    while let Some(outcome) = unanswered.next().await {
        require_ok(Some(outcome))?;
    }
    Ok(())
}

fn require_ok(outcome: Option<AppendOutcome>) -> Result<(), Box<dyn Error>> {
    match outcome {
        Some(AppendOutcome::Ok) | None => Ok(()),
        Some(other) => Err(format!("append failed: {other:?}").into()),
    }
}

/// CPU time of all threads, from the scheduler's counters.
fn process_cpu_time() -> Result<Duration, Box<dyn Error>> {
    let mut nanos = 0;
    for thread in std::fs::read_dir("/proc/self/task")? {
        let counters = std::fs::read_to_string(thread?.path().join("schedstat"))?;
        nanos += counters.split(' ').next().unwrap_or("0").parse::<u64>()?;
    }
    Ok(Duration::from_nanos(nanos))
}
