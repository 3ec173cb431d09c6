//! Connections that are restored automatically. Several callers share a connection, because the
//! protocol allows pipelining.
//!
//! A commit can wait for minutes, as `abandoned_commits.rs` explains. The pool never has more
//! sessions on the server than it has slots, and it keeps reads away from such commits: writes
//! leave the last slot alone, and a read skips each connection that waits for a commit.

use super::abandoned_commits::ServerSessionId;
pub use super::connection::{PostgresConnection, QueryParams};
use super::connection_target::ConnectionTarget;
use super::error::{PostgresOpenError, StatementError};
use super::primary_search::check_abandoned_commits;
use super::settings::PostgresSettings;
use super::tls::PostgresTls;
use crate::pool_meter::PoolMeter;
use crate::statement_kind::{StatementEffect, StatementKind};
use frontdesk_runtime::{Backoff, RetryPauses};
use parking_lot::RwLock;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::sync::{Mutex, Semaphore, SemaphorePermit};
use tokio::time::{Instant, timeout};
use tokio_postgres::Row;

/// Pauses between two attempts to connect. They double up to 250 ms. Each is extended at random,
/// at most by its own length.
const RECONNECT_BACKOFF: Backoff =
    Backoff::doubling(Duration::from_millis(25), Duration::from_millis(250)).with_jitter(1.0..2.0);

/// The server runs each statement that it was sent, also after its caller has left. More statements
/// therefore wait in the pool, or repeated calls could keep the server busy for ever.
const PIPELINED_STATEMENTS_PER_CONNECTION: usize = 64;

/// Whether a caller needs a connection for reading or for writing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConnectionUse {
    Read,
    Write,
}

impl ConnectionUse {
    pub fn of_statement(sql: &'static str) -> Self {
        /// By the address and the length of the text, which are cheap to compare.
        static USES: RwLock<BTreeMap<(usize, usize), ConnectionUse>> = RwLock::new(BTreeMap::new());

        let key = (sql.as_ptr().addr(), sql.len());
        if let Some(known) = USES.read().get(&key) {
            return *known;
        }
        let reads = StatementKind::of_text(sql).effect == StatementEffect::Reads;
        *USES.write().entry(key).or_insert(if reads { Self::Read } else { Self::Write })
    }
}

/// A few connections to one database.
#[derive(Clone)]
pub struct PostgresPool {
    state: Arc<PostgresPoolState>,
    /// Writes use this many slots, from the first one on.
    write_slot_count: usize,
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
    /// The session of the last connection, which may still wait for a commit.
    previous_session: Option<ServerSessionId>,
    /// No attempt to connect is made before this time.
    retry_after: Option<Instant>,
    reconnect_delays: Option<RetryPauses>,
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
        Ok(Self { state: Arc::new(state), write_slot_count: (slot_count - 1).max(1) })
    }

    /// For a pool that only writes, or whose owner limits the writes itself.
    #[must_use]
    pub fn with_writes_on_all_slots(self) -> Self {
        Self { write_slot_count: self.pool_size(), ..self }
    }

    /// For a caller that chooses its own connection.
    pub fn meter(&self) -> &PoolMeter {
        &self.state.meter
    }

    pub(super) fn pool_size(&self) -> usize {
        self.state.slots.len()
    }

    /// Returns another slot's connection if that of `own_slot` is not available for this use.
    pub async fn get_or_open_preferred_connection(
        &self,
        own_slot: usize,
        usage: ConnectionUse,
    ) -> Result<Arc<PostgresConnection>, StatementError> {
        let connection = self.choose_connection(own_slot, usage).await?;
        if usage == ConnectionUse::Write {
            // Only now, because opening the connection may have shown stuck commits.
            self.reject_write_while_commits_are_stuck().await?;
        }
        Ok(connection)
    }

    async fn choose_connection(
        &self,
        own_slot: usize,
        usage: ConnectionUse,
    ) -> Result<Arc<PostgresConnection>, StatementError> {
        let slot_count = match usage {
            ConnectionUse::Read => self.pool_size(),
            ConnectionUse::Write => self.write_slot_count,
        };

        let own_slot = own_slot % slot_count;
        let mut slots = (own_slot..slot_count).chain(0..own_slot);
        let mut committing = None;
        while let Some(slot) = slots.next() {
            match self.open_slot_unless_held(slot).await {
                Ok(Some(connection)) => {
                    if usage == ConnectionUse::Write || !connection.has_unanswered_commit() {
                        return Ok(connection);
                    }
                    committing = Some(connection);
                }
                Ok(None) => {}
                Err(failure) => {
                    // Another connection may be open already. This does not wait for one.
                    let open = slots.find_map(|slot| self.get_connection_if_open(slot));
                    return open.or(committing).ok_or(failure);
                }
            }
        }

        match committing {
            Some(connection) => Ok(connection),
            // Abandoned commits hold all slots, but the server may have finished them by now.
            None => self.open_slot_after_check(own_slot).await,
        }
    }

    /// Returns the connection of a slot if it is open and not locked.
    fn get_connection_if_open(&self, slot_index: usize) -> Option<Arc<PostgresConnection>> {
        let slot = self.state.slots[slot_index].try_lock().ok()?;
        slot.connection.clone().filter(|connection| connection.is_open())
    }

    /// Returns the connection of a slot for writing, and opens it if necessary. `slot_index` must be
    /// below `connection_count`.
    pub async fn get_or_open_slot_connection(
        &self,
        slot_index: usize,
    ) -> Result<Arc<PostgresConnection>, StatementError> {
        let connection = match self.open_slot_unless_held(slot_index).await? {
            Some(connection) => connection,
            None => self.open_slot_after_check(slot_index).await?,
        };
        self.reject_write_while_commits_are_stuck().await?;
        Ok(connection)
    }

    async fn open_slot_after_check(
        &self,
        slot_index: usize,
    ) -> Result<Arc<PostgresConnection>, StatementError> {
        let checked = check_abandoned_commits(&self.state.connection_target).await;
        let connection = self.open_slot_unless_held(slot_index).await?;
        connection.ok_or_else(|| explain_pause(checked))
    }

    async fn reject_write_while_commits_are_stuck(&self) -> Result<(), StatementError> {
        let target = &self.state.connection_target;
        let checked = check_abandoned_commits(target).await;
        if target.primary.lock_abandoned_commits().blocks_writes() {
            return Err(explain_pause(checked));
        }
        Ok(())
    }

    /// `None` while an abandoned commit holds the slot.
    async fn open_slot_unless_held(
        &self,
        slot_index: usize,
    ) -> Result<Option<Arc<PostgresConnection>>, StatementError> {
        let target = &self.state.connection_target;
        let mut slot = self.state.slots[slot_index].lock().await;
        if let Some(connection) = slot.connection.as_ref().filter(|connection| connection.is_open())
        {
            return Ok(Some(connection.clone()));
        }

        if let Some(ended) = slot.connection.take() {
            ended.close_connection();
            slot.previous_session = Some(ended.session_id.clone());
        }
        if let Some(session) = &slot.previous_session
            && target.primary.lock_abandoned_commits().contains_session(session)
        {
            return Ok(None);
        }
        if slot.retry_after.is_some_and(|until| Instant::now() < until) {
            return Err(StatementError::NotApplied("the database is unreachable".into()));
        }

        match PostgresConnection::connect(target, &self.state.settings).await {
            Ok(connection) => {
                let connection = Arc::new(connection);
                *slot = ConnectionSlot {
                    connection: Some(connection.clone()),
                    ..ConnectionSlot::default()
                };
                Ok(Some(connection))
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
        let waiting = self.take_pipeline_place(ConnectionUse::of_statement(sql));
        let ((_place, connection), _in_use) = self.meter().measure_wait(waiting).await?;
        connection.query_rows(sql, params).await
    }

    async fn take_pipeline_place(
        &self,
        usage: ConnectionUse,
    ) -> Result<(SemaphorePermit<'_>, Arc<PostgresConnection>), StatementError> {
        // After a longer wait, the caller would leave before the answer.
        let max_wait = self.state.settings.answer_timeout() / 2;
        let Ok(Ok(place)) = timeout(max_wait, self.state.pipeline_places.acquire()).await else {
            return Err(StatementError::NotApplied("too many statements are waiting".into()));
        };
        let request_number = self.state.next_slot.fetch_add(1, Ordering::Relaxed);
        Ok((place, self.get_or_open_preferred_connection(request_number, usage).await?))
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

fn explain_pause(check: Result<(), PostgresOpenError>) -> StatementError {
    StatementError::NotApplied(match check {
        Ok(()) => "earlier commits still wait for the database or its standby".into(),
        Err(error) => error.to_string(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::postgres::test_database::create_empty_database;
    use futures::FutureExt as _;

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
