//! Sites: their set-up, their settings and their deletion.

pub(crate) mod config_history;
pub(crate) mod configuration;
pub(crate) mod deletion;
pub(crate) mod images;
pub(crate) mod operator;
pub(crate) mod seen_origins;
pub(crate) mod setup;
