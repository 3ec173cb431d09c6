//! Reports.

pub(crate) mod statistics;
