//! The database of the roles `desk` and `courier`, on SQLite or PostgreSQL.
//!
//! Each feature brings its own `Schema` in `schema.sql`, and writes each statement once, with
//! `sql!`. Only the tables that both roles use are defined here. The SQL is PostgreSQL's, and
//! `frontdesk_store::dialect` lists the few changes that make it SQLite's. We use no ORM or query
//! builder, because the statements are longer with `sea-query`, and would still need this layer
//! above the two drivers.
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
//! (`frontdesk_store::migrations`). Each names the oldest data format that may run after it, so an
//! older binary rejects the database.
//!
//! The store does not validate values. Text with NUL must be stored as JSON, because PostgreSQL
//! rejects it. A search for such text finds nothing.

mod buyers;
mod change_attempts;
mod changes;
mod companies;
mod customers;
mod database;
mod deletions;
mod devices;
mod encryption;
mod error;
mod feature_tables;
mod health;
mod inbox;
mod keyring;
mod personal_data_catalog;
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
pub use database::DeskDatabase;
pub use devices::{EndedRegistration, StoredDevice};
pub use encryption::{
    HeldKeys, KEY_REPORT_INTERVAL, KeyHolder, KeyRotationError, UnreadableSecret,
};
pub(crate) use error::log_failed_statement;
pub use error::{DeskStoreError, StoreResult, confirm_if_unanswered, damaged_report_error};
pub use feature_tables::{
    CustomerExport, DataErasure, ErasureTarget, ExportedCustomer, FeatureTables, PersonalData,
    TextPlace,
};
pub use frontdesk_store::dialect::SqlText;
pub use frontdesk_store::migrations::{Migration, MigrationError, Schema};
pub use inbox::{INDEXED_ROW_COLUMNS, InboxWrite, read_indexed_row};
pub use keyring::{
    EncryptionKeyState, EncryptionKeyring, REVOKED_KEY_MARK, StoredEncryptionKey,
    encryption_key_id, is_line_of_key,
};
pub use personal_data_catalog::PersonalDataCatalog;
pub use reports::{MERGED_SHARES, ReportShare, StalePeriod};
pub use sent_emails::SentEmailRecord;
pub use sites::{PageOfSites, Versioned};
pub use statement::Statement;
pub use table_list::DeskTable;
pub use text_places::{FoundText, MAX_FOUND_TEXTS};
pub use value::{FromValue, Row, ToValue, Value, as_json, as_list, as_name};

pub(crate) use database::DeskDriver;
pub(crate) use statement::{
    LONG_READ_TURNS, MAX_WAITING_STATEMENTS, StatementOutcome, site_of_statements,
};
pub(crate) use table_list::list_tables_of_schemas;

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
    devices::TABLES,
    buyers::TABLES,
    health::TABLES,
    inbox::TABLES,
    reports::TABLES,
    sent_emails::TABLES,
];
pub(crate) const SHARED_SCHEMAS: &[Schema] = crate::schemas_of!(SHARED_TABLES);

impl DeskDatabase {
    pub(crate) fn with_driver(driver: impl DeskDriver, schemas: &[Schema]) -> Self {
        Self {
            driver: Arc::new(driver),
            keyring: EncryptionKeyring::default(),
            change_feed: ChangeFeed::default(),
            schemas: [SHARED_SCHEMAS, schemas].concat().into(),
        }
    }
}
