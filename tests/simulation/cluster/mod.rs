//! Simulates clusters. Every simulation checks all promises.

pub(crate) mod engine;
pub(crate) mod faults;
mod promises;
mod two_clusters;
