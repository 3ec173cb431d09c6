//! The commands that show what a running system does.

pub(crate) mod conversation_status;
pub(crate) mod debug_pages;
pub(crate) mod explain;
pub(crate) mod top;
