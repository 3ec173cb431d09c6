//! The desk's durable storage: its tables, the search index, uploaded files and backups.
//!
//! Each exists on SQLite with a local folder and on PostgreSQL. Files may also lie in an object store.
//! The journal, the connections and the migrations are in `frontdesk-store`.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tasks of tests need no names"))]

pub mod attachments;
#[cfg(any(test, feature = "conformance"))]
pub mod conformance;
pub mod desk;
pub mod erasure_log;
pub mod postgres;
pub mod s3;
pub mod sqlite;
