//! The reasons why a move stops, each with the operator's next step.

use crate::attachments::AttachmentError;
use crate::desk::DeskStoreError;
use crate::s3::S3SettingsError;
use frontdesk_store::postgres::PostgresOpenError;
use frontdesk_store::postgres::error::StatementError;
use frontdesk_store::sqlite::SqliteOpenError;
use std::io;
use std::path::PathBuf;

#[derive(Debug, thiserror::Error)]
pub enum MoveError {
    #[error(transparent)]
    OpenSource(#[from] SqliteOpenError),
    #[error(transparent)]
    OpenDatabase(#[from] PostgresOpenError),
    #[error(transparent)]
    OpenBucket(#[from] S3SettingsError),
    #[error(transparent)]
    Desk(#[from] DeskStoreError),
    #[error(
        "the database of {setting} is not empty, it has the table {table}: create a new database, \
         and start the cluster only after the move"
    )]
    DatabaseNotEmpty { setting: &'static str, table: String },
    #[error("{0} is not empty: empty it, or choose another attachments.s3.prefix")]
    BucketNotEmpty(String),
    #[error("the database of {0} cannot store all characters: create it with ENCODING 'UTF8'")]
    NarrowEncoding(&'static str),
    #[error("cannot list the bucket of attachments.s3: {0}")]
    ListBucket(io::Error),
    #[error(
        "another move is writing to the database of {0}: wait until it ends, or remove a \
         postgres.desk_url that names the same database as postgres.url"
    )]
    AlreadyRunning(&'static str),
    #[error(
        "the data folder has changed since the move into this database began, or is another one: \
         move again into a new database and an empty bucket"
    )]
    SourceChanged,
    #[error("{0} has changed since the move into this database began: change it back")]
    TargetChanged(&'static str),
    #[error(
        "{part} differs from its source, with {found} instead of {expected}: move again into a \
         new database and an empty bucket"
    )]
    CopyDiffers { part: String, expected: String, found: String },
    #[error("cannot read a database in the data folder: {0}")]
    ReadDatabase(#[from] rusqlite::Error),
    #[error("the data folder is damaged: {table}.{column} has a value of the wrong type")]
    WrongType { table: String, column: String },
    #[error("cannot read {path}: {source}")]
    ReadFile { path: PathBuf, source: io::Error },
    #[error("{0} is not an uploaded file: take it out of the data folder, and repeat the command")]
    ForeignFile(PathBuf),
    #[error("cannot copy {path} ({source}): repeat the command to continue")]
    CopyFile { path: PathBuf, source: AttachmentError },
    #[error("PostgreSQL has failed ({0}): repeat the command to continue")]
    Statement(String),
}

impl From<StatementError> for MoveError {
    fn from(error: StatementError) -> Self {
        Self::Statement(error.to_string())
    }
}
