//! Tests what the desk tells the team.

pub(crate) mod health;
