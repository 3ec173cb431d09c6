//! Storage for a single machine: SQLite files in one data folder, with WAL and `synchronous=FULL`.
//! No call of this module blocks the async runtime.

mod data_folder;
pub mod database_file;
pub mod error;
pub mod journal;
pub mod migration;
pub mod thread_pool;

pub use data_folder::DataFolder;
pub use error::SqliteOpenError;
pub use journal::SqliteJournal;
pub use journal::{JOURNAL_SCHEMAS, RECORD_TABLES, RecordScan, count_events};

pub mod fuzzing {
    //! Functions for fuzzing the files of the embedded store. Each takes bytes and returns whether
    //! they were accepted. It panics if accepted bytes break a rule. The server does not use them.

    pub use super::journal::fuzzing::{
        fuzz_log_row, fuzz_packed_group, fuzz_packed_segment, fuzz_summary,
        sample_group_and_segment, sample_log_row,
    };
}
