//! Backups of a data folder, made while its server runs, and restores.
//!
//! A backup is a folder. It contains the two databases, the uploaded files, the encrypted token
//! key, and a manifest. It has neither the encryption key nor the presence group's log. A restored
//! installation founds this group again, so no shard has an epoch in the backup. This module must
//! never write into a folder that contains data, nor over a backup.

mod check;
mod files;
pub(in crate::sqlite) mod fuzzing;
mod make;
mod manifest;
mod restore;
mod target;
#[cfg(test)]
mod tests;

pub use check::check_backup;
pub use make::{ENCRYPTED_TOKEN_KEY_FILE, create_backup, is_data_folder};
pub use manifest::{BackupContentCounts, BackupManifest};
pub use restore::{find_unfinished_restore, restore_backup};
pub(crate) use target::list_local_folder;
pub use target::{BackupTarget, restore_from_bucket};

use rusqlite::ErrorCode::DiskFull;
use std::io;
use std::path::{Path, PathBuf};

/// Why a backup cannot be made or used.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The request cannot work. Nothing was done.
    #[error("{path} {reason}")]
    Usage {
        /// The folder in the request.
        path: PathBuf,
        /// Why it cannot work, as the predicate of `path`.
        reason: &'static str,
    },
    /// The backup was made by a newer version of Frontdesk.
    #[error("{path} has format {found}, this binary supports up to {supported}: update Frontdesk")]
    NewerFormat {
        /// The backup, or a file in it.
        path: PathBuf,
        /// Its format.
        found: u32,
        /// The newest format that this program knows.
        supported: u32,
    },
    /// The content has changed since the backup was written.
    #[error("{path} is damaged: {reason}")]
    Damaged {
        /// The backup, or a file in it.
        path: PathBuf,
        /// How the damage was detected.
        reason: String,
    },
    /// A file cannot be read or written. The incomplete copy was removed.
    #[error("{path}: {source}")]
    File {
        /// In the backup or in the data folder.
        path: PathBuf,
        source: io::Error,
    },
    /// SQLite cannot read or write a file. The incomplete copy was removed.
    #[error("{path}: {source}")]
    Sqlite {
        /// In the backup or in the data folder.
        path: PathBuf,
        source: rusqlite::Error,
    },
}

impl BackupError {
    fn damaged_error(path: &Path, reason: impl Into<String>) -> Self {
        Self::Damaged { path: path.to_owned(), reason: reason.into() }
    }

    /// The place that has run out of space, if that is the cause.
    pub fn full_location(&self) -> Option<&Path> {
        use io::ErrorKind::{QuotaExceeded, StorageFull};
        match self {
            Self::File { path, source } if matches!(source.kind(), StorageFull | QuotaExceeded) => {
                Some(path)
            }
            Self::Sqlite { path, source } if source.sqlite_error_code() == Some(DiskFull) => {
                Some(path)
            }
            _ => None,
        }
    }

    /// Whether the request itself was wrong.
    pub fn is_usage_error(&self) -> bool {
        matches!(self, Self::Usage { .. })
    }
}

/// The tables of the roles that a backup counts or copies, without their columns.
#[cfg(test)]
fn open_test_desk(folder: &frontdesk_store::sqlite::DataFolder) -> crate::desk::DeskDatabase {
    let sql = "CREATE TABLE accounts (id); CREATE TABLE attachments (id); CREATE TABLE audit (id);
        CREATE TABLE subscriptions (name); CREATE TABLE cursors (seq);
        CREATE TABLE stream_positions (read_at);";
    let schemas = [crate::desk::Schema::new("roles", sql)];
    crate::desk::DeskDatabase::open_sqlite(folder, &schemas).unwrap()
}

/// Adds the path to an I/O error.
fn file_error(path: &Path) -> impl FnOnce(io::Error) -> BackupError {
    let path = path.to_owned();
    move |source| BackupError::File { path, source }
}

/// Adds the path to an error of SQLite.
fn database_error(path: &Path) -> impl FnOnce(rusqlite::Error) -> BackupError {
    let path = path.to_owned();
    move |source| BackupError::Sqlite { path, source }
}
