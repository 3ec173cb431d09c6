//! Compares Frontdesk with other systems: one generator sends the same messages to each system and
//! measures the server CPU time for each delivered message.
//!
//! [`load_driver`] uses only the trait [`adapters::SystemAdapter`]. [`compared_systems`] starts and
//! stops the servers. [`comparison`] runs them in turn. The report also states what a system does
//! not do, such as storing messages.

pub mod adapters;
pub mod compared_systems;
pub mod comparison;
pub mod comparison_report;
pub mod load_driver;
pub mod median_and_range;
pub mod message_label;
pub mod program_versions;
pub mod relay_server;
mod server_process;
mod system_notes;
