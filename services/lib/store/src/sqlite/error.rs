//! Errors of opening a file, and the meaning of SQLite's error codes.

use crate::migrations::MigrationError;
use rusqlite::ErrorCode;
use std::path::PathBuf;

/// Why the data folder or a file in it could not be opened. Another attempt does not help: an
/// operator must act.
#[derive(Debug, thiserror::Error)]
pub enum SqliteOpenError {
    /// The folder cannot be created or written.
    #[error("cannot use data folder {path}: {source}")]
    Folder {
        /// The folder, or the file in it.
        path: PathBuf,
        source: std::io::Error,
    },
    /// Another process uses the folder.
    #[error("data folder {path} is in use by another process")]
    InUse {
        /// The locked folder.
        path: PathBuf,
    },
    #[error("{path}: {source}")]
    Migration { path: PathBuf, source: MigrationError },
    #[error(
        "another version has written {path}: use that version, or run the server once with this one"
    )]
    OtherVersion { path: PathBuf },
    #[error("{path} {reason}: restore a backup")]
    LostData { path: PathBuf, reason: &'static str },
    /// SQLite cannot use the file.
    #[error("cannot use database {path}: {source}")]
    Sqlite {
        /// A file in the data folder.
        path: PathBuf,
        source: rusqlite::Error,
    },
}

/// Whether the stored data caused the error, so that another attempt cannot help.
pub fn is_data_corruption(error: &rusqlite::Error) -> bool {
    use rusqlite::Error as E;
    match error {
        E::SqliteFailure(e, _) => {
            matches!(e.code, ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase)
        }
        E::FromSqlConversionFailure(..)
        | E::IntegralValueOutOfRange(..)
        | E::InvalidColumnType(..)
        | E::Utf8Error(..) => true,
        _ => false,
    }
}

/// Whether a failed COMMIT certainly left nothing that recovery after a crash could treat as
/// committed. A full disk is detected while the last frame is written, so its checksum cannot be
/// valid. After a failed sync it may be.
pub(super) fn is_certainly_not_committed(error: &rusqlite::Error) -> bool {
    matches!(
        error.sqlite_error_code(),
        Some(
            ErrorCode::DiskFull
                | ErrorCode::DatabaseBusy
                | ErrorCode::DatabaseLocked
                | ErrorCode::ConstraintViolation
                | ErrorCode::ReadOnly
                | ErrorCode::OutOfMemory
        )
    )
}

/// An error for a stored value that cannot be read.
pub fn invalid_column_error(
    column: usize,
    error: impl std::error::Error + Send + Sync + 'static,
) -> rusqlite::Error {
    rusqlite::Error::FromSqlConversionFailure(column, rusqlite::types::Type::Text, Box::new(error))
}

#[cfg(test)]
mod tests {
    use super::*;
    use rusqlite::ffi;

    fn sqlite_failure(code: i32) -> rusqlite::Error {
        rusqlite::Error::SqliteFailure(ffi::Error::new(code), None)
    }

    #[test]
    fn full_disk_is_uncommitted_but_failed_sync_is_uncertain() {
        assert!(is_certainly_not_committed(&sqlite_failure(ffi::SQLITE_FULL)));
        assert!(!is_certainly_not_committed(&sqlite_failure(ffi::SQLITE_IOERR_FSYNC)));
        assert!(!is_certainly_not_committed(&sqlite_failure(ffi::SQLITE_IOERR_WRITE)));
    }

    #[test]
    fn corruption_differs_from_temporary_errors() {
        assert!(is_data_corruption(&sqlite_failure(ffi::SQLITE_CORRUPT)));
        assert!(is_data_corruption(&rusqlite::Error::IntegralValueOutOfRange(0, -1)));
        assert!(!is_data_corruption(&sqlite_failure(ffi::SQLITE_BUSY)));
    }
}
