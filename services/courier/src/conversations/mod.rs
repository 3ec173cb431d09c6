//! Conversations: their lists, search, assignment and delayed rules.

pub(crate) mod assignment;
pub(crate) mod delayed_rules;
pub(crate) mod inbox;
pub(crate) mod list_signals;
pub(crate) mod search;
