//! The role that owns conversations. Each of the 256 shards is one task that runs commands on its
//! conversations. It commits the resulting events in groups, and only then answers and publishes
//! them. The rules of a conversation are in `core`, never here.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tasks of tests need no names"))]

mod actor_map;
mod bug_reports;
mod change_notifier;
mod conversation_inspection;
mod conversation_lists;
mod courier_notifier;
mod erasure;
mod error;
mod event_pages;
mod event_scan;
mod first_records;
mod journal_calls;
mod load_turns;
mod mailboxes;
mod metrics;
mod open_conversation_limit;
mod role_calls;
mod service;
mod settings;
mod shard;
mod shard_epochs;
mod shard_requests;
mod shard_statistics;
mod site_rules;
mod statistics_records;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;

pub use error::SessionsStartError;
pub use service::{SessionsDeps, SessionsService};
pub use settings::SessionsSettings;
pub use shard_statistics::{ConversationView, ShardView, SlowCommit};
