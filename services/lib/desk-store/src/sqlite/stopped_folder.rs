//! Reads the data folder of a stopped server. It must never change or create a file there, not even
//! the index of SQLite's log.

use super::desk::DESK_FILE_NAME;
use super::search_index_file::{SEARCH_FILE_NAME, SEARCH_FORMAT};
use crate::attachments::{ATTACHMENTS_FOLDER, LocalAttachments};
use crate::desk::{SHARED_SCHEMAS, Schema};
use frontdesk_core::ids::{AttachmentId, SiteId};
use frontdesk_store::sqlite::error::invalid_column_error;
use frontdesk_store::sqlite::journal::schema::{JOURNAL_FILE_NAME, JOURNAL_FORMAT};
use frontdesk_store::sqlite::migration::has_exactly_these_migrations;
use frontdesk_store::sqlite::{DataFolder, SqliteOpenError};
use percent_encoding::{NON_ALPHANUMERIC, percent_encode};
use ring::digest::{Context, SHA256};
use rusqlite::config::DbConfig;
use rusqlite::{Connection, OpenFlags};
use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, ErrorKind};
use std::path::{Path, PathBuf};
use uuid::Uuid;

const READ_BUFFER_BYTES: usize = 256 * 1024;
const SELECT_COMPLETE_UPLOADS: &str =
    "SELECT site, id, size FROM attachments WHERE state NOT IN ('pending', 'discarded')";

/// No server can start in the folder while this exists. All its functions block.
pub struct StoppedFolder {
    pub(crate) journal: Connection,
    pub(crate) desk: Connection,
    /// The courier rebuilds a missing index.
    pub(crate) search: Option<Connection>,
    pub(crate) schemas_of_roles: Vec<Schema>,
    pub(crate) folder: DataFolder,
}

impl StoppedFolder {
    /// Rejects the files of another version, whose tables this program might not know.
    pub fn open(path: &Path, schemas_of_roles: &[Schema]) -> Result<Self, SqliteOpenError> {
        let folder = DataFolder::lock_for_reading(path)?;
        let desk_schemas = [SHARED_SCHEMAS, schemas_of_roles].concat();
        let search_path = Some(path.join(SEARCH_FILE_NAME)).filter(|file| file.exists());
        Ok(Self {
            journal: open_current_file(path.join(JOURNAL_FILE_NAME), JOURNAL_FORMAT.schemas)?,
            desk: open_current_file(path.join(DESK_FILE_NAME), &desk_schemas)?,
            search: search_path
                .map(|file| open_current_file(file, SEARCH_FORMAT.schemas))
                .transpose()?,
            schemas_of_roles: schemas_of_roles.to_vec(),
            folder,
        })
    }

    /// The uploads whose file is missing, or has another size than its row.
    pub fn list_damaged_files(&self) -> rusqlite::Result<Vec<PathBuf>> {
        let files = LocalAttachments::for_reading(self.folder.path().join(ATTACHMENTS_FOLDER));
        let mut select = self.desk.prepare(SELECT_COMPLETE_UPLOADS)?;
        let mut rows = select.query([])?;

        let mut damaged = Vec::new();
        while let Some(row) = rows.next()? {
            let site = row.get::<_, String>(0)?.parse::<SiteId>();
            let site = site.map_err(|error| invalid_column_error(0, error))?;
            let path =
                files.file_path(&site, AttachmentId::from_uuid(Uuid::from_bytes(row.get(1)?)));
            let size: i64 = row.get(2)?;
            if !fs::metadata(&path).is_ok_and(|file| file.len() == size.unsigned_abs()) {
                damaged.push(path);
            }
        }
        Ok(damaged)
    }

    /// Changes with any commit, and so also with an upload. A copy of the folder has the same hash.
    pub(crate) fn hash_databases(&self) -> Result<String, SqliteOpenError> {
        let mut hash = Context::new(&SHA256);
        for name in [JOURNAL_FILE_NAME, DESK_FILE_NAME, SEARCH_FILE_NAME] {
            let database = self.folder.path().join(name);
            for path in [log_path(&database), database] {
                add_file_to_hash(&path, &mut hash)
                    .map_err(|source| SqliteOpenError::Folder { path, source })?;
            }
        }
        Ok(hash.finish().as_ref().iter().map(|byte| format!("{byte:02x}")).collect())
    }
}

pub(super) fn log_path(database: &Path) -> PathBuf {
    database.with_extension("db-wal")
}

/// A missing file counts as empty.
fn add_file_to_hash(path: &Path, hash: &mut Context) -> io::Result<()> {
    let mut reader = match File::open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        file => BufReader::with_capacity(READ_BUFFER_BYTES, file?),
    };
    while !reader.fill_buf()?.is_empty() {
        hash.update(reader.buffer());
        let length = reader.buffer().len();
        reader.consume(length);
    }
    Ok(())
}

fn open_current_file(path: PathBuf, schemas: &[Schema]) -> Result<Connection, SqliteOpenError> {
    let connection = open_without_writing(&path)
        .map_err(|source| SqliteOpenError::Sqlite { path: path.clone(), source })?;
    if !has_exactly_these_migrations(&connection, &path, schemas)? {
        return Err(SqliteOpenError::OtherVersion { path });
    }
    Ok(connection)
}

/// Even a read-only connection creates the log and writes its index. An exclusive one keeps the
/// index in memory, and `unix-none` grants that lock to a reader. `immutable` would ignore the log.
fn open_without_writing(path: &Path) -> rusqlite::Result<Connection> {
    let has_log = fs::metadata(log_path(path)).is_ok_and(|log| log.len() > 0);
    let access = if has_log { "vfs=unix-none" } else { "immutable=1" };
    let name = percent_encode(path.as_os_str().as_encoded_bytes(), NON_ALPHANUMERIC);
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY
        | OpenFlags::SQLITE_OPEN_URI
        | OpenFlags::SQLITE_OPEN_NO_MUTEX;

    let connection = Connection::open_with_flags(format!("file:{name}?{access}"), flags)?;
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, true)?;
    connection.pragma_update_and_check(None, "locking_mode", "exclusive", |_| Ok(()))?;
    Ok(connection)
}
