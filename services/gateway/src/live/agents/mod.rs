//! Keeps presence and the connected agents informed about each other.

pub(crate) mod agent_profiles;
pub(crate) mod open_requests;
pub(crate) mod pollers;
pub(crate) mod team_cache;
