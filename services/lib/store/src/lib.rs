//! The journal of conversations on SQLite and on PostgreSQL, with the connections and migrations
//! that `frontdesk-desk-store` uses too.
//!
//! This crate does not read the stored events and never decides what a conversation may do.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tasks of tests need no names"))]

mod commit_pacing;
mod commit_spans;
#[cfg(any(test, feature = "conformance"))]
pub mod conformance;
pub mod dialect;
pub mod free_port;
pub mod journal;
mod log_rows;
pub mod migrations;
mod packed_records;
pub mod pool_meter;
pub mod postgres;
mod sql_common;
mod sql_words;
pub mod sqlite;
pub mod statement_kind;
#[cfg(any(test, feature = "conformance"))]
pub mod test_server_folder;
