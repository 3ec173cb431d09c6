//! The first append of a conversation, for each way in which one can start.

pub(super) mod copies;
pub(super) mod import;
pub(super) mod limit;
pub(super) mod second_import;
pub(super) mod started;
pub(super) mod write_first;
