//! Reads the state of a database for operators. It changes nothing.

use super::error::{PostgresOpenError, to_unreachable_error};
use super::pooler_check::connect_with_own_session;
use super::schema_migration::{POSTGRES_SCHEMAS, read_applied_migrations};
use super::settings::PostgresSettings;
use crate::dialect::Dialect;
use crate::migrations::{MigrationError, plan_migrations};
use frontdesk_core::time::Timestamp;

/// Returns one row of text and numbers, which every version supports.
const SELECT_SERVER_STATE: &str = "SELECT current_setting('server_version_num')::integer, \
    (extract(epoch FROM clock_timestamp()) * 1000)::bigint, \
    current_setting('fsync') = 'on', \
    current_setting('full_page_writes') = 'on', \
    (SELECT CASE WHEN rolsuper THEN current_setting('max_connections')::integer \
        ELSE least(nullif(rolconnlimit, -1), nullif(datconnlimit, -1), \
            current_setting('max_connections')::integer \
            - current_setting('superuser_reserved_connections')::integer) END \
        FROM pg_roles, pg_database WHERE rolname = session_user AND datname = current_database()), \
    (SELECT count(*)::integer FROM pg_stat_activity WHERE application_name = 'frontdesk'), \
    current_setting('server_encoding'), \
    current_setting('synchronous_standby_names') <> '', \
    EXISTS (SELECT FROM pg_stat_replication), \
    to_regclass('separate_desk') IS NOT NULL";

/// Replication below PostgreSQL, such as that of a disk, does not show.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PostgresReplication {
    NoStandby,
    Asynchronous,
    Synchronous,
    /// Commits wait for a standby, and none is connected.
    Blocked,
}

/// The settings and the state of a database.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PostgresExamination {
    /// The server's major version.
    pub major_version: i32,
    /// The server's clock.
    pub server_time: Timestamp,
    /// Whether the server waits for its disk at all.
    pub fsync: bool,
    /// Whether the server can repair a page that was half written during a power failure.
    pub full_page_writes: bool,
    pub encoding: String,
    /// Whether the connection of this examination has used TLS.
    pub is_encrypted: bool,
    /// A desk has started with a database of its own. Only some roles have its URL.
    pub has_separate_desk: bool,
    pub replication: PostgresReplication,
    /// The lowest of the limits of the server, the database and the login.
    pub max_connections: i32,
    /// Open connections of Frontdesk, including this one.
    pub frontdesk_connections: i32,
    /// 0 before the first start.
    pub applied_migrations: usize,
    /// Counts those of the journal and the search index. An error keeps this program from starting.
    pub pending_migrations: Result<usize, MigrationError>,
}

/// Connects once and reads the state. Fails if no server that accepts writes can be reached, or if
/// it does not answer.
pub async fn examine_postgres(
    settings: &PostgresSettings,
) -> Result<PostgresExamination, PostgresOpenError> {
    let connection = connect_with_own_session(settings).await?;
    let rows =
        connection.query_rows(SELECT_SERVER_STATE, &[]).await.map_err(to_unreachable_error)?;
    let row = rows.first().ok_or_else(|| PostgresOpenError::Unreachable("no answer".into()))?;
    let applied = read_applied_migrations(&connection).await.map_err(to_unreachable_error)?;
    let pending = plan_migrations(Dialect::Postgres, POSTGRES_SCHEMAS, &applied);

    Ok(PostgresExamination {
        major_version: row.get::<_, i32>(0) / 10_000,
        server_time: Timestamp::from_millis(u64::try_from(row.get::<_, i64>(1)).unwrap_or(0)),
        fsync: row.get(2),
        full_page_writes: row.get(3),
        max_connections: row.get(4),
        frontdesk_connections: row.get(5),
        encoding: row.get(6),
        is_encrypted: connection.is_encrypted,
        has_separate_desk: row.get(9),
        replication: match (row.get::<_, bool>(7), row.get::<_, bool>(8)) {
            (false, false) => PostgresReplication::NoStandby,
            (false, true) => PostgresReplication::Asynchronous,
            (true, true) => PostgresReplication::Synchronous,
            (true, false) => PostgresReplication::Blocked,
        },
        applied_migrations: applied.len(),
        pending_migrations: pending.map(|pending| pending.len()),
    })
}
