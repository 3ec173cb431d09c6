//! Decides which migrations a database lacks, and whether this program may use it. The table
//! `migrations` lists those that have run. A released migration must never change.

use crate::dialect::Dialect;
use crate::sql_words::split_sql_words;
use frontdesk_core::format::{BinaryTooOld, DataFormat};
use sha2::{Digest as _, Sha256};

pub(crate) const SELECT_APPLIED_MIGRATIONS: &str =
    "SELECT schema_name, number, checksum, oldest_format FROM migrations";
const CREATE_MIGRATIONS_TABLE: &str = "CREATE TABLE IF NOT EXISTS migrations (
    schema_name text NOT NULL,
    number bigint NOT NULL,
    checksum text NOT NULL,
    oldest_format bigint NOT NULL,
    PRIMARY KEY (schema_name, number)
)";

/// The tables of one feature or of the journal, with all their changes.
#[derive(Debug, Clone, Copy)]
pub struct Schema {
    name: &'static str,
    /// Migration 1. It only adds tables, so every program may run after it.
    first_sql: &'static str,
    later_migrations: &'static [Migration],
    is_translated: bool,
}

/// A change of released tables.
#[derive(Debug, Clone, Copy)]
pub struct Migration {
    /// Runs in one transaction. If it is a single `CREATE INDEX`, PostgreSQL builds the index
    /// without stopping writes.
    pub sql: &'static str,
    /// A program that does not know this format rejects the database afterwards.
    pub oldest_format: DataFormat,
}

/// The `Schema` in the folder of the calling file: `schema.sql`, and then each later migration
/// with its oldest format, as in `schema!("blocks", "2-add-note.sql" => DataFormat::FIRST)`.
#[macro_export]
macro_rules! schema {
    ($name:literal $(, $file:literal => $oldest_format:expr)* $(,)?) => {
        $crate::migrations::Schema::new(
            concat!(env!("CARGO_PKG_NAME"), "/", $name),
            include_str!("schema.sql"),
        )
        .with_migrations(const {
            &[$($crate::migrations::Migration {
                sql: include_str!($file),
                oldest_format: $oldest_format,
            }),*]
        })
    };
}

impl Schema {
    /// For both databases, in the SQL that `dialect.rs` describes.
    pub const fn new(name: &'static str, first_sql: &'static str) -> Self {
        Self { name, first_sql, later_migrations: &[], is_translated: true }
    }

    /// In the SQL of one database.
    pub const fn untranslated(name: &'static str, first_sql: &'static str) -> Self {
        Self { is_translated: false, ..Self::new(name, first_sql) }
    }

    pub fn count_migrations(&self) -> usize {
        1 + self.later_migrations.len()
    }

    /// Sets the migrations 2, 3 and so on.
    pub const fn with_migrations(self, later_migrations: &'static [Migration]) -> Self {
        Self { later_migrations, ..self }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MigrationError {
    #[error(transparent)]
    NewerFormat(#[from] BinaryTooOld),
    #[error("{0} differs from the one that has run here: use the build that created this database")]
    Edited(String),
    #[error(
        "this version needs data format {0}: first upgrade to the release that added that format, \
         and run `frontdesk ctl format activate`"
    )]
    InactiveFormat(DataFormat),
    #[error("{migration} failed: {reason}")]
    Failed { migration: String, reason: String },
}

/// A row of `SELECT_APPLIED_MIGRATIONS`.
pub(crate) type AppliedMigration = (String, i64, String, i64);

pub struct PendingMigration {
    /// Such as "migration 2 of journal".
    pub label: String,
    pub sql: String,
    pub only_adds_tables: bool,
    /// Lists the migration as applied.
    pub record_sql: String,
}

impl PendingMigration {
    pub fn to_error(&self, reason: impl ToString) -> MigrationError {
        MigrationError::Failed { migration: self.label.clone(), reason: reason.to_string() }
    }
}

pub(crate) fn require_known_format(format: i64) -> Result<(), MigrationError> {
    Ok(DataFormat(u32::try_from(format).unwrap_or(u32::MAX)).check_is_known()?)
}

/// Rejects a missing migration that would break an older program which may still run.
pub fn require_active_format(
    active: DataFormat,
    schemas: &[Schema],
    applied: &[AppliedMigration],
) -> Result<(), MigrationError> {
    let missing = schemas.iter().filter_map(|schema| {
        let count = applied.iter().filter(|(name, ..)| name == schema.name).count();
        // No program uses a schema that lacks even its first migration.
        schema.later_migrations.get(count.checked_sub(1)?..)
    });
    let needed = missing.flatten().map(|one| one.oldest_format).max().unwrap_or(active);
    if needed <= active { Ok(()) } else { Err(MigrationError::InactiveFormat(needed)) }
}

/// The missing migrations, in order. Unknown ones are accepted if they allow this program.
pub fn plan_migrations(
    dialect: Dialect,
    schemas: &[Schema],
    applied: &[AppliedMigration],
) -> Result<Vec<PendingMigration>, MigrationError> {
    require_known_format(applied.iter().map(|(.., format)| *format).max().unwrap_or(0))?;
    let mut pending = Vec::new();
    for &Schema { name, first_sql, later_migrations, is_translated } in schemas {
        let first = Migration { sql: first_sql, oldest_format: DataFormat::FIRST };
        let migrations = std::iter::once(&first).chain(later_migrations);
        for (number, &Migration { sql, oldest_format }) in (1_i64..).zip(migrations) {
            let label = format!("migration {number} of {name}");
            let hash = Sha256::digest(split_sql_words(sql).collect::<Vec<_>>().join(" "));
            let checksum: String = hash.iter().map(|byte| format!("{byte:02x}")).collect();
            match applied.iter().find(|(schema, n, ..)| schema == name && *n == number) {
                Some((_, _, stored, _)) if *stored == checksum => {}
                Some(_) => return Err(MigrationError::Edited(label)),
                None => pending.push(PendingMigration {
                    label,
                    only_adds_tables: number == 1,
                    sql: if is_translated { dialect.translate_schema(sql) } else { sql.into() },
                    record_sql: format!(
                        "{CREATE_MIGRATIONS_TABLE}; INSERT INTO migrations \
                         VALUES ('{name}', {number}, '{checksum}', {oldest_format});"
                    ),
                }),
            }
        }
    }
    Ok(pending)
}
