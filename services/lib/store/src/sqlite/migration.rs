//! Runs the missing migrations of a file, and stamps it with this program's data format. A file with
//! a newer stamp must never be written.

use super::database_file::open_reader_connection;
use super::desk::DESK_FILE_NAME;
use super::error::SqliteOpenError;
use super::journal::{JOURNAL_FILE_NAME, JOURNAL_FORMAT};
use super::lost_data::require_no_lost_data;
use crate::desk::SHARED_SCHEMAS;
use crate::dialect::Dialect;
use crate::migrations::{
    AppliedMigration, PendingMigration, SELECT_APPLIED_MIGRATIONS, Schema, plan_migrations,
    require_known_format,
};
use frontdesk_core::format::DataFormat;
use rusqlite::{Connection, TransactionBehavior};
use std::path::Path;

/// If opening a data folder would upgrade it, this returns a name for its present state. It fails
/// if this program may not use the folder, and it changes nothing.
pub fn find_outdated_state(
    data: &Path,
    desk_schemas: &[Schema],
) -> Result<Option<String>, SqliteOpenError> {
    require_no_lost_data(data)?;
    if !super::backup::is_data_folder(data) {
        return Ok(None);
    }
    let plan = |name: &str, schemas: &[Schema]| {
        let path = data.join(name);
        FileUpgrade::plan(&open_reader_connection(&path)?, &path, schemas)
    };
    let desk = plan(DESK_FILE_NAME, &[SHARED_SCHEMAS, desk_schemas].concat())?;
    let journal = plan(JOURNAL_FILE_NAME, JOURNAL_FORMAT.schemas)?;
    let format = desk.stamp.max(journal.stamp);
    let count = desk.applied + journal.applied;
    let is_outdated = desk.changes_used_file() || journal.changes_used_file();
    Ok(is_outdated.then(|| format!("format-{format}-migration-{count}")))
}

pub(super) fn has_exactly_these_migrations(
    connection: &Connection,
    path: &Path,
    schemas: &[Schema],
) -> Result<bool, SqliteOpenError> {
    let upgrade = FileUpgrade::plan(connection, path, schemas)?;
    let known: usize = schemas.iter().map(Schema::count_migrations).sum();
    Ok(upgrade.pending.is_empty() && upgrade.applied == known)
}

pub(super) struct FileUpgrade {
    /// The data format of the file; 0 until its first migrations are complete.
    stamp: u32,
    applied: usize,
    pending: Vec<PendingMigration>,
}

impl FileUpgrade {
    pub(super) fn plan(
        connection: &Connection,
        path: &Path,
        schemas: &[Schema],
    ) -> Result<Self, SqliteOpenError> {
        let (stamp, applied) = read_stamp_and_migrations(connection)
            .map_err(|source| SqliteOpenError::Sqlite { path: path.into(), source })?;
        let pending = require_known_format(stamp.into())
            .and_then(|()| plan_migrations(Dialect::Sqlite, schemas, &applied))
            .map_err(|source| SqliteOpenError::Migration { path: path.into(), source })?;
        Ok(Self { stamp, applied: applied.len(), pending })
    }

    fn changes_used_file(&self) -> bool {
        self.stamp > 0 && (self.stamp < DataFormat::NEWEST.0 || !self.pending.is_empty())
    }

    pub(super) fn run(
        self,
        connection: &mut Connection,
        path: &Path,
    ) -> Result<(), SqliteOpenError> {
        for migration in &self.pending {
            run_migration(connection, migration).map_err(|error| {
                let source = match error {
                    // Its text would include the whole script.
                    rusqlite::Error::SqlInputError { msg, .. } => migration.to_error(msg),
                    error => migration.to_error(error),
                };
                SqliteOpenError::Migration { path: path.into(), source }
            })?;
        }

        if self.stamp < DataFormat::NEWEST.0 {
            let stamped = connection.pragma_update(None, "user_version", DataFormat::NEWEST.0);
            stamped.map_err(|source| SqliteOpenError::Sqlite { path: path.into(), source })?;
        }
        Ok(())
    }
}

fn read_stamp_and_migrations(
    connection: &Connection,
) -> rusqlite::Result<(u32, Vec<AppliedMigration>)> {
    let stamp: u32 = connection.pragma_query_value(None, "user_version", |row| row.get(0))?;
    if !connection.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'migrations'")?.exists([])? {
        return Ok((stamp, Vec::new()));
    }
    let mut select = connection.prepare(SELECT_APPLIED_MIGRATIONS)?;
    let applied: rusqlite::Result<Vec<AppliedMigration>> =
        select.query_map([], |row| row.try_into())?.collect();
    Ok((stamp, applied?))
}

fn run_migration(
    connection: &mut Connection,
    migration: &PendingMigration,
) -> rusqlite::Result<()> {
    // SQLite changes a column by copying its table. Dropping the old one must not cascade.
    connection.pragma_update(None, "foreign_keys", false)?;
    let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
    transaction.execute_batch(&migration.sql)?;
    if transaction.prepare("PRAGMA foreign_key_check")?.exists([])? {
        let code = rusqlite::ffi::Error::new(rusqlite::ffi::SQLITE_CONSTRAINT_FOREIGNKEY);
        return Err(rusqlite::Error::SqliteFailure(code, Some("it breaks a foreign key".into())));
    }
    transaction.execute_batch(&migration.record_sql)?;
    transaction.commit()?;
    connection.pragma_update(None, "foreign_keys", true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copied_table_keeps_the_rows_that_refer_to_it() {
        let mut connection = Connection::open_in_memory().unwrap();
        let mut run = |sql: &str| {
            let (label, record_sql) = Default::default();
            run_migration(
                &mut connection,
                &PendingMigration { label, sql: sql.into(), record_sql, only_adds_tables: false },
            )
        };
        let create = "CREATE TABLE rooms (id PRIMARY KEY); INSERT INTO rooms VALUES (1);
            CREATE TABLE posts (room REFERENCES rooms ON DELETE CASCADE);
            INSERT INTO posts VALUES (1)";
        let copy = "CREATE TABLE copy (id PRIMARY KEY); INSERT INTO copy SELECT * FROM rooms;
            DROP TABLE rooms; ALTER TABLE copy RENAME TO rooms";
        assert_eq!([run(create), run(copy)], [Ok(()), Ok(())]);
        assert!(run("DELETE FROM rooms").is_err(), "the post still needs its room");
    }
}
