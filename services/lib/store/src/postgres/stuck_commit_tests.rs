//! Tests with a real server whose commits wait for a standby that does not exist.

use super::PostgresSettings;
use super::connection_pool::{PostgresConnection, PostgresPool};
use super::error::StatementError;
use super::test_database::{create_empty_database_on, execute_sql, start_server};
use std::time::Duration;
use tokio::time::sleep;

const INSERT: &str = "INSERT INTO notes VALUES (1)";
const COUNT_NOTES: &str = "SELECT count(*) FROM notes";
const COUNT_STUCK: &str = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
const PAUSE: Duration = Duration::from_millis(20);

async fn set_standby(admin: &PostgresConnection, name: &str) {
    let setting = format!("ALTER SYSTEM SET synchronous_standby_names = '{name}'");
    admin.execute_sql_batch(&setting).await.unwrap();
    admin.execute_sql_batch("SELECT pg_reload_conf()").await.unwrap();
}

async fn count(admin: &PostgresConnection, sql: &str) -> i64 {
    admin.query_text_unprepared(sql).await.unwrap().parse().unwrap()
}

/// The timeouts are short, so a busy machine can let any single attempt fail.
async fn repeat_until_answered(pool: &PostgresPool, sql: &'static str) -> Option<i64> {
    for _ in 0..1_000 {
        if let Ok(row) = pool.query_row(sql, &[]).await {
            return row.map(|row| row.get(0));
        }
        sleep(PAUSE).await;
    }
    panic!("no answer to {sql}");
}

#[tokio::test]
async fn stuck_commits_keep_their_slots_and_leave_one_for_reads() {
    let server = start_server();
    let patient = create_empty_database_on(&server).await;
    execute_sql(&patient, "CREATE TABLE notes (number integer)").await.unwrap();
    let target = patient.connection_target().unwrap();
    let admin = PostgresConnection::connect(&target, &patient).await.unwrap();
    let settings = PostgresSettings { statement_timeout_ms: 100, ..patient };
    let pool = PostgresPool::new("test", &settings, 3).unwrap();
    set_standby(&admin, "absent").await;

    while count(&admin, COUNT_STUCK).await == 0 {
        futures::future::join_all((0..6).map(|_| pool.query_rows(INSERT, &[]))).await;
    }
    let visible_notes = count(&admin, COUNT_NOTES).await;

    // Another URL stands for a process that starts during the outage.
    let url = format!("{}?connect_timeout=1", settings.url);
    let newcomer = PostgresPool::new("test", &PostgresSettings { url, ..settings }, 1).unwrap();
    sleep(Duration::from_millis(1_100)).await;
    let stuck = count(&admin, COUNT_STUCK).await;
    for pool in [&pool, &newcomer].repeat(3) {
        let rejected = pool.query_rows(INSERT, &[]).await;
        assert!(matches!(rejected, Err(StatementError::NotApplied(_))), "{rejected:?}");
        assert_eq!(repeat_until_answered(pool, COUNT_NOTES).await, Some(visible_notes));
    }
    assert!(stuck <= 2, "{stuck} commits wait");
    assert_eq!(count(&admin, COUNT_STUCK).await, stuck);

    set_standby(&admin, "").await;
    repeat_until_answered(&pool, INSERT).await;
    repeat_until_answered(&newcomer, INSERT).await;
    assert!(count(&admin, COUNT_NOTES).await >= visible_notes + stuck + 2);
}

#[tokio::test]
async fn stuck_commit_does_not_keep_its_slot_from_a_new_primary() {
    let mut server = start_server();
    let patient = create_empty_database_on(&server).await;
    execute_sql(&patient, "CREATE TABLE notes (number integer)").await.unwrap();
    let target = patient.connection_target().unwrap();
    let admin = PostgresConnection::connect(&target, &patient).await.unwrap();
    let settings = PostgresSettings { statement_timeout_ms: 100, ..patient };
    let pool = PostgresPool::new("test", &settings, 1).unwrap();
    set_standby(&admin, "absent").await;
    while count(&admin, COUNT_STUCK).await == 0 {
        let _ = pool.query_rows(INSERT, &[]).await;
    }

    // Without a reload, only the next start applies this.
    admin.execute_sql_batch("ALTER SYSTEM RESET synchronous_standby_names").await.unwrap();
    server.kill_server();
    server.restart_server().unwrap();

    repeat_until_answered(&pool, INSERT).await;
}
