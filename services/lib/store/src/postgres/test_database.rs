//! Creates empty databases for tests, on a server that all tests of the process share. The server
//! ends with the process.

use super::PostgresSettings;
use super::connection_pool::PostgresConnection;
use super::test_server::TestPostgresServer;
use frontdesk_core::format::DataFormat;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};

static SHARED_POSTGRES_SERVER: LazyLock<TestPostgresServer> = LazyLock::new(start_server);
static NEXT_DATABASE_NUMBER: AtomicU32 = AtomicU32::new(0);

/// A separate server, for a test that stops it.
pub fn start_server() -> TestPostgresServer {
    TestPostgresServer::start().expect("the tests need PostgreSQL's programs")
}

/// An empty database on the shared server.
pub async fn create_empty_database() -> PostgresSettings {
    create_empty_database_on(&SHARED_POSTGRES_SERVER).await
}

/// The timeouts are long, so that a busy machine does not cause failures.
fn settings_with_long_timeouts(url: String) -> PostgresSettings {
    PostgresSettings {
        url,
        connect_timeout_seconds: 60,
        statement_timeout_ms: 60_000,
        active_format: DataFormat(u32::MAX),
        ..Default::default()
    }
}

/// An empty database on `server`.
pub async fn create_empty_database_on(server: &TestPostgresServer) -> PostgresSettings {
    let name = format!("fresh_{}", NEXT_DATABASE_NUMBER.fetch_add(1, Ordering::Relaxed));
    let settings = settings_with_long_timeouts(server.database_url("postgres"));
    let connection = open_connection(&settings).await;
    // Tests stop the server but never the machine, so nothing has to wait for the disk.
    connection.execute_sql_batch("ALTER SYSTEM SET fsync = off").await.expect("a setting");
    connection.execute_sql_batch("SELECT pg_reload_conf()").await.expect("a setting");
    // Sorts text by the rules of a language, like some installations.
    let collation = "TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'de'";
    connection
        .execute_sql_batch(&format!("CREATE DATABASE {name} {collation}"))
        .await
        .expect("a database");
    settings_with_long_timeouts(server.database_url(&name))
}

/// Runs statements on a separate connection.
pub async fn execute_sql(settings: &PostgresSettings, sql: &str) -> Result<(), String> {
    open_connection(settings).await.execute_sql_batch(sql).await.map_err(|error| error.to_string())
}

async fn open_connection(settings: &PostgresSettings) -> PostgresConnection {
    let target = settings.connection_target().expect("a URL");
    PostgresConnection::connect(&target, settings).await.expect("a connection")
}
