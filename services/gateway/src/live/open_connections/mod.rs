//! Shows the open connections to operators, and ends those that must not go on.

pub(crate) mod connection_inspector;
pub(crate) mod drain;
pub(crate) mod revoked_sessions;
