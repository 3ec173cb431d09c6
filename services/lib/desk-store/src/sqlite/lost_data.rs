//! Notices a data folder that has lost a database, or the end of one. SQLite would take a missing or
//! empty file for a new one, and backups of that folder would then replace the good ones.

use super::desk::DESK_FILE_NAME;
use super::stopped_folder::log_path;
use frontdesk_store::sqlite::SqliteOpenError;
use frontdesk_store::sqlite::database_file::{PAGE_SIZE_BYTES, open_reader_connection};
use frontdesk_store::sqlite::journal::schema::JOURNAL_FILE_NAME;
use rusqlite::Connection;
use std::path::Path;

/// Accepts each state that an interrupted first start can leave. That start creates the desk's
/// tables, then the journal, and only then a site.
pub(super) fn require_no_lost_data(data: &Path) -> Result<(), SqliteOpenError> {
    let desk = data.join(DESK_FILE_NAME);
    let journal = data.join(JOURNAL_FILE_NAME);
    let lost = |path, reason| Err(SqliteOpenError::LostData { path, reason });

    for file in [&desk, &journal] {
        if ends_inside_page(file) {
            return lost(file.clone(), "is cut off");
        }
    }
    if journal.exists() && !ask_file(&desk, has_tables)? {
        return lost(desk, "is missing or empty, although this folder has been used");
    }
    if ask_file(&desk, has_site)? && !ask_file(&journal, has_tables)? {
        return lost(journal, "is missing or empty, although this folder has a site");
    }
    Ok(())
}

/// Whether a start would create both databases.
pub fn has_no_database(data: &Path) -> bool {
    [DESK_FILE_NAME, JOURNAL_FILE_NAME].iter().all(|name| file_size(&data.join(name)) == 0)
}

/// The answer is no for a missing or empty file. Opening the latter would delete its log.
fn ask_file(
    path: &Path,
    question: impl FnOnce(&Connection) -> rusqlite::Result<bool>,
) -> Result<bool, SqliteOpenError> {
    if file_size(path) == 0 {
        return Ok(false);
    }
    question(&open_reader_connection(path)?)
        .map_err(|source| SqliteOpenError::Sqlite { path: path.into(), source })
}

/// SQLite fills such a page with zeros. An interrupted checkpoint may also leave one, but the log
/// then still has the whole page.
fn ends_inside_page(path: &Path) -> bool {
    !file_size(path).is_multiple_of(PAGE_SIZE_BYTES.into()) && file_size(&log_path(path)) == 0
}

fn has_tables(connection: &Connection) -> rusqlite::Result<bool> {
    connection.prepare("SELECT 1 FROM sqlite_schema")?.exists([])
}

fn has_site(desk: &Connection) -> rusqlite::Result<bool> {
    Ok(desk.table_exists(None, "sites")? && desk.prepare("SELECT 1 FROM sites")?.exists([])?)
}

fn file_size(path: &Path) -> u64 {
    path.metadata().map_or(0, |file| file.len())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sqlite::desk::SqliteDesk;
    use frontdesk_store::sqlite::{DataFolder, SqliteJournal};

    #[test]
    fn interrupted_first_start_has_lost_nothing() {
        let temp = tempfile::tempdir().unwrap();
        let folder = DataFolder::lock(temp.path()).unwrap();
        let create_empty_file = |name| std::fs::write(temp.path().join(name), "").unwrap();
        let steps: [&dyn Fn(); 5] = [
            &|| (),
            &|| create_empty_file(DESK_FILE_NAME),
            &|| drop(SqliteDesk::open(&folder, &[]).unwrap()),
            &|| create_empty_file(JOURNAL_FILE_NAME),
            &|| drop(SqliteJournal::open(&folder).unwrap()),
        ];

        for step in steps {
            step();
            require_no_lost_data(temp.path()).unwrap();
        }
    }

    #[test]
    fn page_that_the_log_still_has_is_not_lost() {
        let temp = tempfile::tempdir().unwrap();
        drop(SqliteDesk::open(&DataFolder::lock(temp.path()).unwrap(), &[]).unwrap());
        let desk = temp.path().join(DESK_FILE_NAME);
        assert!(file_size(&log_path(&desk)) > 0);

        let file = std::fs::File::options().write(true).open(&desk).unwrap();
        file.set_len(file_size(&desk) + 100).unwrap();

        require_no_lost_data(temp.path()).unwrap();
    }
}
