//! The parts that the other folders have in common.

pub mod content_version;
pub mod html;
