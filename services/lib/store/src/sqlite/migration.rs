//! Runs the missing migrations of a file, and stamps it with this program's data format. A file with
//! a newer stamp must never be written.

use super::error::SqliteOpenError;
use crate::dialect::Dialect;
use crate::migrations::{
    AppliedMigration, PendingMigration, SELECT_APPLIED_MIGRATIONS, Schema, plan_migrations,
    require_known_format,
};
use frontdesk_core::format::DataFormat;
use rusqlite::{Connection, TransactionBehavior};
use std::path::Path;

pub fn has_exactly_these_migrations(
    connection: &Connection,
    path: &Path,
    schemas: &[Schema],
) -> Result<bool, SqliteOpenError> {
    let upgrade = FileUpgrade::plan(connection, path, schemas)?;
    let known: usize = schemas.iter().map(Schema::count_migrations).sum();
    Ok(upgrade.pending.is_empty() && upgrade.applied == known)
}

pub struct FileUpgrade {
    /// The data format of the file; 0 until its first migrations are complete.
    pub stamp: u32,
    pub applied: usize,
    pending: Vec<PendingMigration>,
}

impl FileUpgrade {
    pub fn plan(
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

    pub fn changes_used_file(&self) -> bool {
        self.stamp > 0 && (self.stamp < DataFormat::NEWEST.0 || !self.pending.is_empty())
    }

    pub fn run(self, connection: &mut Connection, path: &Path) -> Result<(), SqliteOpenError> {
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
