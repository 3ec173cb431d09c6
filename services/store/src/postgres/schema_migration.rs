//! Creates and updates the tables. The first process does the work and the others wait for it, so
//! any number of processes may call this at once.

use super::connection_pool::PostgresConnection;
use super::error::{PostgresOpenError, StatementError};
use super::pooler_check::connect_with_own_session;
use super::settings::PostgresSettings;
use crate::desk::{
    Dialect, SELECT_APPLIED_SCHEMAS, Schema, SchemaError, script_for_missing_schemas,
};

/// Each is run once, in this order. A migration never changes after a release.
const MIGRATIONS: [&str; 1] =
    [concat!(include_str!("schema.sql"), include_str!("search_schema.sql"))];
/// The same lock for all processes that migrate.
const MIGRATION_LOCK_ID: i64 = 0x6672_6f6e_7464_6573;
/// A migration takes seconds. One that needs longer than this is stuck.
const SET_MIGRATION_TIMEOUTS: &str =
    "SET LOCAL lock_timeout = '60s'; SET LOCAL statement_timeout = '60s'";

pub(super) fn newest_schema_version() -> i32 {
    i32::try_from(MIGRATIONS.len()).unwrap_or(i32::MAX)
}

/// Updates the tables of the journal, of the search index and of uploaded files.
pub(super) async fn migrate_schema(settings: &PostgresSettings) -> Result<(), PostgresOpenError> {
    begin_migration(settings).await?.execute_sql_batch("COMMIT").await.map_err(to_migration_error)
}

/// Like `migrate_schema`, and also creates the desk's missing tables.
pub(super) async fn migrate_schema_with_desk(
    settings: &PostgresSettings,
    schemas: &[Schema],
) -> Result<(), PostgresOpenError> {
    let connection = begin_migration(settings).await?;
    let to_error = |failure: StatementError| SchemaError(failure.to_string());
    let rows = connection.query_rows(SELECT_APPLIED_SCHEMAS, &[]).await.map_err(to_error)?;
    let applied: Vec<_> = rows.iter().map(|row| (row.get(0), row.get(1))).collect();
    let script = script_for_missing_schemas(Dialect::Postgres, schemas, &applied)?;
    Ok(connection.execute_sql_batch(&(script + "COMMIT")).await.map_err(to_error)?)
}

fn to_migration_error(failure: StatementError) -> PostgresOpenError {
    PostgresOpenError::MigrationFailed(failure.to_string())
}

/// Runs the missing `MIGRATIONS` in a transaction that holds the lock. The caller commits it.
async fn begin_migration(
    settings: &PostgresSettings,
) -> Result<PostgresConnection, PostgresOpenError> {
    let connection = connect_with_own_session(settings).await?;
    connection
        .execute_sql_batch(&format!(
            "BEGIN; {SET_MIGRATION_TIMEOUTS}; SELECT pg_advisory_xact_lock({MIGRATION_LOCK_ID})"
        ))
        .await
        .map_err(to_migration_error)?;
    connection
        .execute_sql_batch("CREATE TABLE IF NOT EXISTS frontdesk_schema (version integer NOT NULL)")
        .await
        .map_err(to_migration_error)?;
    let rows = connection
        .query_rows("SELECT coalesce(max(version), 0) FROM frontdesk_schema", &[])
        .await
        .map_err(to_migration_error)?;
    let found: i32 = rows.first().map_or(0, |row| row.get(0));
    let supported = newest_schema_version();
    if found > supported {
        return Err(PostgresOpenError::NewerSchema { found, supported });
    }
    for (sql, version) in MIGRATIONS.iter().zip(1..).skip(usize::try_from(found).unwrap_or(0)) {
        connection.execute_sql_batch(sql).await.map_err(to_migration_error)?;
        connection
            .execute_sql_batch(&format!("INSERT INTO frontdesk_schema VALUES ({version})"))
            .await
            .map_err(to_migration_error)?;
    }
    Ok(connection)
}
