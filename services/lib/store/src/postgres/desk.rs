//! Runs the desk's statements on PostgreSQL. Single statements share a few connections. A
//! transaction has a connection to itself.

use super::connection_pool::{PostgresConnection, PostgresPool};
use super::error::{PostgresOpenError, StatementError};
use super::schema_migration::migrate_schemas;
use super::settings::PostgresSettings;
use crate::desk::{
    DeskDriver, DeskStoreError, Row, SHARED_SCHEMAS, Schema, Statement, StatementOutcome,
    StoreResult, Value,
};
use async_trait::async_trait;
use bytes::BytesMut;
use std::error::Error;
use tokio::sync::Mutex;
use tokio::time::timeout;
use tokio_postgres::types::{FromSql, IsNull, ToSql, Type, to_sql_checked};

/// The desk makes few requests.
const DESK_CONNECTIONS: u8 = 2;

/// Each connection opens when it is first used.
pub(crate) struct PostgresDesk {
    settings: PostgresSettings,
    pub(super) pool: PostgresPool,
    long_read_pool: PostgresPool,
    /// Transactions queue for it. Each takes it out, so a cancelled one closes it and is undone.
    transaction_connection: Mutex<Option<PostgresConnection>>,
    pub(super) index_writer_pool: PostgresPool,
    pub(super) index_reader_pool: PostgresPool,
}

impl PostgresDesk {
    pub(crate) async fn open(
        settings: &PostgresSettings,
        schemas: &[Schema],
    ) -> Result<Self, PostgresOpenError> {
        migrate_schemas(settings, &[SHARED_SCHEMAS, schemas].concat()).await?;
        Ok(Self {
            settings: settings.clone(),
            pool: PostgresPool::new(settings, DESK_CONNECTIONS)?,
            long_read_pool: PostgresPool::new(settings, 1)?,
            transaction_connection: Mutex::default(),
            index_writer_pool: PostgresPool::new(settings, 1)?,
            index_reader_pool: PostgresPool::new(settings, 2)?,
        })
    }

    async fn run_transaction(&self, statements: &[Statement]) -> StoreResult<StatementOutcome> {
        let turn = timeout(self.settings.answer_timeout(), self.transaction_connection.lock());
        let mut idle = turn.await.map_err(|_| unavailable("other transactions take too long"))?;
        let connection = match idle.take().filter(PostgresConnection::is_open) {
            Some(connection) => connection,
            None => self.pool.open_separate_connection().await.map_err(unavailable)?,
        };
        connection.query_rows("BEGIN", &[]).await.map_err(unavailable)?;
        let result = run_in_order(&connection, statements).await;
        let end = if result.is_ok() { "COMMIT" } else { "ROLLBACK" };
        let ended = connection.query_rows(end, &[]).await;
        *idle = ended.is_ok().then_some(connection);
        result.and_then(|outcome| ended.map(|_| outcome).map_err(unavailable))
    }
}

#[async_trait]
impl DeskDriver for PostgresDesk {
    async fn run_statements(&self, statements: Vec<Statement>) -> StoreResult<StatementOutcome> {
        let [statement] = statements.as_slice() else {
            return self.run_transaction(&statements).await;
        };
        let pool = if statement.is_long_read { &self.long_read_pool } else { &self.pool };
        let connection = pool.get_or_open_any_connection().await.map_err(unavailable)?;
        run_in_order(&connection, &statements).await
    }
}

async fn run_in_order(
    connection: &PostgresConnection,
    statements: &[Statement],
) -> StoreResult<StatementOutcome> {
    let mut first_outcome = None;
    for statement in statements {
        let outcome = statement.check_outcome(run_statement(connection, statement).await?)?;
        first_outcome.get_or_insert(outcome);
    }
    Ok(first_outcome.unwrap_or_default())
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
        other => unavailable(other),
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
