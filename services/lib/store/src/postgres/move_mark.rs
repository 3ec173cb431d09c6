//! Reads the table `data_move`, in which a move from one machine records how far it has come. No
//! process may start on a database that has only a part of the data.

use super::PostgresOpenError;
use super::connection_pool::PostgresConnection;
use super::error::{StatementError, to_unreachable_error};

const HAS_MARK: &str = "SELECT to_regclass('data_move') IS NOT NULL";

const SELECT_MARK: &str = "SELECT source_hash, bucket_url, is_complete FROM data_move";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MoveStage {
    NotBegun,
    Unfinished,
    Complete,
}

/// A repeated move must have the same.
pub struct MoveIdentity {
    pub source_hash: String,
    /// Empty if the files go into the database.
    pub bucket_url: String,
}

pub async fn reject_unfinished_move(
    connection: &PostgresConnection,
) -> Result<(), PostgresOpenError> {
    match read_mark(connection).await.map_err(to_unreachable_error)? {
        Some((_, MoveStage::Unfinished)) => Err(PostgresOpenError::UnfinishedMove),
        _ => Ok(()),
    }
}

pub async fn read_mark(
    connection: &PostgresConnection,
) -> Result<Option<(MoveIdentity, MoveStage)>, StatementError> {
    if connection.query_text_unprepared(HAS_MARK).await? != "t" {
        return Ok(None);
    }
    let rows = connection.query_rows(SELECT_MARK, &[]).await?;
    Ok(rows.first().map(|row| {
        let identity = MoveIdentity { source_hash: row.get(0), bucket_url: row.get(1) };
        let is_complete: bool = row.get(2);
        (identity, if is_complete { MoveStage::Complete } else { MoveStage::Unfinished })
    }))
}
