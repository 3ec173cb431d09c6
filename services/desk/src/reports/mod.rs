//! Reports, staffing plans and reviews.

pub(crate) mod reviews;
pub(crate) mod rule_results;
pub(crate) mod statistics;
