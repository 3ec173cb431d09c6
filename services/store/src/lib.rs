//! Durable storage: the journal of conversations, the desk's tables and uploaded files.
//!
//! Each is a trait. There are implementations on SQLite with a local folder and on PostgreSQL, and
//! one for files in an object store. This crate does not read the stored events and never decides
//! what a conversation may do.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tasks of tests need no names"))]

pub mod attachments;
mod commit_spans;
#[cfg(any(test, feature = "conformance"))]
pub mod conformance;
pub mod conversation_links;
pub mod courier_erasure;
pub mod desk;
pub mod incoming_mail;
pub mod journal;
pub mod mail;
mod packed_records;
pub mod people;
pub mod postgres;
pub mod rule_counts;
pub mod s3;
pub mod search_index;
pub mod site_setup;
mod sql_common;
pub mod sqlite;
pub mod subscribers;
#[cfg(any(test, feature = "conformance"))]
mod test_server_folder;
pub mod trusted_certificates;
