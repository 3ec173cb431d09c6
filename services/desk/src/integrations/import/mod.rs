//! Stores records of the import format, from the API and from the adapters of other desks. It must
//! never send anything, and never bring back an erased customer.
//!
//! An import may be interrupted, and a team usually runs it again on the day that it moves. So all
//! ids are derived from those of the other system, and any step may be repeated. Odd values are
//! repaired first (`repair`), so that one field does not cost a whole conversation.
//!
//! Old messages must not cause emails, pushes or webhooks. Each run therefore ends with the event
//! `Imported`, and the conversation's `ImportMark` remembers the first event that neither an import
//! nor a timer has caused. Until then only lists, reports and search get the events, a later run
//! may still change the state, and the import can be taken back. The search index also finds the
//! old numbers and Message-IDs, so a reply to an email of the old desk finds its conversation.
//!
//! Taking an import back is an erasure that also empties the conversation's figures (`undo`). An
//! erased conversation stays erased, so `imported_conversations` then names a new id for the next
//! run.

mod api;
mod articles;
mod batch;
mod canned_replies;
mod companies;
mod conversations;
mod customers;
mod damaged_numbers;
mod derived_ids;
mod files;
mod history;
mod importer;
mod known_messages;
mod message_places;
mod private_messages;
mod repair;
mod shared_keys;
mod store;
mod table_api;
mod tables;
#[cfg(test)]
mod tests;
mod undo;

pub(crate) use api::audit_once_an_hour;
pub(crate) use derived_ids::{EXPORTED_ID_PREFIX, derive_uuid, exported_message_id};
pub(crate) use files::MAX_FILE_BYTES;
pub(crate) use importer::{FileSource, ImportTargets, Importer};
pub(crate) use undo::take_back_page;

use crate::shared::feature::Feature;

/// What `ctl import` does with a file before it sends any record.
pub mod import_files {
    pub use super::damaged_numbers::NumberCheck;
    pub use super::message_places::{TimeIds, name_messages};
    pub use super::shared_keys::{SharedKeys, Sharing};
    pub use super::tables::{
        MAX_TABLE_FILE_BYTES, TableProblem, TableRows, parse_encoding, read_table,
    };
}

pub(crate) const FEATURE: Feature<ImportTargets> = Feature {
    tables: store::TABLES,
    handlers: &[api::add_handlers, table_api::add_handlers],
    jobs: &[],
};
