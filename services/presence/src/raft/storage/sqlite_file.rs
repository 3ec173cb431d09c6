//! The tables and statements of a voter's SQLite file. All functions block, so only the writer's
//! thread may call them.

use crate::raft::encoding::{decode_json, encode_json};
use crate::raft::types::{LogId, RaftEntry, RaftSnapshotMeta, SnapshotBytes, Vote};
use frontdesk_core::format::DataFormat;
use rusqlite::{Connection, OptionalExtension as _, params};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;

/// Entries loaded into memory at the start; see `log_store::MAX_CACHED_ENTRIES`.
const MAX_PRELOADED_ENTRIES: u64 = super::sqlite_file::MAX_CACHED_ENTRIES as u64;
/// After a purge, each transaction deletes this many rows more than it appends. Every waiting
/// proposal is delayed by that work, so the steps are small.
const EXTRA_PURGED_ROWS_PER_COMMIT: u64 = 64;

const SCHEMA: &str = "
    CREATE TABLE log (idx INTEGER PRIMARY KEY, entry BLOB NOT NULL);
    CREATE TABLE meta (key TEXT PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;
    CREATE TABLE snapshot (
        id INTEGER PRIMARY KEY CHECK (id = 1),
        idx INTEGER NOT NULL,
        meta BLOB NOT NULL,
        data BLOB NOT NULL
    );
";

/// Entries kept in memory: 8 MB at about 500 bytes each. Followers that are further behind are
/// served from the file.
pub(super) const MAX_CACHED_ENTRIES: usize = 16_384;

/// One change to write. It can be repeated after a failed transaction.
pub(super) enum StorageChange {
    /// Encoded entries after the last one.
    Append(Vec<(u64, Vec<u8>)>),
    Vote(Vote),
    /// Deletes all entries after this index; `None` deletes all.
    Truncate(Option<u64>),
    /// Stores a snapshot unless a newer one exists.
    Snapshot(RaftSnapshotMeta, SnapshotBytes),
    /// The last entry known to be committed.
    Committed(LogId),
    /// Entries up to this one are no longer part of the log.
    Purged(LogId),
    /// Raises the format that a program must know to open the file.
    Format(DataFormat),
}

/// The log's state when the file was opened.
#[derive(Default)]
pub(super) struct CachedLog {
    pub(super) vote: Option<Vote>,
    pub(super) committed: Option<LogId>,
    pub(super) purged_upto: Option<LogId>,
    /// The last entries of the log.
    pub(super) last_entries: BTreeMap<u64, RaftEntry>,
}

pub(super) struct RaftFile {
    db: Connection,
    /// Purged rows up to this index may still have to be deleted.
    rows_to_purge_upto: Option<u64>,
}

impl RaftFile {
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        let db = Connection::open(path).map_err(sqlite_to_io_error)?;
        configure_connection(&db).map_err(sqlite_to_io_error)?;
        match read_file_format(&db).map_err(sqlite_to_io_error)? {
            DataFormat(0) => db
                .execute_batch(&format!("BEGIN;{SCHEMA}PRAGMA user_version = 1;COMMIT;"))
                .map_err(sqlite_to_io_error)?,
            format => format
                .check_is_known()
                .map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?,
        }
        Ok(Self { db, rows_to_purge_upto: None })
    }

    /// Loads everything except the snapshot.
    pub(super) fn load_cached_log(&mut self) -> io::Result<CachedLog> {
        let purged_upto: Option<LogId> = self.read_meta("purged")?;
        self.rows_to_purge_upto = purged_upto.map(|id| id.index);
        let first = purged_upto.map_or(0, |id| id.index + 1);
        let last: Option<i64> = self
            .db
            .query_row("SELECT MAX(idx) FROM log", [], |row| row.get(0))
            .map_err(sqlite_to_io_error)?;
        let end = last.map_or(0, |last| last.unsigned_abs() + 1);
        let start = first.max(end.saturating_sub(MAX_PRELOADED_ENTRIES));
        let last_entries = self.read_entries(start, u64::MAX)?;
        Ok(CachedLog {
            vote: self.read_meta("vote")?,
            committed: self.read_meta("committed")?,
            purged_upto,
            last_entries: last_entries
                .into_iter()
                .map(|entry| (entry.log_id.index, entry))
                .collect(),
        })
    }

    /// Entries from `start` (inclusive) to `end` (exclusive), in order.
    pub(super) fn read_entries(&self, start: u64, end: u64) -> io::Result<Vec<RaftEntry>> {
        let mut select = self
            .db
            .prepare_cached("SELECT entry FROM log WHERE idx >= ?1 AND idx < ?2 ORDER BY idx")
            .map_err(sqlite_to_io_error)?;
        let rows = select
            .query_map(params![index_to_sql_integer(start), index_to_sql_integer(end)], |row| {
                row.get::<_, Vec<u8>>(0)
            })
            .map_err(sqlite_to_io_error)?;
        rows.map(|row| decode_json(&row.map_err(sqlite_to_io_error)?)).collect()
    }

    pub(super) fn read_snapshot(&self) -> io::Result<Option<(RaftSnapshotMeta, SnapshotBytes)>> {
        let row: Option<(Vec<u8>, Vec<u8>)> = self
            .db
            .query_row("SELECT meta, data FROM snapshot", [], |r| Ok((r.get(0)?, r.get(1)?)))
            .optional()
            .map_err(sqlite_to_io_error)?;
        row.map(|(meta, data)| Ok((decode_json(&meta)?, data.into()))).transpose()
    }

    /// Writes all of `changes` in one durable transaction, or none of them.
    pub(super) fn commit_changes<'a>(
        &mut self,
        changes: impl Iterator<Item = &'a StorageChange>,
    ) -> io::Result<()> {
        let transaction = self.db.transaction().map_err(sqlite_to_io_error)?;
        let mut rows_to_purge_upto = self.rows_to_purge_upto;
        let mut max_purged_rows = EXTRA_PURGED_ROWS_PER_COMMIT;
        for change in changes {
            match change {
                StorageChange::Purged(id) => {
                    rows_to_purge_upto = rows_to_purge_upto.max(Some(id.index));
                }
                StorageChange::Append(entries) => max_purged_rows += entries.len() as u64,
                _ => {}
            }
            write_change(&transaction, change)?;
        }

        if let Some(upto) = rows_to_purge_upto {
            let deleted = delete_purged_rows(&transaction, upto, max_purged_rows)
                .map_err(sqlite_to_io_error)?;
            rows_to_purge_upto = (deleted > 0).then_some(upto);
        }
        transaction.commit().map_err(sqlite_to_io_error)?;
        self.rows_to_purge_upto = rows_to_purge_upto;
        Ok(())
    }

    fn read_meta<T: serde::de::DeserializeOwned>(&self, key: &str) -> io::Result<Option<T>> {
        let value: Option<Vec<u8>> = self
            .db
            .query_row("SELECT value FROM meta WHERE key = ?1", [key], |row| row.get(0))
            .optional()
            .map_err(sqlite_to_io_error)?;
        value.map(|bytes| decode_json(&bytes)).transpose()
    }
}

fn configure_connection(db: &Connection) -> rusqlite::Result<()> {
    db.pragma_update(None, "journal_mode", "WAL")?;
    // An acknowledged write must be on stable storage: Raft relies on this for votes and log
    // entries.
    db.pragma_update(None, "synchronous", "FULL")?;
    db.pragma_update(None, "locking_mode", "EXCLUSIVE")?;
    Ok(())
}

/// 0 for a new file.
fn read_file_format(db: &Connection) -> rusqlite::Result<DataFormat> {
    db.query_row("PRAGMA user_version", [], |row| row.get(0)).map(DataFormat)
}

fn write_change(db: &Connection, change: &StorageChange) -> io::Result<()> {
    match change {
        StorageChange::Append(entries) => {
            let mut insert = db
                .prepare_cached("INSERT OR REPLACE INTO log (idx, entry) VALUES (?1, ?2)")
                .map_err(sqlite_to_io_error)?;
            for (index, entry) in entries {
                insert
                    .execute(params![index_to_sql_integer(*index), entry])
                    .map_err(sqlite_to_io_error)?;
            }
            Ok(())
        }
        StorageChange::Vote(vote) => write_meta(db, "vote", &encode_json(vote)?),
        StorageChange::Committed(id) => write_meta(db, "committed", &encode_json(id)?),
        StorageChange::Purged(id) => write_meta(db, "purged", &encode_json(id)?),
        StorageChange::Format(format) => read_file_format(db)
            .and_then(|stored| db.pragma_update(None, "user_version", stored.max(*format).0))
            .map_err(sqlite_to_io_error),
        StorageChange::Truncate(after) => {
            let first_deleted = after.map_or(0, |index| index + 1);
            db.execute("DELETE FROM log WHERE idx >= ?1", [index_to_sql_integer(first_deleted)])
                .map_err(sqlite_to_io_error)?;
            Ok(())
        }
        StorageChange::Snapshot(meta, data) => {
            let index = meta.last_log_id.map_or(-1, |id| index_to_sql_integer(id.index));
            db.execute(
                "INSERT INTO snapshot (id, idx, meta, data) VALUES (1, ?1, ?2, ?3)
                 ON CONFLICT (id) DO UPDATE
                 SET idx = excluded.idx, meta = excluded.meta, data = excluded.data
                 WHERE excluded.idx >= snapshot.idx",
                params![index, encode_json(meta)?, &data[..]],
            )
            .map_err(sqlite_to_io_error)?;
            Ok(())
        }
    }
}

fn write_meta(db: &Connection, key: &str, value: &[u8]) -> io::Result<()> {
    db.prepare_cached("INSERT OR REPLACE INTO meta (key, value) VALUES (?1, ?2)")
        .and_then(|mut insert| insert.execute(params![key, value]))
        .map(|_| ())
        .map_err(sqlite_to_io_error)
}

fn delete_purged_rows(db: &Connection, upto: u64, max_rows: u64) -> rusqlite::Result<usize> {
    // With two upper bounds, SQLite would read all rows up to the first one.
    db.prepare_cached("DELETE FROM log WHERE idx <= min(?1, (SELECT MIN(idx) FROM log) + ?2 - 1)")?
        .execute(params![index_to_sql_integer(upto), index_to_sql_integer(max_rows)])
}

/// SQLite's integers are signed. A log always has fewer than 2^63 entries.
fn index_to_sql_integer(index: u64) -> i64 {
    i64::try_from(index).unwrap_or(i64::MAX)
}

/// Distinguishes temporary errors (disk full, I/O error, locked file) from permanent ones.
fn sqlite_to_io_error(error: rusqlite::Error) -> io::Error {
    use rusqlite::ErrorCode as Code;
    let kind = match error.sqlite_error_code() {
        Some(Code::DiskFull) => io::ErrorKind::StorageFull,
        Some(Code::SystemIoFailure) => io::ErrorKind::Interrupted,
        Some(Code::DatabaseBusy | Code::DatabaseLocked) => io::ErrorKind::ResourceBusy,
        Some(Code::DatabaseCorrupt | Code::NotADatabase) => io::ErrorKind::InvalidData,
        _ => io::ErrorKind::Other,
    };
    io::Error::new(kind, error)
}

/// Whether the same write may succeed later.
pub(super) fn is_temporary_error(error: &io::Error) -> bool {
    use io::ErrorKind::{Interrupted, ResourceBusy, StorageFull};
    matches!(error.kind(), Interrupted | ResourceBusy | StorageFull)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count_log_rows(file: &RaftFile) -> i64 {
        file.db.query_row("SELECT COUNT(*) FROM log", [], |row| row.get(0)).unwrap()
    }

    #[test]
    fn full_disk_rejects_whole_batch_until_space() {
        let folder = tempfile::tempdir().unwrap();
        let mut file = RaftFile::open(&folder.path().join("f")).unwrap();
        let set_limit = |file: &RaftFile, pages: i64| {
            file.db.pragma_update(None, "max_page_count", pages).unwrap();
        };
        set_limit(&file, 16);
        let batch: Vec<StorageChange> =
            (0..40).map(|n| StorageChange::Append(vec![(n, vec![0; 4_096])])).collect();
        let error = file.commit_changes(batch.iter()).expect_err("the batch exceeds the limit");
        assert!(is_temporary_error(&error), "{error}");
        assert_eq!(count_log_rows(&file), 0);
        set_limit(&file, 1_000_000);
        file.commit_changes(batch.iter()).unwrap();
        assert_eq!(count_log_rows(&file), 40);
    }

    #[test]
    fn file_of_a_newer_format_is_rejected() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("f");
        let marks = [DataFormat(999), DataFormat::FIRST].map(StorageChange::Format);
        RaftFile::open(&path).unwrap().commit_changes(marks.iter()).unwrap();
        assert!(RaftFile::open(&path).is_err_and(|error| error.to_string().contains("format 999")));
    }

    #[test]
    fn file_uses_wal_and_full_sync() {
        let folder = tempfile::tempdir().unwrap();
        let file = RaftFile::open(&folder.path().join("f")).unwrap();
        let mode: String = file.db.query_row("PRAGMA journal_mode", [], |row| row.get(0)).unwrap();
        let sync: i64 = file.db.query_row("PRAGMA synchronous", [], |row| row.get(0)).unwrap();
        assert_eq!((mode.as_str(), sync), ("wal", 2));
    }

    #[test]
    fn purged_rows_are_deleted_in_small_batches() {
        let folder = tempfile::tempdir().unwrap();
        let mut file = RaftFile::open(&folder.path().join("f")).unwrap();
        let entries = (0..2_500).map(|n| (n, Vec::new())).collect();
        file.commit_changes([StorageChange::Append(entries)].iter()).unwrap();
        let leader_id = openraft::impls::leader_id_adv::LeaderId { term: 1, node_id: 1 };
        let purged = LogId { leader_id, index: 2_199 };
        file.commit_changes([StorageChange::Purged(purged)].iter()).unwrap();
        assert_eq!(count_log_rows(&file), 2_436);
        for _ in 0..35 {
            file.commit_changes([].iter()).unwrap();
        }
        assert_eq!((count_log_rows(&file), file.rows_to_purge_upto), (300, None));
    }
}
