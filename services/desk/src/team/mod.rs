//! The team: its rooms, and what it is told.

pub(crate) mod health;
pub(crate) mod notifications;
pub(crate) mod push;
pub(crate) mod rooms;
