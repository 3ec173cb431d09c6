//! Brings the events of conversations to the connections that follow them.

pub(crate) mod conversation_follower;
pub(crate) mod direct_delivery;
pub(crate) mod dispatch;
pub(crate) mod following;
pub(crate) mod history_budget;
pub(crate) mod loss_recovery;
pub(crate) mod reader_cursor;
pub(crate) mod registry;
