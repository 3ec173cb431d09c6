//! Checks each command, and decides those that need several parts or the summary.

pub(crate) mod answers;
pub(crate) mod assignment;
pub(crate) mod automation;
pub(crate) mod dispatch;
pub(crate) mod messages;
pub(crate) mod permissions;
pub(crate) mod recipients;
pub(crate) mod request;
pub(crate) mod rule_lookup;
pub(crate) mod staff_checks;
pub(crate) mod timers;
pub(crate) mod transfer;
pub(crate) mod unseen_reply;
