//! The database of the roles `desk` and `courier`, on SQLite or PostgreSQL.
//!
//! Each feature brings its own `Schema` in `schema.sql`, and writes each statement once, with
//! `sql!`. Only the tables that both roles use are defined here. The SQL is PostgreSQL's, and
//! `dialect.rs` lists the few changes that make it SQLite's. We use no ORM or query builder,
//! because the statements are longer with `sea-query`, and would still need this layer above the
//! two drivers.
//!
//! A transaction is a list of statements, so no lock ever waits for Rust code. A statement that
//! must change a row undoes its transaction if it finds none. A statement with lists is one round
//! trip on PostgreSQL, and one transaction on SQLite.
//!
//! One busy site must not hold up the others, so the sites take turns at the connections and
//! threads. A statement belongs to the first `SiteId` among its parameters. Chat messages never use
//! these connections, and no statement may join the journal's tables, because `postgres.desk_url`
//! may name another database.
//!
//! A start runs the missing migrations of the role's features, each in its own transaction
//! (`migrations.rs`). Each names the oldest data format that may run after it, so an older binary
//! rejects the database.
//!
//! The store does not validate values. Text with NUL must be stored as JSON, because PostgreSQL
//! rejects it. A search for such text finds nothing.

mod change_attempts;
mod changes;
mod companies;
mod customers;
mod deletions;
mod encryption;
mod feature_tables;
mod health;
mod inbox;
mod reports;
pub mod search_index;
mod sent_emails;
mod sites;
mod statement;
mod table_list;
#[cfg(test)]
mod tests;
mod text_places;
mod value;

pub use change_attempts::ChangeAttempts;
pub use companies::COMPANY_OF_INBOX_ROW;
pub use customers::empty_customer_record;
pub use encryption::{
    EncryptionKeyState, EncryptionKeyring, HeldKeys, KEY_REPORT_INTERVAL, KeyHolder,
    KeyRotationError, REVOKED_KEY_MARK, StoredEncryptionKey, UnreadableSecret, encryption_key_id,
};
pub use feature_tables::{
    CustomerExport, DataErasure, ErasureTarget, ExportedCustomer, FeatureTables, PersonalData,
    PersonalDataCatalog,
};
pub use frontdesk_store::dialect::SqlText;
pub use frontdesk_store::migrations::{Migration, MigrationError, Schema};
pub use inbox::inbox_row_statements;
pub use reports::{
    MERGED_SHARES, ReportShare, StalePeriod, damaged_report_error, report_share_statements,
};
pub use sent_emails::SentEmailRecord;
pub use sites::Versioned;
pub use statement::Statement;
pub use table_list::DeskTable;
pub use text_places::{FoundText, MAX_FOUND_TEXTS, TextPlace};
pub use value::{FromValue, Row, ToValue, Value, as_json, as_list, as_name};

pub(crate) use statement::{
    LONG_READ_TURNS, MAX_WAITING_STATEMENTS, StatementOutcome, site_of_statements,
};
pub(crate) use table_list::list_tables_of_schemas;

use crate::desk::search_index::SearchIndexStore;
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_runtime::TooManyWaiting;
use frontdesk_runtime::changes::ChangeFeed;
use std::sync::Arc;

/// The tables that both roles use. All other schemas come after them.
pub(crate) const SHARED_TABLES: &[FeatureTables] = &[
    encryption::TABLES,
    sites::TABLES,
    changes::TABLES,
    customers::TABLES,
    companies::TABLES,
    deletions::TABLES,
    health::TABLES,
    inbox::TABLES,
    reports::TABLES,
    sent_emails::TABLES,
];
pub(crate) const SHARED_SCHEMAS: &[Schema] = crate::schemas_of!(SHARED_TABLES);

/// Why a call failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DeskStoreError {
    /// Somebody else changed it first. Read it again.
    #[error("the {entity} was changed meanwhile, its version is now {stored_version}")]
    VersionConflict {
        entity: &'static str,
        /// The stored version; 0 if it does not exist.
        stored_version: u64,
    },
    /// The name, key or address is already in use.
    #[error("{0} is already in use")]
    Taken(&'static str),
    /// It does not exist. A violated foreign key counts as a missing site.
    #[error("no such {0}")]
    Missing(&'static str),
    /// The database is unreachable, full or overloaded. A change may have been made. Try again.
    #[error("desk store unavailable: {0}")]
    Unavailable(String),
    /// Stored data cannot be read, because of a defect or a damaged file.
    #[error("cannot read stored desk data: {0}")]
    Damaged(String),
}

impl From<TooManyWaiting> for DeskStoreError {
    fn from(error: TooManyWaiting) -> Self {
        Self::Unavailable(error.to_string())
    }
}

pub type StoreResult<T> = Result<T, DeskStoreError>;

/// The part that differs between the two databases.
#[async_trait]
pub(crate) trait DeskDriver: SearchIndexStore + 'static {
    /// Runs the statements in order, all or none. Returns the outcome of the first.
    async fn run_statements(&self, statements: Vec<Statement>) -> StoreResult<StatementOutcome>;

    /// Removes earlier versions of rows from the files that this process controls.
    async fn forget_overwritten_data(&self) -> StoreResult<()> {
        Ok(())
    }

    fn close(&self) {}
}

/// Answered changes are on stable storage. Any number of processes may share a database on
/// PostgreSQL, so a change must check its conditions in its own statements.
#[derive(Clone)]
pub struct DeskDatabase {
    driver: Arc<dyn DeskDriver>,
    keyring: EncryptionKeyring,
    change_feed: ChangeFeed,
    schemas: Arc<[Schema]>,
}

impl DeskDatabase {
    pub(crate) fn with_driver(driver: impl DeskDriver, schemas: &[Schema]) -> Self {
        Self {
            driver: Arc::new(driver),
            keyring: EncryptionKeyring::default(),
            change_feed: ChangeFeed::default(),
            schemas: [SHARED_SCHEMAS, schemas].concat().into(),
        }
    }

    /// Completes the running calls on SQLite. Later calls are `Unavailable`. This function blocks.
    pub fn close(&self) {
        self.driver.close();
    }

    pub async fn execute(&self, statement: Statement) -> StoreResult<()> {
        self.count_changed_rows(statement).await.map(drop)
    }

    pub async fn count_changed_rows(&self, statement: Statement) -> StoreResult<u64> {
        Ok(self.run_statements(vec![statement]).await?.row_count)
    }

    pub async fn fetch_all<T>(
        &self,
        statement: Statement,
        read_row: impl Fn(&mut Row) -> StoreResult<T>,
    ) -> StoreResult<Vec<T>> {
        self.transaction(vec![statement]).await?.iter_mut().map(read_row).collect()
    }

    pub async fn fetch_optional<T>(
        &self,
        statement: Statement,
        read_row: impl Fn(&mut Row) -> StoreResult<T>,
    ) -> StoreResult<Option<T>> {
        Ok(self.fetch_all(statement, read_row).await?.into_iter().next())
    }

    /// For a statement that always returns a row.
    pub async fn fetch_one<T>(
        &self,
        statement: Statement,
        read_row: impl Fn(&mut Row) -> StoreResult<T>,
    ) -> StoreResult<T> {
        let found = self.fetch_optional(statement, read_row).await?;
        found.ok_or_else(|| DeskStoreError::Damaged("a statement returned no row".into()))
    }

    /// Runs the statements in order, all or none, and returns the rows of the first. On PostgreSQL,
    /// each statement is a round trip, and a process runs one transaction of a site at a time.
    pub async fn transaction(&self, statements: Vec<Statement>) -> StoreResult<Vec<Row>> {
        Ok(self.run_statements(statements).await?.rows)
    }

    /// Removes personal data, also from SQLite's log. `clear` overwrites it, and `delete` removes
    /// the cleared rows. The rows go last, so that a call that failed finds them again. On SQLite,
    /// the table needs a column of padding: see `overwrite_removed_data`.
    pub async fn erase_rows(&self, clear: Statement, delete: Statement) -> StoreResult<()> {
        if self.count_changed_rows(clear).await? > 0 {
            self.driver.forget_overwritten_data().await?;
            self.execute(delete).await?;
        }
        Ok(())
    }

    pub fn search_index(&self) -> &dyn SearchIndexStore {
        &*self.driver
    }

    /// Removes everything that the courier keeps about a conversation's visitor. Repeating it is
    /// harmless. The cursors stay, because subscribers must still get the event `Erased`.
    pub async fn erase_courier_data(
        &self,
        site: &SiteId,
        conversation: ConversationId,
    ) -> StoreResult<()> {
        self.remove_sent_emails(conversation).await?;
        self.search_index().erase_index_entry(site, conversation).await
    }
}

/// For a change that the caller cannot simply repeat. If its answer was lost, `is_stored` decides
/// whether it was made.
pub async fn confirm_if_unanswered(
    result: StoreResult<()>,
    is_stored: impl Future<Output = StoreResult<bool>>,
) -> StoreResult<()> {
    match result {
        Err(DeskStoreError::Unavailable(_)) if is_stored.await? => Ok(()),
        result => result,
    }
}
