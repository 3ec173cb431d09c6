//! Tests lists of hosts. The login exists on the second server only after the test has "promoted" it.

use super::connection_pool::PostgresPool;
use super::error::StatementError;
use super::test_database::{create_empty_database, execute_sql, start_server};
use super::{PostgresOpenError, PostgresSettings, examine_postgres};
use std::net::TcpListener;
use std::time::Duration;

fn settings_of(url: String) -> PostgresSettings {
    let patient = PostgresSettings { statement_timeout_ms: 600_000, ..Default::default() };
    PostgresSettings { url, connect_timeout_seconds: 600, ..patient }
}

fn host_of(url: &str) -> &str {
    url.split(['@', '/']).nth(3).unwrap()
}

async fn read_host(pool: &PostgresPool) -> Option<String> {
    let rows = pool.query_rows("SELECT '127.0.0.1:' || current_setting('port')", &[]).await;
    Some(rows.ok()?[0].get(0))
}

#[tokio::test]
async fn silent_hosts_do_not_hide_the_primary() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let silent = listener.local_addr().unwrap();
    let url = create_empty_database().await.url;
    let settings = settings_of(url.replace('@', &format!("@{silent},{silent},")));

    let pool = PostgresPool::new("test", &settings, 1).unwrap();

    assert_eq!(read_host(&pool).await.unwrap(), host_of(&url));
    assert_eq!(settings.connection_target().unwrap().primary.last_location().host_index, 2);
}

#[tokio::test]
async fn reader_closes_all_connections_to_a_primary_that_turns_read_only() {
    let servers = [start_server(), start_server()];
    let [old, new] = servers.each_ref().map(|server| server.database_url("postgres"));
    execute_sql(&settings_of(old.clone()), "CREATE ROLE desk LOGIN").await.unwrap();
    let settings = settings_of(new.replace("postgres@", &format!("desk@{},", host_of(&old))));
    let [reader, idle] = [1, 1].map(|size| PostgresPool::new("test", &settings, size).unwrap());
    for pool in [&reader, &idle] {
        assert_eq!(read_host(pool).await.unwrap(), host_of(&old));
    }

    execute_sql(&settings_of(new.clone()), "CREATE ROLE desk LOGIN").await.unwrap();
    let demote = "ALTER SYSTEM SET default_transaction_read_only = on";
    execute_sql(&settings_of(old.clone()), demote).await.unwrap();
    // The reload may close its own connection.
    let _ = execute_sql(&settings_of(old), "SELECT pg_reload_conf()").await;
    while read_host(&reader).await.is_some() {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }

    assert_eq!(read_host(&idle).await.unwrap(), host_of(&new));
}

#[tokio::test]
async fn unanswered_statement_ends_when_another_server_takes_over() {
    let servers = [start_server(), start_server()];
    let [old, new] = servers.each_ref().map(|server| server.database_url("postgres"));
    execute_sql(&settings_of(old.clone()), "CREATE ROLE desk LOGIN").await.unwrap();
    let url = new.replace("postgres@", &format!("desk@{},", host_of(&old)));
    let pool = PostgresPool::new("test", &settings_of(url), 1).unwrap();
    assert_eq!(read_host(&pool).await.unwrap(), host_of(&old));

    execute_sql(&settings_of(old), "ALTER ROLE desk NOLOGIN").await.unwrap();
    execute_sql(&settings_of(new.clone()), "CREATE ROLE desk LOGIN").await.unwrap();
    let answer = pool.query_rows("SELECT pg_sleep(60)", &[]).await;

    assert!(matches!(answer, Err(StatementError::OutcomeUnknown(_))));
    assert_eq!(read_host(&pool).await.unwrap(), host_of(&new));
}

#[tokio::test]
async fn error_names_every_host() {
    let settings = settings_of("postgresql://desk@127.0.0.1:1,127.0.0.1:2/desk".into());

    let error = examine_postgres(&settings).await.unwrap_err();

    let PostgresOpenError::Unreachable(text) = &error else { panic!("{error}") };
    assert!(text.contains("127.0.0.1:1: ") && text.contains("127.0.0.1:2: "), "{text}");
}
