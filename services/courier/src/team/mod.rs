//! The team: who is at work, and what they are told.

pub(crate) mod health;
pub(crate) mod push;
