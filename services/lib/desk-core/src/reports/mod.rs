//! Reports, staffing plans and reviews.

pub mod planning;
pub mod reviews;
pub mod statistics;
