//! The table `data_move`, which binds a database to one state of one data folder. It keeps clusters
//! away until the move is complete, and later moves away for ever.

use super::MoveError;
use frontdesk_store::postgres::PostgresSettings;
use frontdesk_store::postgres::connection_pool::PostgresConnection;
use frontdesk_store::postgres::move_mark::{MoveIdentity, MoveStage, read_mark};
use frontdesk_store::postgres::pooler_check::connect_with_own_session;
use tokio_postgres::error::SqlState;

/// The session of a killed move keeps the lock until the server notices, so it must look often.
const LOCK_DATABASE: &str = "SET client_connection_check_interval = '1s';
    SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 3;
    SET idle_session_timeout = 0; SET enable_seqscan = on; SET lock_timeout = '15s';
    SELECT pg_advisory_lock(7382085232076612980)";
const STORES_UNICODE: &str = "SELECT current_setting('server_encoding') IN ('UTF8', 'SQL_ASCII')";
const DESCRIBE_DATABASE: &str =
    "SELECT concat('the database ', current_database(), ' at ' || host(inet_server_addr()))";

/// Managed databases come with the tables of extensions.
const SELECT_ANY_TABLE: &str = "SELECT relname::text FROM pg_class c
    JOIN pg_namespace n ON n.oid = relnamespace
    WHERE nspname = ANY(current_schemas(false)) AND relkind IN ('r', 'p')
        AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = c.oid AND deptype = 'e')
    ORDER BY 1 LIMIT 1";

/// One statement copies a whole table.
pub(super) const STATEMENT_TIMEOUT_MS: u64 = 6 * 3_600 * 1_000;

pub(super) struct TargetDatabase {
    connection: PostgresConnection,
    /// The setting that names the database.
    setting: &'static str,
}

impl TargetDatabase {
    pub(super) async fn lock(
        settings: &PostgresSettings,
        setting: &'static str,
    ) -> Result<Self, MoveError> {
        let connection = connect_with_own_session(settings).await?;
        if connection.query_text_unprepared(STORES_UNICODE).await? != "t" {
            return Err(MoveError::NarrowEncoding(setting));
        }
        match connection.execute_sql_batch(LOCK_DATABASE).await {
            Ok(()) => Ok(Self { connection, setting }),
            Err(error) if error.to_string().contains(SqlState::LOCK_NOT_AVAILABLE.code()) => {
                Err(MoveError::AlreadyRunning(setting))
            }
            Err(error) => Err(error.into()),
        }
    }

    pub(super) fn connection(&self) -> &PostgresConnection {
        &self.connection
    }

    pub(super) async fn describe(&self) -> Result<String, MoveError> {
        Ok(self.connection.query_text_unprepared(DESCRIBE_DATABASE).await?)
    }

    /// Fails if the database has anything but data of this source.
    pub(super) async fn read_stage(&self, own: &MoveIdentity) -> Result<MoveStage, MoveError> {
        match read_mark(&self.connection).await? {
            Some((stored, _)) if stored.source_hash != own.source_hash => {
                Err(MoveError::SourceChanged)
            }
            Some((stored, _)) if stored.bucket_url != own.bucket_url => {
                Err(MoveError::TargetChanged("attachments.s3"))
            }
            Some((_, stage)) => Ok(stage),
            None => self.require_no_tables().await.map(|()| MoveStage::NotBegun),
        }
    }

    pub(super) async fn require_no_tables(&self) -> Result<(), MoveError> {
        let tables = self.connection.query_rows(SELECT_ANY_TABLE, &[]).await?;
        match tables.first().map(|row| row.get(0)) {
            Some(table) => Err(MoveError::DatabaseNotEmpty { setting: self.setting, table }),
            None => Ok(()),
        }
    }

    pub(super) async fn mark_as_unfinished(&self, own: &MoveIdentity) -> Result<(), MoveError> {
        let create = format!(
            "CREATE TABLE IF NOT EXISTS data_move (source_hash, bucket_url, is_complete) \
             AS SELECT '{}'::text, '{}'::text, false",
            own.source_hash,
            own.bucket_url.replace('\'', "''"),
        );
        Ok(self.connection.execute_sql_batch(&create).await?)
    }

    pub(super) async fn mark_as_complete(&self) -> Result<(), MoveError> {
        Ok(self.connection.execute_sql_batch("UPDATE data_move SET is_complete = true").await?)
    }
}
