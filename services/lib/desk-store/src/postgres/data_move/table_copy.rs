//! Fills one table with a single binary `COPY`, and compares it with the source. The checksum is the
//! sum of the rows' hashes, so it needs no order. PostgreSQL computes its side from the stored rows.

use super::MoveError;
use super::moved_part::MovedPart;
use super::target_database::STATEMENT_TIMEOUT_MS;
use bytes::Bytes;
use frontdesk_core::ids::ConversationId;
use frontdesk_store::postgres::connection_pool::PostgresConnection;
use frontdesk_store::postgres::journal::shard_column_of_conversation;
use futures::SinkExt as _;
use rusqlite::types::ValueRef;
use sha2::{Digest as _, Sha256};
use std::pin::Pin;
use std::time::Duration;
use tokio_postgres::CopyInSink;
use tokio_postgres::types::Type;
use uuid::Uuid;

const SELECT_COLUMNS: &str = "SELECT attname::text, atttypid FROM pg_attribute
    WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped ORDER BY attnum";
const COPY_HEADER: &[u8] = b"PGCOPY\n\xff\r\n\0\0\0\0\0\0\0\0\0";
const COPY_TRAILER: [u8; 2] = (-1_i16).to_be_bytes();
const NULL_LENGTH: i32 = -1;
const SEND_BYTES: usize = 256 * 1024;
const SEND_TIMEOUT: Duration = Duration::from_secs(600);
/// The server checks all references of a table at its end.
const COMMIT_TIMEOUT: Duration = Duration::from_millis(STATEMENT_TIMEOUT_MS);

pub(super) struct TableCopy<'a> {
    connection: &'a PostgresConnection,
    table: &'a str,
    columns: Vec<(String, Type)>,
    /// `None` if an earlier attempt has filled the table.
    sink: Option<Pin<Box<CopyInSink<Bytes>>>>,
    unsent: Vec<u8>,
    /// The current row as `record_send` returns it: as in `COPY`, but with the types.
    record: Vec<u8>,
    count: u64,
    checksum: i128,
}

impl<'a> TableCopy<'a> {
    pub(super) async fn begin(
        connection: &'a PostgresConnection,
        table: &'a str,
    ) -> Result<Self, MoveError> {
        let rows = connection.query_rows(SELECT_COLUMNS, &[&table]).await?;
        let columns = rows
            .iter()
            .map(|row| (row.get(0), Type::from_oid(row.get(1)).unwrap_or(Type::UNKNOWN)))
            .collect();

        let has_rows = format!("SELECT EXISTS (TABLE {table})");
        let mut sink = None;
        if connection.query_text_unprepared(&has_rows).await? != "t" {
            let copy = format!("COPY {table} FROM STDIN (FORMAT binary)");
            sink = Some(Box::pin(connection.begin_copy(&copy).await?));
        }
        let unsent = COPY_HEADER.to_vec();
        Ok(Self {
            connection,
            table,
            columns,
            sink,
            unsent,
            record: Vec::new(),
            count: 0,
            checksum: 0,
        })
    }

    pub(super) fn column_names(&self) -> impl Iterator<Item = &str> {
        self.columns.iter().map(|(name, _)| name.as_str())
    }

    /// `value_at` takes a position in `column_names`.
    pub(super) async fn add_row<'v>(
        &mut self,
        value_at: impl Fn(usize) -> Option<ValueRef<'v>>,
    ) -> Result<(), MoveError> {
        self.unsent.extend_from_slice(&(self.columns.len() as i16).to_be_bytes());
        self.record.clear();
        self.record.extend_from_slice(&(self.columns.len() as i32).to_be_bytes());
        for (index, (name, column_type)) in self.columns.iter().enumerate() {
            let start = self.unsent.len();
            if value_at(index)
                .and_then(|value| encode_field(&mut self.unsent, column_type, value))
                .is_none()
            {
                return Err(MoveError::WrongType {
                    table: self.table.into(),
                    column: name.clone(),
                });
            }
            self.record.extend_from_slice(&column_type.oid().to_be_bytes());
            self.record.extend_from_slice(&self.unsent[start..]);
        }

        let mut hash = [0; 8];
        hash.copy_from_slice(&Sha256::digest(&self.record)[..8]);
        self.checksum += i128::from(i64::from_be_bytes(hash));
        self.count += 1;
        if self.unsent.len() >= SEND_BYTES {
            self.send_rows().await?;
        }
        Ok(())
    }

    async fn send_rows(&mut self) -> Result<(), MoveError> {
        let rows = Bytes::from(std::mem::take(&mut self.unsent));
        let Some(sink) = &mut self.sink else { return Ok(()) };
        Ok(self.connection.await_answer(SEND_TIMEOUT, sink.send(rows)).await?)
    }

    pub(super) async fn commit_and_compare(mut self) -> Result<MovedPart, MoveError> {
        self.unsent.extend_from_slice(&COPY_TRAILER);
        self.send_rows().await?;
        let copied = match self.sink.take() {
            Some(mut sink) => {
                self.connection.await_answer(COMMIT_TIMEOUT, sink.as_mut().finish()).await?
            }
            None => 0,
        };

        let Self { connection, table, count, checksum, .. } = self;
        let expected = format!("{count} rows and checksum {checksum}");
        let summarize = format!(
            "SELECT count(*) || ' rows and checksum ' || coalesce(sum(
                ('x' || encode(substr(sha256(record_send(stored.*)), 1, 8), 'hex'))::bit(64)::bigint
            ), 0) FROM {table} stored"
        );
        let found = connection.query_text_unprepared(&summarize).await?;
        if found != expected {
            return Err(MoveError::CopyDiffers { part: format!("table {table}"), expected, found });
        }

        // The cluster keeps its first plans. They must not assume that a table stays empty.
        if count > 0 {
            connection.execute_sql_batch_within(&format!("ANALYZE {table}"), SEND_TIMEOUT).await?;
        }
        Ok(MovedPart { name: table.into(), count, copied })
    }
}

/// `None` if the column cannot hold the value. SQLite allows any value in any column.
fn encode_field(out: &mut Vec<u8>, column_type: &Type, value: ValueRef<'_>) -> Option<()> {
    match (column_type, value) {
        (_, ValueRef::Null) => out.extend_from_slice(&NULL_LENGTH.to_be_bytes()),
        (&Type::INT8, ValueRef::Integer(number)) => put_field(out, &number.to_be_bytes()),
        (&Type::BOOL, ValueRef::Integer(flag)) => put_field(out, &[u8::from(flag != 0)]),
        (&Type::UUID | &Type::BYTEA, ValueRef::Blob(bytes)) => put_field(out, bytes),
        // PostgreSQL cannot store NUL, and one such text must not bind a team to SQLite for ever.
        (&Type::TEXT, ValueRef::Text(text)) if text.contains(&0) => {
            put_field(out, String::from_utf8_lossy(text).replace('\0', "\u{fffd}").as_bytes());
        }
        (&Type::TEXT | &Type::BYTEA, ValueRef::Text(text)) => put_field(out, text),
        (&Type::INT2, ValueRef::Integer(code)) => {
            put_field(out, &i16::try_from(code).ok()?.to_be_bytes());
        }
        // The column `shard` is given the conversation.
        (&Type::INT2, ValueRef::Blob(id)) => {
            let conversation = ConversationId::from_uuid(Uuid::from_slice(id).ok()?);
            put_field(out, &shard_column_of_conversation(conversation).to_be_bytes());
        }
        (&Type::INT8_ARRAY, ValueRef::Blob(terms)) => put_field(out, &encode_search_terms(terms)),
        _ => return None,
    }
    Some(())
}

fn put_field(out: &mut Vec<u8>, bytes: &[u8]) {
    out.extend_from_slice(&(bytes.len() as i32).to_be_bytes());
    out.extend_from_slice(bytes);
}

/// An array begins with its dimensions, a flag for NULLs, its type, and each dimension's length and
/// first index. SQLite's terms are already big-endian.
fn encode_search_terms(packed: &[u8]) -> Vec<u8> {
    let (terms, _) = packed.as_chunks::<8>();
    let header = match terms.len() {
        0 => vec![0, 0, Type::INT8.oid()],
        length => vec![1, 0, Type::INT8.oid(), length as u32, 1],
    };
    let mut array: Vec<u8> = header.into_iter().flat_map(u32::to_be_bytes).collect();
    for term in terms {
        put_field(&mut array, term);
    }
    array
}
