//! Tries what a start and its first work need from the database. It commits nothing.

use super::desk_location::{SEPARATE_DESK, check_desk_location};
use crate::desk::SHARED_SCHEMAS;
use frontdesk_store::dialect::Dialect;
use frontdesk_store::migrations::{
    PendingMigration, Schema, plan_migrations, require_active_format,
};
use frontdesk_store::postgres::connection_pool::PostgresConnection;
use frontdesk_store::postgres::error::to_unreachable_error;
use frontdesk_store::postgres::move_mark::reject_unfinished_move;
use frontdesk_store::postgres::pooler_check::connect_with_own_session;
use frontdesk_store::postgres::schema_migration::{
    POSTGRES_SCHEMAS, SET_TRANSACTION_TIMEOUTS, TRY_MIGRATION_LOCK, read_applied_migrations,
};
use frontdesk_store::postgres::{PostgresOpenError, PostgresSettings};

const SELECT_RESTRICTED_TABLES: &str = "SELECT DISTINCT relname::text \
    FROM pg_class, unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) AS privilege \
    WHERE relkind IN ('r', 'p') AND pg_table_is_visible(oid) \
    AND NOT has_table_privilege(oid, privilege) ORDER BY 1";
const MAY_CHANGE_TABLES: &str = "SELECT pg_has_role(relowner, 'USAGE') \
    AND has_schema_privilege(relnamespace, 'CREATE') FROM pg_class WHERE oid = 'migrations'::regclass";

/// For the journal and the uploaded files.
pub async fn rehearse_journal_start(settings: &PostgresSettings) -> Result<(), PostgresOpenError> {
    rehearse_schemas(settings, &[]).await
}

/// For the desk's tables, and all that `rehearse_journal_start` covers.
pub async fn rehearse_desk_start(
    settings: &PostgresSettings,
    schemas: &[Schema],
) -> Result<(), PostgresOpenError> {
    check_desk_location(settings).await?;
    let separate = settings.separate_desk_settings();
    if separate.is_some() {
        rehearse_schemas(settings, &[SEPARATE_DESK]).await?;
    }
    let schemas = [SHARED_SCHEMAS, schemas].concat();
    rehearse_schemas(separate.as_ref().unwrap_or(settings), &schemas).await
}

/// Holds `count` connections at once. A pooler has limits that the server does not show.
pub async fn rehearse_connections(
    settings: &PostgresSettings,
    count: usize,
) -> Result<(), PostgresOpenError> {
    let target = settings.connection_target()?;
    let mut connections = Vec::new();
    while connections.len() < count {
        connections.push(PostgresConnection::connect_without_setup(&target, settings).await?);
    }
    Ok(())
}

async fn rehearse_schemas(
    settings: &PostgresSettings,
    desk_schemas: &[Schema],
) -> Result<(), PostgresOpenError> {
    let schemas = [POSTGRES_SCHEMAS, desk_schemas].concat();
    let connection = connect_with_own_session(settings).await?;
    check_table_privileges(&connection, &schemas).await?;
    reject_unfinished_move(&connection).await?;

    let is_true = async |sql: &'static str| {
        let answer = connection.query_text_unprepared(sql).await;
        answer.map(|text| text == "t").map_err(to_unreachable_error)
    };
    // Another process is migrating, and reports its own result.
    if !is_true(TRY_MIGRATION_LOCK).await? {
        return Ok(());
    }
    let applied = read_applied_migrations(&connection).await.map_err(to_unreachable_error)?;
    let pending = plan_migrations(Dialect::Postgres, &schemas, &applied)?;
    require_active_format(settings.active_format, &schemas, &applied)?;

    // A change of a table in use could stop its writers for long.
    match pending.iter().find(|migration| !migration.only_adds_tables) {
        Some(change) if !applied.is_empty() => match is_true(MAY_CHANGE_TABLES).await? {
            true => Ok(()),
            false => Err(change.to_error("the login must own the tables and their schema").into()),
        },
        _ => run_and_roll_back(&connection, &pending).await,
    }
}

async fn check_table_privileges(
    connection: &PostgresConnection,
    schemas: &[Schema],
) -> Result<(), PostgresOpenError> {
    let migrations = plan_migrations(Dialect::Postgres, schemas, &[])?;
    let rows = connection.query_rows(SELECT_RESTRICTED_TABLES, &[]).await;

    for row in rows.map_err(to_unreachable_error)? {
        let table: String = row.get(0);
        // Other applications may have tables in the same schema.
        let creation = format!("CREATE TABLE {table} ");
        if migrations.iter().any(|migration| migration.sql.contains(&creation)) {
            return Err(PostgresOpenError::RestrictedTable(table));
        }
    }
    Ok(())
}

async fn run_and_roll_back(
    connection: &PostgresConnection,
    migrations: &[PendingMigration],
) -> Result<(), PostgresOpenError> {
    let begin = format!("BEGIN; {SET_TRANSACTION_TIMEOUTS}");
    connection.execute_sql_batch(&begin).await.map_err(to_unreachable_error)?;

    for migration in migrations {
        let sql = format!("{} {}", migration.record_sql, migration.sql);
        connection.execute_sql_batch(&sql).await.map_err(|error| migration.to_error(error))?;
    }
    connection.execute_sql_batch("ROLLBACK").await.map_err(to_unreachable_error)
}
