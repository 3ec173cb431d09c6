//! Runs the desk's statements on SQLite. One thread does all short work, and a few others do the
//! long reads. Sites take turns at both.

use super::call_limits::{MAX_WAITING_CALLS, WAL_TRUNCATE_TIMEOUT, task_error_to_desk_error};
use super::search_index_file::SearchIndexFile;
use crate::desk::{
    DeskDatabase, DeskDriver, DeskStoreError, LONG_READ_TURNS, MAX_WAITING_STATEMENTS, Row,
    SHARED_SCHEMAS, Schema, Statement, StatementOutcome, StoreResult, Value, log_failed_statement,
    site_of_statements,
};
use async_trait::async_trait;
use frontdesk_runtime::{FairTurns, TurnLimits};
use frontdesk_store::dialect::Dialect;
use frontdesk_store::sqlite::database_file::{
    DatabaseFormat, open_reader_connection, open_writer_connection, retry_wal_truncation,
    truncate_wal,
};
use frontdesk_store::sqlite::thread_pool::{DatabaseThreadPool, ThreadPriority};
use frontdesk_store::sqlite::{DataFolder, SqliteOpenError};
use frontdesk_store::sqlite_step;
use frontdesk_store::statement_kind::StatementEffect;
use frontdesk_telemetry::operations::OperationOutcome;
use rusqlite::Connection;
use rusqlite::ffi::{
    SQLITE_CONSTRAINT_FOREIGNKEY, SQLITE_CONSTRAINT_PRIMARYKEY, SQLITE_CONSTRAINT_UNIQUE,
};
use rusqlite::types::{FromSql, FromSqlError, FromSqlResult, Null, ValueRef};
use std::time::Duration;

/// The name of the file in the data folder.
pub(crate) const DESK_FILE_NAME: &str = "desk.db";

/// The slots are places in the thread's queue. So many keep it busy, and another site waits little.
const SHORT_WORK_TURNS: TurnLimits =
    TurnLimits { slots: 32, slots_per_site: 16, waiting_callers: MAX_WAITING_STATEMENTS };

/// Dropping it completes the calls that have their turn.
pub(crate) struct SqliteDesk {
    database_thread: DatabaseThreadPool,
    short_work_turns: FairTurns,
    long_read_threads: DatabaseThreadPool,
    long_read_turns: FairTurns,
    pub(super) search_file: SearchIndexFile,
    /// Keeps the folder locked until the threads have ended.
    _folder: DataFolder,
}

impl SqliteDesk {
    pub(crate) fn open(folder: &DataFolder, schemas: &[Schema]) -> Result<Self, SqliteOpenError> {
        let path = folder.path().join(DESK_FILE_NAME);
        let schemas = [SHARED_SCHEMAS, schemas].concat();
        // A checkpoint after 1 MiB of log.
        let format = DatabaseFormat { auto_checkpoint_pages: 256, schemas: &schemas };
        let connection = open_writer_connection(&path, &format)?;
        connection
            .pragma_update(None, "foreign_keys", true)
            .map_err(|source| SqliteOpenError::Sqlite { path: path.clone(), source })?;

        let readers = (0..LONG_READ_TURNS.slots).map(|_| open_reader_connection(&path));
        let readers = readers.collect::<Result<Vec<_>, _>>()?;
        let start_threads = |name, connections| {
            DatabaseThreadPool::start_threads(
                name,
                ThreadPriority::Background,
                connections,
                MAX_WAITING_CALLS,
            )
            .map_err(|source| SqliteOpenError::Folder { path: path.clone(), source })
        };
        Ok(Self {
            database_thread: start_threads("desk-store", vec![connection])?,
            short_work_turns: FairTurns::new(SHORT_WORK_TURNS),
            long_read_threads: start_threads("desk-reader", readers)?,
            long_read_turns: FairTurns::new(LONG_READ_TURNS),
            search_file: SearchIndexFile::open(folder.path())?,
            _folder: folder.clone(),
        })
    }
}

#[async_trait]
impl DeskDriver for SqliteDesk {
    fn dialect(&self) -> Dialect {
        Dialect::Sqlite
    }

    async fn run_statements(&self, statements: Vec<Statement>) -> StoreResult<StatementOutcome> {
        let is_long_read = statements.iter().all(|statement| statement.is_long_read);
        let (threads, turns) = match is_long_read {
            true => (&self.long_read_threads, &self.long_read_turns),
            false => (&self.database_thread, &self.short_work_turns),
        };

        let site = site_of_statements(&statements).cloned();
        let task = threads.run_task_in_turn(turns, site.as_ref(), move |connection| {
            run_transaction(connection, &statements).inspect_err(log_failed_statement)
        });
        task.await.map_err(task_error_to_desk_error)?
    }

    async fn forget_overwritten_data(&self) -> StoreResult<()> {
        let truncate = |wait| self.database_thread.run_task(move |c| truncate_wal(c, wait));
        retry_wal_truncation(WAL_TRUNCATE_TIMEOUT, truncate).await.map_err(task_error_to_desk_error)
    }

    fn close(&self) {
        self.long_read_threads.finish_tasks_and_stop();
        // The file is then complete without its log. If this fails, the next start reads the log.
        drop(self.database_thread.run_task(|connection| truncate_wal(connection, Duration::ZERO)));
        self.database_thread.finish_tasks_and_stop();
        self.search_file.close();
    }
}

/// SQLite's errors are separate from rejections.
fn run_transaction(
    connection: &mut Connection,
    statements: &[Statement],
) -> rusqlite::Result<StoreResult<StatementOutcome>> {
    let transaction = connection.transaction()?;
    let mut answered: Option<StatementOutcome> = None;
    for statement in statements {
        match measure_statement(&transaction, statement)?
            .and_then(|outcome| statement.check_outcome(outcome))
        {
            Ok(outcome) if answered.is_none() || statement.is_answer => answered = Some(outcome),
            Ok(_) => {}
            rejection => return Ok(rejection),
        }
    }

    if statements.iter().any(|statement| statement.text.kind.effect == StatementEffect::Writes) {
        sqlite_step!(writes "commit").measure_step(|| transaction.commit())?;
    } else {
        transaction.commit()?;
    }
    Ok(Ok(answered.unwrap_or_default()))
}

/// Runs a statement, and turns a violated key into a rejection.
fn measure_statement(
    connection: &Connection,
    statement: &Statement,
) -> rusqlite::Result<StoreResult<StatementOutcome>> {
    let timer = statement.text.kind.start_timer();
    let result = run_statement(connection, statement).map(Ok).or_else(|error| {
        match error.sqlite_error().map(|error| error.extended_code.get()) {
            Some(SQLITE_CONSTRAINT_UNIQUE | SQLITE_CONSTRAINT_PRIMARYKEY) => {
                Ok(Err(DeskStoreError::Taken(statement.taken_object)))
            }
            Some(SQLITE_CONSTRAINT_FOREIGNKEY) => Ok(Err(DeskStoreError::Missing("site"))),
            _ => Err(error),
        }
    });

    timer.finish(match &result {
        Ok(Ok(_)) => OperationOutcome::Ok,
        Ok(Err(_)) => OperationOutcome::Rejected,
        Err(_) => OperationOutcome::Failed,
    });
    result
}

/// Runs it once, or once for each position of its lists.
fn run_statement(
    connection: &Connection,
    statement: &Statement,
) -> rusqlite::Result<StatementOutcome> {
    let list_lengths = statement.parameters.iter().filter_map(|value| match value {
        Value::List(values) => Some(values.len()),
        _ => None,
    });
    let mut prepared = connection.prepare_cached(&statement.text.sqlite)?;
    let column_count = prepared.column_count();
    let is_query = prepared.readonly();
    let mut outcome = StatementOutcome::default();
    for position in 0..list_lengths.min().unwrap_or(1) {
        for (number, value) in (1..).zip(&statement.parameters) {
            bind_parameter(&mut prepared, number, value, position)?;
        }
        let mut rows = prepared.raw_query();
        while let Some(row) = rows.next()? {
            let columns = (0..column_count).map(|column| row.get(column));
            outcome.rows.push(Row::new(columns.collect::<Result<_, _>>()?));
            outcome.row_count += u64::from(is_query);
        }
        outcome.row_count += if is_query { 0 } else { connection.changes() };
    }
    Ok(outcome)
}

fn bind_parameter(
    prepared: &mut rusqlite::Statement<'_>,
    number: usize,
    value: &Value,
    list_position: usize,
) -> rusqlite::Result<()> {
    match value {
        Value::Null => prepared.raw_bind_parameter(number, Null),
        Value::Integer(integer) => prepared.raw_bind_parameter(number, integer),
        Value::Text(text) => prepared.raw_bind_parameter(number, text),
        Value::Site(site) => prepared.raw_bind_parameter(number, site.as_str()),
        Value::Bytes(bytes) => prepared.raw_bind_parameter(number, bytes),
        Value::List(values) => bind_parameter(prepared, number, &values[list_position], 0),
    }
}

impl FromSql for Value {
    fn column_result(column: ValueRef<'_>) -> FromSqlResult<Self> {
        match column {
            ValueRef::Null => Ok(Self::Null),
            ValueRef::Integer(integer) => Ok(Self::Integer(integer)),
            ValueRef::Text(_) => String::column_result(column).map(Self::Text),
            ValueRef::Blob(bytes) => Ok(Self::Bytes(bytes.to_vec())),
            ValueRef::Real(_) => Err(FromSqlError::InvalidType),
        }
    }
}

impl DeskDatabase {
    /// Opens `desk.db` and runs the missing migrations. This function blocks.
    pub fn open_sqlite(folder: &DataFolder, schemas: &[Schema]) -> Result<Self, SqliteOpenError> {
        Ok(Self::with_driver(SqliteDesk::open(folder, schemas)?, schemas))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sql;

    #[tokio::test]
    async fn long_read_delays_no_other_call() {
        let temp = tempfile::tempdir().unwrap();
        let desk = SqliteDesk::open(&DataFolder::lock(temp.path()).unwrap(), &[]).unwrap();
        let gate = std::sync::Arc::new(tokio::sync::Mutex::new(()));
        let release = gate.lock().await;
        let start_slow_read = |_| {
            let gate = gate.clone();
            desk.long_read_threads.run_task(move |_| {
                drop(gate.blocking_lock());
                Ok(())
            })
        };
        let _slow_reads: Vec<_> = (0..LONG_READ_TURNS.slots).map(start_slow_read).collect();

        let mut next_read = desk.run_statements(vec![sql!("SELECT id FROM sites").long_read()]);
        assert!(futures::poll!(&mut next_read).is_pending());
        assert!(desk.run_statements(vec![sql!("SELECT id FROM sites")]).await.is_ok());
        assert!(futures::poll!(&mut next_read).is_pending());
        drop(release);
        assert!(next_read.await.is_ok());
    }
}
