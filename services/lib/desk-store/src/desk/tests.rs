//! Tests what all features rely on: transactions, batches, schemas and lost connections.

use super::database::DeskDatabase;
use super::error::DeskStoreError;
use super::{Migration, Row, Schema, Statement, as_list};
use crate::conformance::desk::TestDatabase;
use crate::sql;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::SiteId;
use frontdesk_store::postgres::test_database::{
    create_empty_database, create_empty_database_on, start_server,
};
use std::time::Duration;

const NOTES: Schema = Schema::new(
    "notes",
    "CREATE TABLE notes (id bigint PRIMARY KEY, body text NOT NULL); -- A comment.",
);
const ADD_TITLE: Migration =
    Migration { sql: "ALTER TABLE notes ADD title text;", oldest_format: DataFormat::FIRST };

crate::test_on_both_databases!(&[super::NOTES];
    rejection_undoes_its_transaction,
    cancelled_transaction_is_whole_or_absent,
    batch_changes_all_rows_or_none,
    edited_migration_is_rejected,
    older_binary_runs_until_a_migration_excludes_it,
    failed_migration_undoes_only_itself,
);

fn insert_note(id: u32) -> Statement {
    sql!("INSERT INTO notes VALUES ($1, '')", id).or_taken("note")
}

async fn list_note_ids(desk: &DeskDatabase) -> Vec<u32> {
    desk.fetch_all(sql!("SELECT id FROM notes ORDER BY id"), Row::read).await.unwrap()
}

async fn rejection_undoes_its_transaction(desk: &mut TestDatabase<DeskDatabase>) {
    let delete = sql!("DELETE FROM notes WHERE id = 9").or_missing("note");
    for (last, expected) in [
        (insert_note(1), Err(DeskStoreError::Taken("note"))),
        (delete, Err(DeskStoreError::Missing("note"))),
        (insert_note(2), Ok(())),
    ] {
        assert_eq!(desk.transaction(vec![insert_note(1), last]).await.map(drop), expected);
    }
    desk.crash_and_reopen().await;
    assert_eq!(list_note_ids(desk).await, [1, 2]);
}

/// The next transaction must not commit the beginning of the cancelled one.
async fn cancelled_transaction_is_whole_or_absent(desk: &mut TestDatabase<DeskDatabase>) {
    desk.transaction(vec![insert_note(0), insert_note(1)]).await.unwrap();
    let long_transaction = desk.transaction((10..5_010).map(insert_note).collect());
    let _ = tokio::time::timeout(Duration::from_millis(20), long_transaction).await;
    desk.transaction(vec![insert_note(2), insert_note(3)]).await.unwrap();
    let count = list_note_ids(desk).await.len();
    assert!(count == 4 || count == 5_004, "{count}");
}

async fn batch_changes_all_rows_or_none(desk: &mut TestDatabase<DeskDatabase>) {
    let taken = Err(DeskStoreError::Taken("note"));
    for (ids, expected) in [(vec![], Ok(0)), (vec![1_u32, 2, 3], Ok(3)), (vec![4, 1], taken)] {
        let insert = sql!("INSERT INTO notes SELECT unnest($1::bigint[]), $2", as_list(ids), "a");
        assert_eq!(desk.count_changed_rows(insert.or_taken("note")).await, expected);
    }
    let delete = sql!("DELETE FROM notes WHERE id = ANY(ARRAY(SELECT id FROM notes WHERE id > 1))");
    assert_eq!(desk.count_changed_rows(delete).await, Ok(2));
    assert_eq!(list_note_ids(desk).await, [1]);
}

async fn edited_migration_is_rejected(desk: &mut TestDatabase<DeskDatabase>) {
    let reformatted = "CREATE TABLE notes\n  (id bigint PRIMARY KEY, body text NOT NULL);";
    assert_eq!(desk.reopen_with_schemas(&[Schema::new("notes", reformatted)]).await, Ok(()));
    let edited = Schema::new("notes", "CREATE TABLE notes (id bigint);");
    let rejection = desk.reopen_with_schemas(&[edited]).await.unwrap_err();
    assert!(rejection.contains("migration 1 of notes differs"), "{rejection}");
}

async fn older_binary_runs_until_a_migration_excludes_it(desk: &mut TestDatabase<DeskDatabase>) {
    const DROP_BODY: Migration =
        Migration { sql: "ALTER TABLE notes DROP body;", oldest_format: DataFormat(99) };
    desk.execute(insert_note(1)).await.unwrap();
    desk.reopen_with_schemas(&[NOTES.with_migrations(&[ADD_TITLE])]).await.unwrap();
    desk.reopen_with_schemas(&[NOTES]).await.unwrap();
    assert_eq!(desk.count_changed_rows(sql!("UPDATE notes SET title = 'a'")).await, Ok(1));

    desk.reopen_with_schemas(&[NOTES.with_migrations(&[ADD_TITLE, DROP_BODY])]).await.unwrap();
    let tags = Schema::new("tags", "CREATE TABLE tags (id bigint);");
    let rejection = desk.reopen_with_schemas(&[tags, NOTES]).await.unwrap_err();
    assert!(rejection.contains("has format 99, but this binary supports up to"), "{rejection}");
    assert!(desk.execute_sql("DELETE FROM tags").await.is_err());
}

async fn failed_migration_undoes_only_itself(desk: &mut TestDatabase<DeskDatabase>) {
    const FAILING: Migration =
        Migration { sql: "DELETE FROM notes; DROP TABLE absent;", ..ADD_TITLE };
    const UNIQUE: Migration =
        Migration { sql: "CREATE UNIQUE INDEX bodies ON notes (body);", ..ADD_TITLE };
    desk.transaction(vec![insert_note(1), insert_note(2)]).await.unwrap();
    let with_index = NOTES.with_migrations(&[ADD_TITLE, UNIQUE]);
    for schema in [NOTES.with_migrations(&[ADD_TITLE, FAILING]), with_index] {
        let rejection = desk.reopen_with_schemas(&[schema]).await.unwrap_err();
        assert!(rejection.contains("migration 3 of notes failed"), "{rejection}");
    }
    desk.execute_sql("UPDATE notes SET body = 'b', title = 'b' WHERE id = 2").await.unwrap();
    desk.reopen_with_schemas(&[with_index]).await.unwrap();
    assert!(desk.execute_sql("UPDATE notes SET body = ''").await.is_err());
}

#[tokio::test]
async fn closed_sqlite_database_is_unavailable() {
    let desk = TestDatabase::<DeskDatabase>::on_sqlite(&[]).await;
    desk.close();
    assert!(matches!(desk.list_sites().await, Err(DeskStoreError::Unavailable(_))));
}

#[tokio::test]
async fn slow_statements_of_one_site_delay_no_other_site() {
    let desk = DeskDatabase::open_postgres(&create_empty_database().await, &[]).await.unwrap();
    let run_each_kind = |site: &str, seconds: u32| {
        let site: SiteId = site.parse().unwrap();
        let sleep = || sql!("SELECT $1::text FROM pg_sleep($2::bigint)", site, seconds);
        [vec![sleep()], vec![sleep().long_read()], vec![sleep(), sleep()]]
            .map(|statements| Box::pin(desk.transaction(statements)))
    };

    let slow = futures::future::select_all((0..8).flat_map(|_| run_each_kind("busy", 20)));
    let quick = futures::future::try_join_all(run_each_kind("quiet", 0));

    tokio::select! {
        biased;
        _ = slow => panic!("the quiet site has waited"),
        answers = quick => assert!(answers.is_ok()),
    }
}

/// Acknowledged changes are kept.
#[tokio::test]
async fn database_reconnects_after_server_crash() {
    let mut server = start_server();
    let settings = create_empty_database_on(&server).await;
    let desk = DeskDatabase::open_postgres(&settings, &[NOTES]).await.unwrap();
    desk.transaction(vec![insert_note(1), insert_note(2)]).await.unwrap();
    let changes = [vec![insert_note(3)], vec![insert_note(4), insert_note(5)]];
    server.kill_server();

    for change in changes.iter().chain(&changes) {
        let rejected = desk.transaction(change.clone()).await.map(drop);
        assert!(matches!(rejected, Err(DeskStoreError::Unavailable(_))), "{rejected:?}");
    }
    server.restart_server().unwrap();

    for change in changes {
        while let Err(DeskStoreError::Unavailable(_)) = desk.transaction(change.clone()).await {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
    assert_eq!(list_note_ids(&desk).await, [1, 2, 3, 4, 5]);
}
