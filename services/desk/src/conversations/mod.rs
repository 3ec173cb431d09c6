//! Conversations: their lists, search and files. `corrections` merges, splits and forwards
//! them, and `conversation_links` has the links in emails.

pub(crate) mod attachments;
pub(crate) mod canned_replies;
pub(crate) mod conversation_links;
pub(crate) mod corrections;
pub(crate) mod creation;
pub(crate) mod field_choices;
pub(crate) mod inbox;
pub(crate) mod search;
pub(crate) mod virus_scanner;
