//! Opens the desk's database with one of its two drivers.

use crate::desk::DeskDatabase;
use crate::postgres::PostgresDesk;
use crate::sqlite::desk::SqliteDesk;
use frontdesk_store::migrations::Schema;
use frontdesk_store::postgres::{PostgresOpenError, PostgresSettings};
use frontdesk_store::sqlite::{DataFolder, SqliteOpenError};

impl DeskDatabase {
    /// Opens `desk.db` and runs the missing migrations. This function blocks.
    pub fn open_sqlite(folder: &DataFolder, schemas: &[Schema]) -> Result<Self, SqliteOpenError> {
        Ok(Self::with_driver(SqliteDesk::open(folder, schemas)?, schemas))
    }

    /// Runs the missing migrations.
    pub async fn open_postgres(
        settings: &PostgresSettings,
        schemas: &[Schema],
    ) -> Result<Self, PostgresOpenError> {
        Ok(Self::with_driver(PostgresDesk::open(settings, schemas).await?, schemas))
    }
}
