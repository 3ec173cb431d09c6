//! Moves small data folders into real databases.

use super::*;
use crate::attachments::{ATTACHMENTS_FOLDER, LocalAttachments};
use crate::desk::{Row, Schema};
use crate::sql;
use frontdesk_conversation::commit_log::{LogCoverage, LogPosition};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Epoch, Seq};
use frontdesk_store::conformance::sample_data::{
    dedup_key, new_conversation_id, read_all_records, single_record_append,
};
use frontdesk_store::journal::{Append, AppendOutcome, Journal as _, PayloadReplacement};
use frontdesk_store::postgres::test_database::{create_empty_database, execute_sql};
use frontdesk_store::postgres::{PostgresJournal, PostgresOpenError};
use frontdesk_store::sqlite::{DataFolder, SqliteJournal, SqliteOpenError};
use tempfile::TempDir;

const NOTES: &[Schema] =
    &[Schema::new("notes", "CREATE TABLE notes (body text, is_read boolean, author uuid);")];

async fn create_source() -> TempDir {
    let data = tempfile::tempdir().unwrap();
    SqliteJournal::open(&DataFolder::lock(data.path()).unwrap()).unwrap().close();
    LocalAttachments::open(data.path().join(ATTACHMENTS_FOLDER)).unwrap();
    add_note(&data).await;
    data
}

async fn add_note(data: &TempDir) {
    let folder = DataFolder::open_unlocked(data.path()).unwrap();
    let desk = DeskDatabase::open_sqlite(&folder, NOTES).unwrap();
    desk.execute(sql!("INSERT INTO notes VALUES ($1, true, NULL)", "Grü\0ße")).await.unwrap();
    desk.close();
}

async fn move_all(data: &TempDir, target: &PostgresSettings) -> Result<(), MoveError> {
    let source = StoppedFolder::open(data.path(), NOTES)?;
    let data_move = DataMove::begin(&source, target, None).await?.unwrap();
    data_move.copy_desk(&drop).await?;
    data_move.finish(&drop).await
}

async fn move_half(data: &TempDir, target: &PostgresSettings) {
    let source = StoppedFolder::open(data.path(), NOTES).unwrap();
    let data_move = DataMove::begin(&source, target, None).await.unwrap().unwrap();
    data_move.copy_desk(&drop).await.unwrap();
}

fn message_append(conversation: ConversationId, epoch: u64, head: u32, key: u32) -> Append {
    let mut append = single_record_append(conversation, epoch, head);
    append.records[0].dedup_key = Some(dedup_key(1, &key.to_string()));
    append
}

#[tokio::test]
async fn long_conversation_continues_under_a_lower_epoch_and_keeps_its_keys() {
    let data = create_source().await;
    let target = create_empty_database().await;
    let id = new_conversation_id();
    let old = SqliteJournal::open(&DataFolder::lock(data.path()).unwrap()).unwrap();
    old.claim_shards(&[(ShardId::of_conversation(id), Epoch::new(900))]).await.unwrap();
    let mut append = message_append(id, 900, 0, 1);
    append
        .records
        .extend((1..2_200).flat_map(|head| message_append(id, 900, head, head + 1).records));
    assert_eq!(old.append(append).await, AppendOutcome::Ok);
    // This compacts the records up to 2,100. Their old payloads stay in a recent table.
    let payloads = vec!["removed".into()];
    let removal = PayloadReplacement { conversation: id, after: Seq::new(2_099), payloads };
    old.replace_payloads(removal).await.unwrap();
    let records = read_all_records(&old, id).await;
    drop(old);

    move_all(&data, &target).await.unwrap();

    let new = PostgresJournal::open(&target).await.unwrap();
    assert_eq!(read_all_records(&new, id).await, records);
    for key in [5, 2_049, 2_200] {
        let found = new.find_seq_by_dedup_key(id, &dedup_key(1, &key.to_string())).await;
        assert_eq!(found.unwrap(), Some(Seq::new(key)));
    }
    assert_eq!(new.append(message_append(id, 1, 2_200, 2_201)).await, AppendOutcome::Ok);
}

#[tokio::test]
async fn position_in_the_commit_log_stays_valid() {
    let data = create_source().await;
    let target = create_empty_database().await;
    let id = new_conversation_id();
    let old = SqliteJournal::open(&DataFolder::lock(data.path()).unwrap()).unwrap();
    assert_eq!(old.append(single_record_append(id, 0, 0)).await, AppendOutcome::Ok);
    let position = old.read_commit_log(&LogPosition::default()).await.unwrap().end;
    assert_eq!(old.append(single_record_append(id, 0, 1)).await, AppendOutcome::Ok);
    drop(old);

    move_all(&data, &target).await.unwrap();

    let new = PostgresJournal::open(&target).await.unwrap();
    assert_eq!(new.append(single_record_append(id, 0, 2)).await, AppendOutcome::Ok);
    let page = new.read_commit_log(&position).await.unwrap();
    assert_eq!(page.coverage, LogCoverage::ReachesEnd);
    let ranges = page.entries.iter().map(|entry| (entry.after.get(), entry.head.get()));
    assert_eq!(Vec::from_iter(ranges), [(1, 3)]);
}

#[tokio::test]
async fn no_process_starts_until_an_interrupted_move_is_finished() {
    let data = create_source().await;
    let desk_url = Some(create_empty_database().await.url);
    let target = PostgresSettings { desk_url, ..create_empty_database().await };
    move_half(&data, &target).await;

    let journal = PostgresJournal::open(&target).await;
    assert!(matches!(journal, Err(PostgresOpenError::UnfinishedMove)));
    let desk = DeskDatabase::open_postgres(&target, NOTES).await;
    assert!(matches!(desk, Err(PostgresOpenError::UnfinishedMove)));

    move_all(&data, &target).await.unwrap();
    let desk = DeskDatabase::open_postgres(&target, NOTES).await.unwrap();
    let notes: Vec<String> =
        desk.fetch_all(sql!("SELECT body FROM notes WHERE is_read"), Row::read).await.unwrap();
    assert_eq!(notes, ["Grü\u{fffd}ße"]);
}

#[tokio::test]
async fn changed_copy_target_or_source_is_rejected() {
    let data = create_source().await;
    let target = create_empty_database().await;
    move_half(&data, &target).await;

    execute_sql(&target, "UPDATE notes SET is_read = false").await.unwrap();
    assert!(matches!(move_all(&data, &target).await, Err(MoveError::CopyDiffers { .. })));

    let desk_url = Some(create_empty_database().await.url);
    let other = PostgresSettings { desk_url, ..target.clone() };
    assert!(matches!(move_all(&data, &other).await, Err(MoveError::TargetChanged(_))));

    add_note(&data).await;
    assert!(matches!(move_all(&data, &target).await, Err(MoveError::SourceChanged)));
}

#[tokio::test]
async fn used_second_database_leaves_the_first_unchanged() {
    let data = create_source().await;
    let used = create_empty_database().await;
    execute_sql(&used, "CREATE TABLE orders ()").await.unwrap();
    let target = PostgresSettings { desk_url: Some(used.url), ..create_empty_database().await };

    let result = move_all(&data, &target).await;

    assert!(matches!(result, Err(MoveError::DatabaseNotEmpty { .. })));
    execute_sql(&target, "DROP SCHEMA public RESTRICT").await.unwrap();
}

#[tokio::test]
async fn source_with_other_tables_is_rejected() {
    let data = create_source().await;
    let newer = [NOTES[0], Schema::new("tasks", "CREATE TABLE tasks (id uuid);")];

    for schemas in [&newer[..0], &newer[..]] {
        let opened = StoppedFolder::open(data.path(), schemas);
        assert!(matches!(opened, Err(SqliteOpenError::OtherVersion { .. })));
    }
}
