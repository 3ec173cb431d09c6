//! PostgreSQL 15 or later: the journal, the desk's tables and uploaded files of a cluster. Several
//! processes use one database at once. Epochs, heads and unique keys in the statements prevent
//! conflicts between them; no process relies on its memory for that.

mod attachments;
mod connection_pool;
mod connection_target;
mod desk;
mod desk_location;
#[cfg(test)]
mod dump_tests;
mod error;
mod examination;
mod fair_pool;
mod journal;
pub mod local_server;
#[cfg(test)]
mod migration_tests;
mod pooler_check;
mod schema_migration;
mod search_index;
mod settings;
#[cfg(any(test, feature = "conformance"))]
pub(crate) mod test_database;
#[cfg(any(test, feature = "conformance"))]
pub mod test_server;
mod tls;
#[cfg(test)]
mod tls_tests;

pub use attachments::PostgresAttachments;
pub(crate) use desk::PostgresDesk;
pub use error::PostgresOpenError;
pub use examination::{PostgresExamination, examine_postgres};
pub use journal::PostgresJournal;
pub use settings::PostgresSettings;
