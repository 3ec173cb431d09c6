//! PostgreSQL 15 or later: the journal of a cluster, and the connections to it. Several
//! processes use one database at once. Epochs, heads and unique keys in the statements prevent
//! conflicts between them; no process relies on its memory for that.

mod abandoned_commits;
mod connection;
pub mod connection_pool;
pub mod connection_target;
#[cfg(test)]
mod dump_tests;
pub mod error;
mod examination;
#[cfg(test)]
mod failover_tests;
pub mod journal;
mod known_primary;
pub mod local_server;
#[cfg(test)]
mod migration_tests;
pub mod move_mark;
mod owner_guard;
pub mod ownership;
#[cfg(test)]
mod ownership_tests;
pub mod pooler_check;
mod primary_search;
pub mod schema_migration;
mod settings;
#[cfg(test)]
mod stuck_commit_tests;
#[cfg(any(test, feature = "conformance"))]
pub mod test_database;
#[cfg(any(test, feature = "conformance"))]
pub mod test_server;
mod tls;
#[cfg(test)]
mod tls_tests;

pub use error::PostgresOpenError;
pub use examination::{PostgresExamination, PostgresReplication, examine_postgres};
pub use journal::PostgresJournal;
pub use owner_guard::OwnerGuard;
pub use settings::PostgresSettings;
