//! Dumps of PostgreSQL's own programs: a restored database works, and erased text is in none of its
//! tables.

use super::connection_pool::PostgresConnection;
use super::local_server::postgres_command;
use super::test_database::create_empty_database;
use super::{PostgresJournal, PostgresSettings};
use crate::conformance::sample_data::{
    read_all_records, single_record_append, visitor_id, waiting_summary,
};
use crate::journal::{Append, AppendOutcome, Journal, PayloadReplacement, Snapshot};
use bytes::Bytes;
use frontdesk_conversation::ContactStatus;
use frontdesk_conversation_proto::encode_summary;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use frontdesk_core::principal::Participant;
use std::sync::Arc;
use uuid::Uuid;

const ERASED_TEXT: &str = "Mark7Qx";
const CONVERSATION_ID: ConversationId = ConversationId::from_uuid(Uuid::from_u128(0xF00D));

/// The text is in the record and in the summary.
fn text_append(epoch: u64, head: u32, text: &str) -> Append {
    let mut summary = waiting_summary(CONVERSATION_ID, visitor_id(1), 1);
    summary.visitor = Participant::visitor_participant(visitor_id(1), text);
    (summary.preview, summary.contact_status) = (text.into(), ContactStatus::NotRequested);
    let mut append = single_record_append(CONVERSATION_ID, epoch, head);
    append.records[0].payload = Bytes::copy_from_slice(text.as_bytes());
    Append { summary: Some(Arc::new(summary)), ..append }
}

async fn claim_shard(journal: &PostgresJournal, epoch: u64) {
    let shard = ShardId::of_conversation(CONVERSATION_ID);
    journal.claim_shards(&[(shard, Epoch::new(epoch))]).await.unwrap();
}

/// Runs one of PostgreSQL's programs and returns its output.
fn run_postgres_binary(name: &str, args: &[&str]) -> Vec<u8> {
    let output = postgres_command(name).args(args).output().unwrap();
    assert!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stderr));
    output.stdout
}

fn dump_tables(settings: &PostgresSettings) -> String {
    String::from_utf8(run_postgres_binary("pg_dump", &["--data-only", &settings.url])).unwrap()
}

/// A dump shows binary columns in this form.
fn encode_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

async fn open_journal_with_text(settings: &PostgresSettings) -> PostgresJournal {
    let journal = PostgresJournal::open(settings).await.unwrap();
    claim_shard(&journal, 50).await;
    for head in 0..3 {
        assert_eq!(journal.append(text_append(50, head, ERASED_TEXT)).await, AppendOutcome::Ok);
    }
    let snapshot =
        Snapshot { seq: Seq::new(3), payload: Bytes::from_static(ERASED_TEXT.as_bytes()) };
    journal.save_snapshot(CONVERSATION_ID, snapshot).await.unwrap();
    journal
}

/// Follows the steps of the handbook.
#[tokio::test]
async fn restored_dump_accepts_new_appends() {
    let settings = create_empty_database().await;
    let target_settings = create_empty_database().await;
    let journal = open_journal_with_text(&settings).await;
    let folder = tempfile::tempdir().unwrap();
    let dump_file = folder.path().join("frontdesk.dump");
    let args = ["--format=custom", "--exclude-table-data=shards", &settings.url];
    std::fs::write(&dump_file, run_postgres_binary("pg_dump", &args)).unwrap();

    // The program may run as another user who cannot open the file, so the test passes it as input.
    let input = std::fs::File::open(&dump_file).unwrap();
    let restored = postgres_command("pg_restore")
        .args(["--no-owner", &format!("--dbname={}", target_settings.url)])
        .stdin(input)
        .output()
        .unwrap();
    assert!(restored.status.success(), "{}", String::from_utf8_lossy(&restored.stderr));

    let restored_journal = PostgresJournal::open(&target_settings).await.unwrap();
    assert_eq!(
        read_all_records(&restored_journal, CONVERSATION_ID).await,
        read_all_records(&journal, CONVERSATION_ID).await
    );
    assert_eq!(
        restored_journal.load_conversation_summary(CONVERSATION_ID).await,
        journal.load_conversation_summary(CONVERSATION_ID).await
    );
    claim_shard(&restored_journal, 1).await;
    assert_eq!(restored_journal.append(text_append(1, 3, "on it goes")).await, AppendOutcome::Ok);
}

#[tokio::test]
async fn erased_text_is_in_no_table() {
    let settings = create_empty_database().await;
    let journal = open_journal_with_text(&settings).await;
    let text_in_hex = encode_hex(ERASED_TEXT.as_bytes());
    let summary = encode_summary(&text_append(50, 2, ERASED_TEXT).summary.unwrap());
    let before = dump_tables(&settings);
    assert!(before.contains(&encode_hex(&summary)) && before.contains(&text_in_hex));

    let connection = PostgresConnection::connect(&settings.connection_target().unwrap(), &settings)
        .await
        .unwrap();
    connection.execute_sql_batch("ANALYZE").await.unwrap();
    assert_eq!(journal.append(text_append(50, 3, "")).await, AppendOutcome::Ok);

    let conversation = CONVERSATION_ID;
    let blank = Bytes::from_static(b"blank");
    let payloads = vec![blank.clone(); 3];
    let replacement = PayloadReplacement { conversation, after: Seq::ZERO, payloads };
    journal.replace_payloads(replacement).await.unwrap();
    journal
        .save_snapshot(conversation, Snapshot { seq: Seq::new(4), payload: blank })
        .await
        .unwrap();
    let after = dump_tables(&settings);
    assert!(!after.contains(ERASED_TEXT) && !after.contains(&text_in_hex), "{after}");

    // A dump does not contain the planner's statistics, so they are checked separately.
    let sampled_columns = connection.query_rows(SELECT_SAMPLED_COLUMNS, &[]).await.unwrap();
    let sampled_columns: Vec<&str> = sampled_columns.iter().map(|row| row.get(0)).collect();
    assert!(sampled_columns.contains(&"site"), "{sampled_columns:?}");
    for column in ["summary", "payload", "records", "bytes"] {
        assert!(!sampled_columns.contains(&column), "values of {column} are kept");
    }
}

/// Columns whose values are copied into the planner's statistics.
const SELECT_SAMPLED_COLUMNS: &str =
    "SELECT DISTINCT attname::text FROM pg_stats WHERE schemaname = 'public'";
