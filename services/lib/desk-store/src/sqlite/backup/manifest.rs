//! The manifest of a backup. New versions may add fields but never remove one.

use super::{BackupError, database_error};
use crate::sqlite::desk;
use frontdesk_core::format::DataFormat;
use frontdesk_core::time::Timestamp;
use frontdesk_store::sqlite::journal;
use frontdesk_store::sqlite::journal::schema::JOURNAL_FILE_NAME;
use rusqlite::{Connection, OpenFlags};
use serde::{Deserialize, Serialize};
use std::path::Path;

pub(super) const MANIFEST_FILE_NAME: &str = "manifest.json";
/// Rises when an older program must not restore newer backups.
pub(super) const BACKUP_FORMAT: u32 = 1;

/// The contents of a backup, with checksums.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupManifest {
    pub format: u32,
    /// The version of Frontdesk that made the backup.
    pub frontdesk_version: String,
    pub created_at: Timestamp,
    pub journal_format: u32,
    pub desk_format: u32,
    pub contents: BackupContentCounts,
    /// All files except the manifest, by path.
    pub files: Vec<ManifestFileEntry>,
}

/// The amount of data in a backup.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupContentCounts {
    pub conversations: u64,
    pub events: u64,
    pub sites: u64,
    pub accounts: u64,
    /// Uploaded files that the desk knows.
    pub attachments: u64,
    pub audit_entries: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ManifestFileEntry {
    /// Path within the backup.
    pub path: String,
    pub size_bytes: u64,
    /// SHA-256 of the content, in hexadecimal.
    pub sha256: String,
}

/// The contents and formats of the two databases in a backup.
pub(super) struct BackupDatabaseInfo {
    pub(super) journal_format: u32,
    pub(super) desk_format: u32,
    pub(super) contents: BackupContentCounts,
}

impl BackupDatabaseInfo {
    /// Reads the databases and writes nothing.
    pub(super) fn inspect_databases(backup: &Path) -> Result<Self, BackupError> {
        let (journal, journal_format) = open_verified_database(&backup.join(JOURNAL_FILE_NAME))?;
        let (desk, desk_format) = open_verified_database(&backup.join(desk::DESK_FILE_NAME))?;
        let count = |connection: &Connection, table: &str| -> rusqlite::Result<u64> {
            let rows = connection
                .query_row(&format!("SELECT count(*) FROM {table}"), [], |r| r.get::<_, i64>(0))?;
            Ok(rows.unsigned_abs())
        };
        let in_journal = backup.join(JOURNAL_FILE_NAME);
        let in_desk = backup.join(desk::DESK_FILE_NAME);
        let contents = BackupContentCounts {
            conversations: count(&journal, "conversations").map_err(database_error(&in_journal))?,
            events: journal::count_events(&journal).map_err(database_error(&in_journal))?,
            sites: count(&desk, "sites").map_err(database_error(&in_desk))?,
            accounts: count(&desk, "accounts").map_err(database_error(&in_desk))?,
            attachments: count(&desk, "attachments").map_err(database_error(&in_desk))?,
            audit_entries: count(&desk, "audit").map_err(database_error(&in_desk))?,
        };
        Ok(Self { journal_format, desk_format, contents })
    }
}

/// Opens a copy for reading. It must be complete and not newer than this program.
fn open_verified_database(path: &Path) -> Result<(Connection, u32), BackupError> {
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = Connection::open_with_flags(path, flags).map_err(database_error(path))?;
    let found: u32 = connection
        .pragma_query_value(None, "user_version", |row| row.get(0))
        .map_err(database_error(path))?;
    let DataFormat(supported) = DataFormat::NEWEST;
    if found > supported {
        return Err(BackupError::NewerFormat { path: path.to_owned(), found, supported });
    }

    let verdict: String = connection
        .pragma_query_value(None, "quick_check", |row| row.get(0))
        .map_err(database_error(path))?;
    if verdict != "ok" {
        return Err(BackupError::damaged_error(path, verdict));
    }
    Ok((connection, found))
}
