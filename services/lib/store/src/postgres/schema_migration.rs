//! Runs the missing migrations while other processes use the database. One process does the work.
//! Others wait for it only if they need these migrations too.

use super::connection_pool::PostgresConnection;
use super::error::{PostgresOpenError, StatementError, to_unreachable_error};
use super::move_mark::reject_unfinished_move;
use super::pooler_check::connect_with_own_session;
use super::settings::PostgresSettings;
use crate::dialect::Dialect;
use crate::migrations::{
    AppliedMigration, Migration, PendingMigration, SELECT_APPLIED_MIGRATIONS, Schema,
    plan_migrations, require_active_format,
};
use crate::sql_words::split_sql_words;
use frontdesk_core::format::DataFormat;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tokio_postgres::error::SqlState;

/// The tables of the journal, of uploaded files and of the search index.
pub const POSTGRES_SCHEMAS: &[Schema] = &[
    Schema::untranslated("journal", include_str!("schema.sql")).with_migrations(&[Migration {
        sql: include_str!("2-name-owner.sql"),
        oldest_format: DataFormat::FIRST,
    }]),
    Schema::untranslated("search", include_str!("search_schema.sql")),
];

/// An index of a large table may take this long.
const MIGRATION_TIMEOUT: Duration = Duration::from_secs(3_600);
/// The lock ends with the session. A statement that waited for it would deadlock with the building
/// of an index, which waits for all older statements.
pub const TRY_MIGRATION_LOCK: &str = "SELECT pg_try_advisory_lock(7382085232076612979)";
const MIGRATION_LOCK_PAUSE: Duration = Duration::from_millis(100);
/// A frozen process loses the lock.
const SET_UP_SESSION: &str = "SET idle_session_timeout = '60s'; SET statement_timeout = '1h'; \
    SET lock_timeout = 0; SET enable_seqscan = on";
/// Writes queue behind a migration that waits for their table, so it gives up soon and tries again.
/// Autovacuum yields after a second.
pub const SET_TRANSACTION_TIMEOUTS: &str =
    "SET LOCAL lock_timeout = '1200ms'; SET LOCAL statement_timeout = '60s'";
const BUSY_TABLE_PAUSE: Duration = Duration::from_secs(5);

/// Fails if this program may not use the database. It changes nothing.
pub async fn check_database_is_usable(
    settings: &PostgresSettings,
) -> Result<(), PostgresOpenError> {
    let connection = connect_with_own_session(settings).await?;
    reject_unfinished_move(&connection).await?;
    let applied = read_applied_migrations(&connection).await.map_err(to_unreachable_error)?;
    plan_migrations(Dialect::Postgres, POSTGRES_SCHEMAS, &applied)?;
    Ok(())
}

/// Updates `POSTGRES_SCHEMAS`, and then `desk_schemas`.
pub async fn migrate_schemas(
    settings: &PostgresSettings,
    desk_schemas: &[Schema],
) -> Result<(), PostgresOpenError> {
    let schemas = [POSTGRES_SCHEMAS, desk_schemas].concat();
    let connection = connect_with_own_session(settings).await?;
    connection.execute_sql_batch(SET_UP_SESSION).await.map_err(to_unreachable_error)?;
    if !settings.accepts_unfinished_move {
        reject_unfinished_move(&connection).await?;
    }

    let deadline = Instant::now() + MIGRATION_TIMEOUT;
    loop {
        let lock = connection.query_text_unprepared(TRY_MIGRATION_LOCK).await;
        let has_lock = lock.map_err(to_unreachable_error)? == "t";
        let applied = read_applied_migrations(&connection).await.map_err(to_unreachable_error)?;
        let pending = plan_migrations(Dialect::Postgres, &schemas, &applied)?;
        let Some(next) = pending.first() else { return Ok(()) };
        if has_lock {
            require_active_format(settings.active_format, &schemas, &applied)?;
            tracing::info!(count = pending.len(), first = next.label, "running migrations");
            for migration in &pending {
                let result = run_migration(&connection, migration, deadline).await;
                result.map_err(|error| migration.to_error(error))?;
            }
            return Ok(());
        }
        if Instant::now() > deadline {
            return Err(next.to_error("another process has been migrating for an hour").into());
        }
        sleep(MIGRATION_LOCK_PAUSE).await;
    }
}

pub async fn read_applied_migrations(
    connection: &PostgresConnection,
) -> Result<Vec<AppliedMigration>, StatementError> {
    if connection.query_text_unprepared("SELECT to_regclass('migrations') IS NULL").await? == "t" {
        return Ok(Vec::new());
    }
    let rows = connection.query_rows(SELECT_APPLIED_MIGRATIONS, &[]).await?;
    Ok(rows.iter().map(|row| (row.get(0), row.get(1), row.get(2), row.get(3))).collect())
}

async fn run_migration(
    connection: &PostgresConnection,
    PendingMigration { label, sql, record_sql, .. }: &PendingMigration,
    deadline: Instant,
) -> Result<(), StatementError> {
    if let Some((index, create)) = rewrite_as_concurrent_index(sql) {
        // An interrupted attempt leaves an index, which may be complete.
        let count_invalid = format!(
            "SELECT count(*) FROM pg_index \
             WHERE indexrelid = to_regclass('{index}') AND NOT indisvalid"
        );
        if connection.query_text_unprepared(&count_invalid).await? != "0" {
            let drop = format!("DROP INDEX CONCURRENTLY {index}");
            connection.execute_sql_batch_within(&drop, MIGRATION_TIMEOUT).await?;
        }
        connection.execute_sql_batch_within(&create, MIGRATION_TIMEOUT).await?;
        return connection.execute_sql_batch(record_sql).await;
    }

    // The statements of one batch are one transaction.
    let transaction = format!("{SET_TRANSACTION_TIMEOUTS}; {record_sql} {sql}");
    let lock_errors = [SqlState::LOCK_NOT_AVAILABLE, SqlState::T_R_DEADLOCK_DETECTED];
    loop {
        match connection.execute_sql_batch(&transaction).await {
            Err(StatementError::NotApplied(reason))
                if lock_errors.iter().any(|state| reason.contains(state.code()))
                    && Instant::now() < deadline =>
            {
                tracing::info!("{label} waits for a table that another session uses, retrying");
            }
            result => return result,
        }
        sleep(BUSY_TABLE_PAUSE).await;
    }
}

/// If `sql` only creates an index: its name, and the statement that does not stop writes.
fn rewrite_as_concurrent_index(sql: &str) -> Option<(String, String)> {
    let sql = split_sql_words(sql).collect::<Vec<_>>().join(" ");
    let (verb, definition) = sql.trim_end_matches(';').split_once(" INDEX ")?;
    let (index, _) = definition.split_once(" ON ")?;
    (matches!(verb, "CREATE" | "CREATE UNIQUE") && !definition.contains(';'))
        .then(|| (index.into(), format!("{verb} INDEX CONCURRENTLY IF NOT EXISTS {definition}")))
}
