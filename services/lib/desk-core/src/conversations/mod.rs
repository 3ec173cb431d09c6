//! Conversations: their lists, search, files and rules.

pub mod attention;
#[cfg(test)]
pub(crate) mod conversation_tests;
pub mod inbox;
pub mod inbox_assignment;
pub mod page_input;
pub mod rule_replay;
pub mod search;
pub mod virus_scans;
