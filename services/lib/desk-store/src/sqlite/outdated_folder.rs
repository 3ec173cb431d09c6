//! Finds out whether a start would upgrade a data folder, so that a backup can come first.

use super::desk::DESK_FILE_NAME;
use super::lost_data::require_no_lost_data;
use crate::desk::SHARED_SCHEMAS;
use frontdesk_store::migrations::Schema;
use frontdesk_store::sqlite::SqliteOpenError;
use frontdesk_store::sqlite::database_file::open_reader_connection;
use frontdesk_store::sqlite::journal::schema::{JOURNAL_FILE_NAME, JOURNAL_FORMAT};
use frontdesk_store::sqlite::migration::FileUpgrade;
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
