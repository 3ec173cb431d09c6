//! Runs the desk's statements on PostgreSQL. Short statements, long reads and transactions each have
//! their own connections, at which sites take turns.

use super::desk_location::locate_desk_tables;
use super::fair_pool::{FairPostgresPool, take_turn_until};
use crate::desk::{
    DeskDatabase, DeskDriver, DeskStoreError, LONG_READ_TURNS, MAX_WAITING_STATEMENTS, Row,
    SHARED_SCHEMAS, Schema, Statement, StatementOutcome, StoreResult, Value, log_failed_statement,
    site_of_statements,
};
use async_trait::async_trait;
use bytes::BytesMut;
use frontdesk_runtime::{FairTurn, FairTurns, TurnLimits, tasks};
use frontdesk_store::dialect::Dialect;
use frontdesk_store::postgres::connection_pool::{PostgresConnection, PostgresPool};
use frontdesk_store::postgres::error::StatementError;
use frontdesk_store::postgres::schema_migration::migrate_schemas;
use frontdesk_store::postgres::{PostgresOpenError, PostgresSettings};
use frontdesk_telemetry::WorkCause;
use std::error::Error;
use std::sync::Arc;
use tokio::time::Instant;
use tokio_postgres::types::{FromSql, IsNull, ToSql, Type, to_sql_checked};

const SHORT_STATEMENT_TURNS: TurnLimits =
    TurnLimits { slots: 4, slots_per_site: 3, waiting_callers: MAX_WAITING_STATEMENTS };
/// The transactions of one site would only wait for each other's locks.
const TRANSACTION_TURNS: TurnLimits =
    TurnLimits { slots: 2, slots_per_site: 1, ..SHORT_STATEMENT_TURNS };
const INDEX_WRITER_TURNS: TurnLimits = TurnLimits { slots: 1, ..TRANSACTION_TURNS };

/// All pools of the desk's store together.
pub const DESK_CONNECTIONS: u8 = SHORT_STATEMENT_TURNS.slots
    + LONG_READ_TURNS.slots
    + TRANSACTION_TURNS.slots
    + INDEX_WRITER_TURNS.slots;

pub(crate) struct PostgresDesk {
    settings: PostgresSettings,
    pub(super) pool: FairPostgresPool,
    /// Also for searches.
    pub(super) long_read_pool: FairPostgresPool,
    pub(super) index_writer_pool: FairPostgresPool,
    transaction_turns: FairTurns,
    /// A transaction has the slot of its turn to itself.
    transaction_pool: PostgresPool,
}

/// Dropping it before its end closes the connection, so a cancelled transaction is undone.
struct OpenTransaction {
    connection: Arc<PostgresConnection>,
    has_ended: bool,
    _turn: FairTurn,
}

impl OpenTransaction {
    async fn end_transaction(mut self, sql: &'static str) -> Result<(), StatementError> {
        self.connection.query_rows(sql, &[]).await?;
        self.has_ended = true;
        Ok(())
    }
}

impl Drop for OpenTransaction {
    fn drop(&mut self) {
        if !self.has_ended {
            self.connection.close_connection();
        }
    }
}

impl PostgresDesk {
    pub(crate) async fn open(
        settings: &PostgresSettings,
        schemas: &[Schema],
    ) -> Result<Self, PostgresOpenError> {
        let settings = &locate_desk_tables(settings).await?;
        migrate_schemas(settings, &[SHARED_SCHEMAS, schemas].concat()).await?;
        Ok(Self {
            settings: settings.clone(),
            pool: FairPostgresPool::new("desk-store", settings, SHORT_STATEMENT_TURNS)?,
            long_read_pool: FairPostgresPool::new("desk-reader", settings, LONG_READ_TURNS)?,
            index_writer_pool: FairPostgresPool::new(
                "search-writer",
                settings,
                INDEX_WRITER_TURNS,
            )?,
            transaction_turns: FairTurns::new(TRANSACTION_TURNS),
            transaction_pool: PostgresPool::new(
                "desk-transaction",
                settings,
                TRANSACTION_TURNS.slots,
            )?,
        })
    }

    async fn run_transaction(&self, statements: &[Statement]) -> StoreResult<StatementOutcome> {
        let site = site_of_statements(statements);
        let pool = &self.transaction_pool;
        let borrowing = async {
            let deadline = Instant::now() + self.settings.answer_timeout();
            let _turn = take_turn_until(deadline, &self.transaction_turns, site).await?;
            let connection = pool.get_or_open_slot_connection(_turn.slot()).await?;
            Ok::<_, StatementError>(OpenTransaction { connection, has_ended: false, _turn })
        };
        let (transaction, _in_use) =
            pool.meter().measure_wait(borrowing).await.map_err(unavailable)?;

        transaction.connection.query_rows("BEGIN", &[]).await.map_err(unavailable)?;
        let result = run_in_order(&transaction.connection, statements).await;

        // A caller who leaves now must not abandon the commit, because that pauses all writes.
        let ending =
            transaction.end_transaction(if result.is_ok() { "COMMIT" } else { "ROLLBACK" });
        let ending = tasks::spawn("postgres.desk_statement", WorkCause::current().apply_to(ending));
        let ended = ending.await.map_err(unavailable)?;
        result.and_then(|outcome| ended.map(|()| outcome).map_err(unavailable))
    }
}

#[async_trait]
impl DeskDriver for PostgresDesk {
    fn dialect(&self) -> Dialect {
        Dialect::Postgres
    }

    async fn run_statements(&self, statements: Vec<Statement>) -> StoreResult<StatementOutcome> {
        let [statement] = statements.as_slice() else {
            return self.run_transaction(&statements).await;
        };
        let pool = if statement.is_long_read { &self.long_read_pool } else { &self.pool };
        let site = site_of_statements(&statements);
        let borrowed = pool.borrow_connection(site, &statement.text.postgres).await;
        let borrowed = borrowed.map_err(unavailable)?;

        // The server works on if the caller leaves, so the connection is not free before the answer.
        let running = async move { run_in_order(borrowed.connection(), &statements).await };
        let running =
            tasks::spawn("postgres.desk_statement", WorkCause::current().apply_to(running));
        running.await.map_err(unavailable)?
    }
}

async fn run_in_order(
    connection: &PostgresConnection,
    statements: &[Statement],
) -> StoreResult<StatementOutcome> {
    let mut answered: Option<StatementOutcome> = None;
    for statement in statements {
        let outcome = statement.check_outcome(run_statement(connection, statement).await?)?;
        if answered.is_none() || statement.is_answer {
            answered = Some(outcome);
        }
    }
    Ok(answered.unwrap_or_default())
}

async fn run_statement(
    connection: &PostgresConnection,
    statement: &Statement,
) -> StoreResult<StatementOutcome> {
    let Statement { text, parameters, .. } = statement;
    // No stored text contains NUL, and PostgreSQL refuses to search for it.
    let has_nul = |value: &Value| matches!(value, Value::Text(text) if text.contains('\0'));
    if text.postgres.starts_with("SELECT") && parameters.iter().any(has_nul) {
        return Ok(StatementOutcome::default());
    }

    let parameters: Vec<_> = parameters.iter().map(|value| value as &(dyn ToSql + Sync)).collect();
    let answer = connection.query_rows_and_count(&text.postgres, &parameters).await;
    let (rows, row_count) = answer.map_err(|failure| match failure {
        StatementError::AlreadyExists(_) => DeskStoreError::Taken(statement.taken_object),
        StatementError::MissingReference(_) => DeskStoreError::Missing("site"),
        other => {
            log_failed_statement(&other);
            unavailable(other)
        }
    })?;
    let rows = rows.iter().map(convert_row).collect::<Result<_, _>>();
    let rows = rows.map_err(|error| DeskStoreError::Damaged(error.to_string()))?;
    Ok(StatementOutcome { rows, row_count })
}

fn convert_row(row: &tokio_postgres::Row) -> Result<Row, tokio_postgres::Error> {
    (0..row.len()).map(|column| row.try_get(column)).collect::<Result<_, _>>().map(Row::new)
}

pub(super) fn unavailable(reason: impl std::fmt::Display) -> DeskStoreError {
    DeskStoreError::Unavailable(reason.to_string())
}

type ConversionResult<T> = Result<T, Box<dyn Error + Sync + Send>>;

impl ToSql for Value {
    fn to_sql(&self, wanted: &Type, out: &mut BytesMut) -> ConversionResult<IsNull> {
        match self {
            Self::Null => Ok(IsNull::Yes),
            Self::Integer(flag) if *wanted == Type::BOOL => (*flag != 0).to_sql(wanted, out),
            Self::Integer(integer) => integer.to_sql_checked(wanted, out),
            Self::Text(text) => text.to_sql_checked(wanted, out),
            Self::Site(site) => site.as_str().to_sql_checked(wanted, out),
            // The binary form of a UUID is its bytes.
            Self::Bytes(bytes) if *wanted == Type::UUID => bytes.to_sql(&Type::BYTEA, out),
            Self::Bytes(bytes) => bytes.to_sql_checked(wanted, out),
            Self::List(values) => values.to_sql_checked(wanted, out),
        }
    }

    fn accepts(_: &Type) -> bool {
        true
    }

    to_sql_checked!();
}

impl FromSql<'_> for Value {
    fn from_sql(stored: &Type, raw: &[u8]) -> ConversionResult<Self> {
        Ok(match *stored {
            Type::BOOL => Self::Integer(bool::from_sql(stored, raw)?.into()),
            Type::INT8 => Self::Integer(i64::from_sql(stored, raw)?),
            Type::TEXT => Self::Text(String::from_sql(stored, raw)?),
            _ => Self::Bytes(raw.to_vec()),
        })
    }

    fn from_sql_null(_: &Type) -> ConversionResult<Self> {
        Ok(Self::Null)
    }

    fn accepts(stored: &Type) -> bool {
        matches!(*stored, Type::BOOL | Type::INT8 | Type::TEXT | Type::BYTEA | Type::UUID)
    }
}

impl DeskDatabase {
    /// Runs the missing migrations.
    pub async fn open_postgres(
        settings: &PostgresSettings,
        schemas: &[Schema],
    ) -> Result<Self, PostgresOpenError> {
        Ok(Self::with_driver(PostgresDesk::open(settings, schemas).await?, schemas))
    }
}
