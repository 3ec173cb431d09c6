//! Compares Frontdesk with other systems: one generator sends the same messages to each system and
//! measures the server CPU time for each delivered message.
//!
//! [`load_driver`] knows a system only as a [`client_protocol::ClientProtocol`]. The [`adapters`]
//! start the servers, and [`comparison`] runs them in turn.

pub mod adapters;
pub mod arguments;
pub mod binary_versions;
pub mod client_protocol;
pub mod compared_systems;
pub mod comparison;
pub mod comparison_report;
pub mod load_driver;
pub mod median_and_range;
pub mod message_label;
pub mod relay_server;
mod server_group;

/// Every error ends the comparison, so only its text matters.
pub type ComparisonResult<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;
