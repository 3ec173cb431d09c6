//! Measures how long appends wait while a conversation is erased from a large SQLite journal and
//! its files are scrubbed.
//!
//! `erase_pause [MEGABYTES] [FOLDER] [LARGE_MEGABYTES]` fills a journal with records of 400 bytes.
//! Then it appends one record after the other to a conversation while another one is erased: a small
//! one, or one with `LARGE_MEGABYTES`. It prints the duration of the erasure, and of the appends
//! before and during it.

use bytes::Bytes;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use frontdesk_core::principal::Audience;
use frontdesk_store::journal::{
    Append, AppendOutcome, Journal, JournalError, PayloadReplacement, Record,
};
use frontdesk_store::sqlite::{DataFolder, SqliteJournal};
use futures::future::join_all;
use std::error::Error;
use std::time::{Duration, Instant};
use uuid::Uuid;

const PAYLOAD_BYTES: usize = 400;
/// For each conversation.
const RECORDS_PER_CONVERSATION: u32 = 40;
/// Conversations that are filled at the same time.
const CONCURRENT_CONVERSATIONS: usize = 64;
/// Appends before the erasure begins.
const APPENDS_BEFORE_ERASURE: usize = 500;
/// The records of the large conversation, and how many of them `sessions` erases in one step.
const LARGE_PAYLOAD_BYTES: usize = 32 * 1024;
const LARGE_RECORDS_PER_STEP: u32 = 16;

fn new_append(conversation: ConversationId, head: u32, records: u32) -> Append {
    let record = |seq: u32| Record {
        seq: Seq::new(seq),
        previous_public_seq: Seq::new(seq - 1),
        audience: Audience::Public,
        dedup_key: None,
        payload: Bytes::from(vec![b'x'; PAYLOAD_BYTES]),
    };
    Append {
        site: "one".parse().expect("a valid id"),
        shard: ShardId::of_conversation(conversation),
        epoch: Epoch::new(1),
        conversation,
        expected_head: Seq::new(head),
        records: (head + 1..=head + records).map(record).collect(),
        summary: None,
        trace: None,
    }
}

fn require_ok(outcome: &AppendOutcome) -> Result<(), String> {
    match outcome {
        AppendOutcome::Ok => Ok(()),
        other => Err(format!("append failed: {other:?}")),
    }
}

/// Returns one of the conversations.
async fn fill_journal(journal: &SqliteJournal, bytes: usize) -> Result<ConversationId, String> {
    let conversations = bytes / (PAYLOAD_BYTES * RECORDS_PER_CONVERSATION as usize);
    let ids: Vec<ConversationId> =
        (0..conversations.max(1)).map(|_| ConversationId::from_uuid(Uuid::now_v7())).collect();
    for chunk in ids.chunks(CONCURRENT_CONVERSATIONS) {
        for outcome in join_all(
            chunk.iter().map(|id| journal.append(new_append(*id, 0, RECORDS_PER_CONVERSATION))),
        )
        .await
        {
            require_ok(&outcome)?;
        }
    }
    Ok(ids[ids.len() / 2])
}

/// Returns the conversation and its number of steps.
async fn add_large_conversation(
    journal: &SqliteJournal,
    bytes: usize,
) -> Result<(ConversationId, u32), String> {
    let id = ConversationId::from_uuid(Uuid::now_v7());
    let payload = Bytes::from(vec![b'x'; LARGE_PAYLOAD_BYTES]);
    let steps = (bytes / LARGE_PAYLOAD_BYTES) as u32 / LARGE_RECORDS_PER_STEP;
    for step in 0..steps {
        let mut append = new_append(id, step * LARGE_RECORDS_PER_STEP, LARGE_RECORDS_PER_STEP);
        append.records.iter_mut().for_each(|record| record.payload = payload.clone());
        require_ok(&journal.append(append).await)?;
    }
    Ok((id, steps))
}

fn print_durations(label: &str, mut durations: Vec<Duration>) {
    durations.sort_unstable();
    let percentile_ms = |fraction: f64| {
        durations[((durations.len() - 1) as f64 * fraction) as usize].as_secs_f64() * 1e3
    };
    println!(
        "{label}: {} appends, p50 {:.1} ms, p99 {:.1} ms, longest {:.0} ms",
        durations.len(),
        percentile_ms(0.5),
        percentile_ms(0.99),
        percentile_ms(1.0)
    );
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let megabytes: usize = arguments.next().map_or(Ok(200), |text| text.parse())?;
    let folder = arguments.next().unwrap_or_else(|| "erase_pause.tmp".into());
    let large_megabytes: Option<usize> = arguments.next().map(|text| text.parse()).transpose()?;
    let journal = SqliteJournal::open(&DataFolder::lock(&folder)?)?;
    journal
        .claim_shards(&ShardId::all().map(|shard| (shard, Epoch::new(1))).collect::<Vec<_>>())
        .await?;
    let small_conversation = fill_journal(&journal, megabytes * 1_000_000).await?;
    let ((conversation, steps), records_per_step) = match large_megabytes {
        Some(megabytes) => {
            (add_large_conversation(&journal, megabytes * 1_000_000).await?, LARGE_RECORDS_PER_STEP)
        }
        None => ((small_conversation, 1), RECORDS_PER_CONVERSATION),
    };
    let size = std::fs::metadata(std::path::Path::new(&folder).join("journal.db"))?.len();
    println!("journal size: {} MB", size / 1_000_000);

    let active_conversation = ConversationId::from_uuid(Uuid::now_v7());
    let (mut durations_before, mut durations_during, mut head) = (Vec::new(), Vec::new(), 0);
    for _ in 0..APPENDS_BEFORE_ERASURE {
        let started_at = Instant::now();
        require_ok(&journal.append(new_append(active_conversation, head, 1)).await)?;
        durations_before.push(started_at.elapsed());
        head += 1;
    }
    let erasing = async {
        let started_at = Instant::now();
        for step in 0..steps {
            let after = Seq::new(step * records_per_step);
            let payloads = vec![Bytes::from_static(b"blank"); records_per_step as usize];
            journal.replace_payloads(PayloadReplacement { conversation, after, payloads }).await?;
        }
        let erased_after = started_at.elapsed();
        journal.finish_erasures(vec![conversation]).await?;
        Ok::<_, JournalError>((erased_after, started_at.elapsed()))
    };
    tokio::pin!(erasing);
    let (erased_after, scrubbed_after) = loop {
        let started_at = Instant::now();
        let append = journal.append(new_append(active_conversation, head, 1));
        let outcome = tokio::select! {
            result = &mut erasing => break result?,
            outcome = append => outcome,
        };
        require_ok(&outcome)?;
        durations_during.push(started_at.elapsed());
        head += 1;
    };
    println!("erased after {erased_after:.1?}, removed from all files after {scrubbed_after:.1?}");
    print_durations("before the erasure", durations_before);
    print_durations("during the erasure", durations_during);
    journal.close();
    std::fs::remove_dir_all(&folder)?;
    Ok(())
}
