//! The desk's files in a data folder, and the work on a whole folder: backups, upgrades and checks.

pub mod backup;
mod call_limits;
pub(crate) mod desk;
mod lost_data;
mod outdated_folder;
mod search_index;
mod search_index_file;
mod stopped_folder;

pub use backup::fuzzing::fuzz_manifest;
pub use lost_data::has_no_database;
pub use outdated_folder::find_outdated_state;
pub use stopped_folder::StoppedFolder;
