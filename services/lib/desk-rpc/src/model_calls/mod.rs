//! Requests to the language models of a site, which `assistant` and `courier` send alike.

pub mod metrics;
pub mod requests;
pub mod speech;
