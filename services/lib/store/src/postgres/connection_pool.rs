//! Connections that are restored automatically. Several callers share a connection, because the
//! protocol allows pipelining. This module does not know the purpose of a statement. It measures
//! the prepared ones, which are all except those of migrations and of checks at the start.

use super::connection_target::ConnectionTarget;
use super::error::{HostFailure, PostgresOpenError, StatementError};
use super::known_primary::PRIMARY_SEARCH_INTERVAL;
use super::primary_search::{PrimarySession, connect_to_primary, find_first_value};
use super::settings::PostgresSettings;
use super::tls::PostgresTls;
use crate::pool_meter::PoolMeter;
use crate::statement_kind::{StatementEffect, StatementKind, count_commit};
use bytes::Bytes;
use frontdesk_runtime::{Backoff, RetryPauses, tasks};
use frontdesk_telemetry::operations::OperationOutcome;
use futures::{FutureExt as _, TryStreamExt as _};
use std::collections::HashMap;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{Mutex, Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep, timeout};
use tokio_postgres::error::SqlState;
use tokio_postgres::types::ToSql;
use tokio_postgres::{Client, CopyInSink, Row, Statement};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

/// Pauses between two attempts to connect. They double up to 250 ms. Each is extended at random,
/// at most by its own length.
const RECONNECT_BACKOFF: Backoff =
    Backoff::doubling(Duration::from_millis(25), Duration::from_millis(250)).with_jitter(1.0..2.0);

/// Longer than the time that the server allows a statement of a migration.
const SQL_BATCH_TIMEOUT: Duration = Duration::from_secs(90);

/// The server runs each statement that it was sent, also after its caller has left. More statements
/// therefore wait in the pool, or repeated calls could keep the server busy for ever.
const PIPELINED_STATEMENTS_PER_CONNECTION: usize = 64;

pub type QueryParams<'a> = &'a [&'a (dyn ToSql + Sync)];

/// A few connections to one database.
#[derive(Clone)]
pub struct PostgresPool {
    state: Arc<PostgresPoolState>,
}

struct PostgresPoolState {
    settings: PostgresSettings,
    connection_target: ConnectionTarget,
    slots: Vec<Mutex<ConnectionSlot>>,
    next_slot: AtomicUsize,
    pipeline_places: Semaphore,
    meter: PoolMeter,
}

/// Holds one connection, or the time of the next attempt to connect.
#[derive(Default)]
struct ConnectionSlot {
    connection: Option<Arc<PostgresConnection>>,
    /// No attempt to connect is made before this time.
    retry_after: Option<Instant>,
    reconnect_delays: Option<RetryPauses>,
}

/// An open connection, with its prepared statements.
pub struct PostgresConnection {
    connection_task: AbortOnDropHandle<()>,
    client: Client,
    target: ConnectionTarget,
    /// Closes all connections of this process to the same server.
    demoted: CancellationToken,
    prepared_statements: parking_lot::Mutex<HashMap<&'static str, (Statement, StatementKind)>>,
    /// Only for counting commits.
    is_in_transaction: AtomicBool,
    answer_timeout: Duration,
}

impl PostgresPool {
    /// Does not connect yet. `name` labels its metrics.
    pub fn new(
        name: &'static str,
        settings: &PostgresSettings,
        connection_count: u8,
    ) -> Result<Self, PostgresOpenError> {
        let slot_count = usize::from(connection_count.max(1));
        let slots = (0..slot_count).map(|_| Mutex::default()).collect();
        let connection_target = settings.connection_target()?;
        let settings = settings.clone();
        // Reports unusable certificate files now rather than at the first connection.
        connection_target.tls.as_ref().map(PostgresTls::build_connector).transpose()?;
        let state = PostgresPoolState {
            settings,
            connection_target,
            slots,
            next_slot: AtomicUsize::new(0),
            pipeline_places: Semaphore::new(slot_count * PIPELINED_STATEMENTS_PER_CONNECTION),
            meter: PoolMeter::new(name, slot_count),
        };
        Ok(Self { state: Arc::new(state) })
    }

    /// For a caller that chooses its own connection.
    pub fn meter(&self) -> &PoolMeter {
        &self.state.meter
    }

    pub(super) fn pool_size(&self) -> usize {
        self.state.slots.len()
    }

    /// Returns any of the connections, and opens it if necessary.
    async fn get_or_open_any_connection(&self) -> Result<Arc<PostgresConnection>, StatementError> {
        let request_number = self.state.next_slot.fetch_add(1, Ordering::Relaxed);
        self.get_or_open_preferred_connection(request_number % self.pool_size()).await
    }

    /// Returns another slot's connection if this one cannot be opened.
    pub async fn get_or_open_preferred_connection(
        &self,
        own_slot: usize,
    ) -> Result<Arc<PostgresConnection>, StatementError> {
        self.get_or_open_slot_connection(own_slot).await.or_else(|failure| {
            // Another connection may be open already. This does not wait for one.
            let mut other_slots = (0..self.pool_size()).filter(|slot| *slot != own_slot);
            other_slots.find_map(|slot| self.get_connection_if_open(slot)).ok_or(failure)
        })
    }

    /// Returns the connection of a slot if it is open and not locked.
    fn get_connection_if_open(&self, slot_index: usize) -> Option<Arc<PostgresConnection>> {
        let slot = self.state.slots[slot_index].try_lock().ok()?;
        slot.connection.clone().filter(|connection| connection.is_open())
    }

    /// Returns the connection of a slot, and opens it if necessary. `slot_index` must be below
    /// `connection_count`.
    pub(super) async fn get_or_open_slot_connection(
        &self,
        slot_index: usize,
    ) -> Result<Arc<PostgresConnection>, StatementError> {
        let mut slot = self.state.slots[slot_index].lock().await;
        if let Some(connection) = slot.connection.as_ref().filter(|connection| connection.is_open())
        {
            return Ok(connection.clone());
        }

        slot.connection = None;
        if slot.retry_after.is_some_and(|until| Instant::now() < until) {
            return Err(StatementError::NotApplied("the database is unreachable".into()));
        }

        match PostgresConnection::connect(&self.state.connection_target, &self.state.settings).await
        {
            Ok(connection) => {
                let connection = Arc::new(connection);
                *slot = ConnectionSlot {
                    connection: Some(connection.clone()),
                    ..ConnectionSlot::default()
                };
                Ok(connection)
            }
            Err(error) => {
                let delay =
                    slot.reconnect_delays.get_or_insert_with(|| RECONNECT_BACKOFF.pauses()).next();
                slot.retry_after = delay.map(|delay| Instant::now() + delay);
                Err(StatementError::NotApplied(error.to_string()))
            }
        }
    }

    /// Runs a statement on any connection.
    pub async fn query_rows(
        &self,
        sql: &'static str,
        params: QueryParams<'_>,
    ) -> Result<Vec<Row>, StatementError> {
        let ((_place, connection), _in_use) =
            self.meter().measure_wait(self.take_pipeline_place()).await?;
        connection.query_rows(sql, params).await
    }

    async fn take_pipeline_place(
        &self,
    ) -> Result<(SemaphorePermit<'_>, Arc<PostgresConnection>), StatementError> {
        // After a longer wait, the caller would leave before the answer.
        let max_wait = self.state.settings.answer_timeout() / 2;
        let Ok(Ok(place)) = timeout(max_wait, self.state.pipeline_places.acquire()).await else {
            return Err(StatementError::NotApplied("too many statements are waiting".into()));
        };
        Ok((place, self.get_or_open_any_connection().await?))
    }

    /// Runs a statement on any connection. Returns at most one row.
    pub async fn query_row(
        &self,
        sql: &'static str,
        params: QueryParams<'_>,
    ) -> Result<Option<Row>, StatementError> {
        Ok(self.query_rows(sql, params).await?.into_iter().next())
    }
}

impl PostgresConnection {
    /// Opens a separate connection.
    pub async fn connect(
        connection_target: &ConnectionTarget,
        settings: &PostgresSettings,
    ) -> Result<Self, PostgresOpenError> {
        let connection = Self::connect_without_setup(connection_target, settings).await?;
        connection.set_up_session(settings).await?;
        Ok(connection)
    }

    pub async fn connect_without_setup(
        target: &ConnectionTarget,
        settings: &PostgresSettings,
    ) -> Result<Self, PostgresOpenError> {
        let PrimarySession { client, traffic, demoted } =
            connect_to_primary(target).boxed().await?;
        let task_token = demoted.clone();
        let connection_task = tasks::spawn("postgres.connection", async move {
            let Some(error) = task_token.run_until_cancelled(traffic).await else { return };
            if error == HostFailure::ReadOnly {
                task_token.cancel();
            }
            tracing::debug!(%error, "connection to the database ended, the next query reconnects");
        });

        Ok(Self {
            connection_task: AbortOnDropHandle::new(connection_task),
            client,
            target: target.clone(),
            demoted,
            prepared_statements: parking_lot::Mutex::default(),
            is_in_transaction: AtomicBool::new(false),
            answer_timeout: settings.answer_timeout(),
        })
    }

    pub(super) async fn set_up_session(
        &self,
        settings: &PostgresSettings,
    ) -> Result<(), PostgresOpenError> {
        let sql = settings.session_setup_sql();
        let result = self.execute_sql_batch_within(&sql, settings.connect_timeout()).await;
        result.map_err(|error| PostgresOpenError::Unreachable(error.to_string()))
    }

    pub fn is_open(&self) -> bool {
        !self.client.is_closed() && !self.demoted.is_cancelled()
    }

    /// Every request waits here, so that none waits for a former primary or trusts its answer.
    pub async fn await_answer<T>(
        &self,
        limit: Duration,
        request: impl Future<Output = Result<T, tokio_postgres::Error>>,
    ) -> Result<T, StatementError> {
        let answer = tokio::select! {
            biased;
            answer = request => answer,
            _ = timeout(limit, self.keep_looking_for_new_primary()) => {
                // A late answer would belong to nobody, so the connection is closed.
                self.connection_task.abort();
                return Err(StatementError::OutcomeUnknown("no answer in time".into()));
            }
        };

        if self.demoted.is_cancelled() {
            return Err(StatementError::OutcomeUnknown(
                "the server is no longer the primary".into(),
            ));
        }
        answer.map_err(|error| {
            if error.code() == Some(&SqlState::READ_ONLY_SQL_TRANSACTION) {
                self.demoted.cancel();
            }
            StatementError::from_postgres_error(&error)
        })
    }

    /// Never returns. A search that finds another server closes this connection.
    async fn keep_looking_for_new_primary(&self) {
        loop {
            sleep(PRIMARY_SEARCH_INTERVAL).await;
            if self.target.primary.try_begin_search()
                && let Err(error) = connect_to_primary(&self.target).boxed().await
            {
                tracing::debug!(%error, "found no primary, waiting for the present one");
            }
        }
    }

    /// Runs a statement, which is prepared once for each connection.
    pub async fn query_rows(
        &self,
        sql: &'static str,
        params: QueryParams<'_>,
    ) -> Result<Vec<Row>, StatementError> {
        Ok(self.query_rows_and_count(sql, params).await?.0)
    }

    /// Also returns the number of rows that the statement has changed or found.
    pub async fn query_rows_and_count(
        &self,
        sql: &'static str,
        params: QueryParams<'_>,
    ) -> Result<(Vec<Row>, u64), StatementError> {
        let (statement, kind) = self.prepare_statement(sql).await?;

        let timer = kind.start_timer();
        let answer = self.run_prepared_statement(&statement, params).await;
        timer.finish(match &answer {
            Ok(_) => OperationOutcome::Ok,
            Err(StatementError::AlreadyExists(_) | StatementError::MissingReference(_)) => {
                OperationOutcome::Rejected
            }
            Err(_) => OperationOutcome::Failed,
        });

        if answer.is_ok() {
            self.follow_transaction(kind.effect);
        }
        answer
    }

    fn follow_transaction(&self, effect: StatementEffect) {
        let is_in_transaction = &self.is_in_transaction;
        match effect {
            StatementEffect::Writes if !is_in_transaction.load(Ordering::Relaxed) => count_commit(),
            StatementEffect::Reads | StatementEffect::Writes => {}
            StatementEffect::Begins => is_in_transaction.store(true, Ordering::Relaxed),
            StatementEffect::RollsBack => is_in_transaction.store(false, Ordering::Relaxed),
            StatementEffect::Commits => {
                is_in_transaction.store(false, Ordering::Relaxed);
                count_commit();
            }
        }
    }

    async fn run_prepared_statement(
        &self,
        statement: &Statement,
        params: QueryParams<'_>,
    ) -> Result<(Vec<Row>, u64), StatementError> {
        let query = async {
            let mut stream = pin!(self.client.query_raw(statement, params.to_vec()).await?);
            let rows: Vec<Row> = stream.as_mut().try_collect().await?;
            Ok::<_, tokio_postgres::Error>((rows, stream.rows_affected().unwrap_or(0)))
        };
        self.await_answer(self.answer_timeout, query).await
    }

    /// Runs several statements without parameters, for a migration.
    pub async fn execute_sql_batch(&self, sql: &str) -> Result<(), StatementError> {
        self.execute_sql_batch_within(sql, SQL_BATCH_TIMEOUT).await
    }

    pub async fn execute_sql_batch_within(
        &self,
        sql: &str,
        limit: Duration,
    ) -> Result<(), StatementError> {
        self.await_answer(limit, self.client.batch_execute(sql)).await
    }

    /// Returns the first value of a query's first row, without a prepared statement.
    pub async fn query_text_unprepared(&self, sql: &str) -> Result<String, StatementError> {
        let messages =
            self.await_answer(self.answer_timeout, self.client.simple_query(sql)).await?;
        find_first_value(&messages).ok_or_else(|| StatementError::Damaged("empty answer".into()))
    }

    /// The connection runs nothing else until the copy is finished. Dropping it stores no row.
    pub async fn begin_copy(&self, sql: &str) -> Result<CopyInSink<Bytes>, StatementError> {
        self.await_answer(self.answer_timeout, self.client.copy_in(sql)).await
    }

    async fn prepare_statement(
        &self,
        sql: &'static str,
    ) -> Result<(Statement, StatementKind), StatementError> {
        let find_or_prepare = async {
            let cached = self.prepared_statements.lock().get(sql).cloned();
            if let Some(prepared) = cached {
                return Ok(prepared);
            }
            let prepared = (self.client.prepare(sql).await?, StatementKind::of_text(sql));
            self.prepared_statements.lock().insert(sql, prepared.clone());
            Ok(prepared)
        };

        self.await_answer(self.answer_timeout, find_or_prepare).await.map_err(|error| {
            StatementKind::of_text(sql).start_timer().finish(OperationOutcome::Failed);
            // Nothing has happened in the database before the statement itself is sent.
            StatementError::NotApplied(error.to_string())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::postgres::test_database::create_empty_database;

    #[tokio::test]
    async fn statement_whose_caller_leaves_a_full_pipeline_never_runs() {
        let pool = PostgresPool::new("test", &create_empty_database().await, 1).unwrap();
        pool.query_rows("CREATE SEQUENCE runs", &[]).await.unwrap();
        let count_run = || pool.query_rows("SELECT nextval('runs')", &[]);
        count_run().await.unwrap();

        let places = &pool.state.pipeline_places;
        let taken: Vec<_> = std::iter::from_fn(|| places.try_acquire().ok()).collect();
        assert!(count_run().now_or_never().is_none());
        drop(taken);

        assert_eq!(count_run().await.unwrap()[0].get::<_, i64>(0), 2);
    }
}
