//! The parts that the other folders have in common.

pub(crate) mod budgets;
pub(crate) mod context;
pub(crate) mod conversations;
pub(crate) mod event_pages;
pub(crate) mod files;
pub(crate) mod retry_after;
pub(crate) mod signed_requests;
pub(crate) mod signed_tokens;
pub(crate) mod site_wakeups;
pub(crate) mod store;
pub(crate) mod text_encoding;
