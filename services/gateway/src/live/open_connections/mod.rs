//! Lists all open connections, and ends those that must not go on.

pub(crate) mod connection_inspector;
pub(crate) mod connection_table;
pub(crate) mod drain;
pub(crate) mod revoked_sessions;
