//! Storage for a single machine: SQLite files in one data folder, with WAL and `synchronous=FULL`.
//! No call of this module blocks the async runtime.

pub mod backup;
mod data_folder;
mod database_file;
pub(crate) mod desk;
mod error;
mod journal;
mod lost_data;
mod migration;
mod search_index;
mod stopped_folder;
mod thread_pool;

pub use data_folder::DataFolder;
pub use error::SqliteOpenError;
pub use journal::SqliteJournal;
pub(crate) use journal::{JOURNAL_SCHEMAS, RECORD_TABLES, RecordScan, count_events};
pub use migration::find_outdated_state;
pub use stopped_folder::StoppedFolder;

pub mod fuzzing {
    //! Functions for fuzzing the files of the embedded store. Each takes bytes and returns whether
    //! they were accepted. It panics if accepted bytes break a rule. The server does not use them.

    pub use super::backup::fuzzing::fuzz_manifest;
    pub use super::journal::fuzzing::{
        fuzz_packed_group, fuzz_packed_segment, fuzz_summary, sample_group_and_segment,
    };
}
