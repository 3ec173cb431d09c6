//! Durable storage: the journal of conversations, the desk's tables and uploaded files.
//!
//! Each exists on SQLite with a local folder and on PostgreSQL. Files may also lie in an object
//! store. This crate does not read the stored events and never decides what a conversation may do.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tasks of tests need no names"))]

pub mod attachments;
mod commit_pacing;
mod commit_spans;
#[cfg(any(test, feature = "conformance"))]
pub mod conformance;
pub mod desk;
mod dialect;
pub mod erasure_log;
pub mod free_port;
pub mod journal;
pub mod migrations;
mod open_desk;
mod packed_records;
pub mod postgres;
pub mod s3;
mod sql_common;
pub mod sqlite;
#[cfg(any(test, feature = "conformance"))]
mod test_server_folder;
