//! Migrations beside other processes, and on the databases of released versions.

use super::local_server::postgres_command;
use super::pooler_check::connect_with_own_session;
use super::schema_migration::migrate_schemas;
use super::test_database::{create_empty_database, execute_sql};
use super::{PostgresJournal, PostgresSettings};
use crate::conformance::sample_data::{dedup_key, read_all_records, single_record_append};
use crate::journal::{AppendOutcome, Journal as _};
use crate::migrations::{Migration, Schema};
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{ConversationId, Seq};
use futures::future::try_join_all;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

const NOTES: Schema = Schema::new("notes", "CREATE TABLE notes (id bigint);");
const ADD_INDEX: Migration =
    Migration { sql: "CREATE INDEX ids ON notes (id);", oldest_format: DataFormat::FIRST };
const ADD_COLUMN: Migration = Migration { sql: "ALTER TABLE notes ADD body text;", ..ADD_INDEX };

#[tokio::test]
async fn concurrent_migrations_succeed() {
    let settings = create_empty_database().await;
    let schemas = [NOTES.with_migrations(&[ADD_INDEX, ADD_COLUMN])];
    try_join_all((0..8).map(|_| migrate_schemas(&settings, &schemas))).await.unwrap();
}

#[tokio::test]
async fn waiting_migration_stops_neither_writes_nor_older_binaries() {
    // An index never locks writers out. Another change does so only for a moment.
    for (schemas, longest_wait) in [
        ([NOTES.with_migrations(&[ADD_INDEX])], "1ms"),
        ([NOTES.with_migrations(&[ADD_COLUMN])], "20s"),
    ] {
        let settings = create_empty_database().await;
        migrate_schemas(&settings, &[NOTES]).await.unwrap();
        let slow_writer = connect_with_own_session(&settings).await.unwrap();
        slow_writer.execute_sql_batch("BEGIN; INSERT INTO notes VALUES (1)").await.unwrap();

        let meanwhile = async {
            let count_waiting =
                "SELECT count(*) FROM pg_locks WHERE pg_backend_pid() = ANY(pg_blocking_pids(pid))";
            while slow_writer.query_text_unprepared(count_waiting).await.unwrap() == "0" {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
            let insert = format!("SET lock_timeout = '{longest_wait}'; INSERT INTO notes SELECT 2");
            execute_sql(&settings, &insert).await.unwrap();
            migrate_schemas(&settings, &[NOTES]).await.unwrap();
            slow_writer.execute_sql_batch("COMMIT").await.unwrap();
        };
        tokio::join!(async { migrate_schemas(&settings, &schemas).await.unwrap() }, meanwhile);
    }
}

#[tokio::test]
async fn destructive_migration_of_used_tables_needs_its_format_active() {
    const DROP: Migration = Migration { sql: "DROP TABLE notes;", oldest_format: DataFormat(2) };
    let schemas = [NOTES.with_migrations(&[DROP])];
    for (old, active, runs) in [(Some(NOTES), 1, false), (Some(NOTES), 2, true), (None, 1, true)] {
        let mut settings = create_empty_database().await;
        settings.active_format = DataFormat(active);
        migrate_schemas(&settings, old.as_slice()).await.unwrap();
        assert_eq!(migrate_schemas(&settings, &schemas).await.is_ok(), runs);
        assert_eq!(execute_sql(&settings, "DELETE FROM notes").await.is_err(), runs);
    }
}

/// Also fails if a released migration was edited. See `tests/stored/README.md`.
#[tokio::test]
async fn stored_samples_of_the_journal_are_readable() {
    let id = ConversationId::from_uuid(uuid::Uuid::from_u128(1));
    let key = dedup_key(1, "m-1");
    let mut append = single_record_append(id, 0, 0);
    append.records[0].dedup_key = Some(key.clone());

    let records = append.records.clone();
    if let Some(folder) = std::env::var_os("NEW_STORED_SAMPLES").map(PathBuf::from) {
        let settings = create_empty_database().await;
        let journal = PostgresJournal::open(&settings).await.unwrap();
        assert_eq!(journal.append(append).await, AppendOutcome::Ok);
        let dump = File::create(folder.join("postgres.dump")).unwrap();
        let arguments = ["--format=custom", &settings.url];
        assert!(
            postgres_command("pg_dump").args(arguments).stdout(dump).status().unwrap().success()
        );
    }

    let usual = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/stored");
    let versions = std::fs::read_dir(std::env::var("STORED_SAMPLES").unwrap_or(usual.into()));
    let dumps = versions.unwrap().map(|version| version.unwrap().path().join("postgres.dump"));
    let dumps: Vec<PathBuf> = dumps.filter(|dump| dump.exists()).collect();
    assert!(!dumps.is_empty());

    for dump in dumps {
        let journal = PostgresJournal::open(&restore_dump(&dump).await).await.unwrap();
        assert_eq!(read_all_records(&journal, id).await, records);
        assert_eq!(journal.find_seq_by_dedup_key(id, &key).await, Ok(Some(Seq::new(1))));
        assert_eq!(journal.append(single_record_append(id, 0, 1)).await, AppendOutcome::Ok);
    }
}

async fn restore_dump(dump: &Path) -> PostgresSettings {
    let settings = create_empty_database().await;
    let mut restore = postgres_command("pg_restore");
    restore.args(["--no-owner", "--dbname", &settings.url]).stdin(File::open(dump).unwrap());
    assert!(restore.status().unwrap().success());
    settings
}
