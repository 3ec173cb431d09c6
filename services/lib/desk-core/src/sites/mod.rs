//! Sites: their settings and images.

pub mod configuration;
pub mod images;
