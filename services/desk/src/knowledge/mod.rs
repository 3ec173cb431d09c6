//! Knowledge: articles, the help centre and the assistant.

pub(crate) mod articles;
pub(crate) mod assistant_tests;
pub(crate) mod copilot;
pub(crate) mod help;
pub(crate) mod models;
pub(crate) mod passages;
pub(crate) mod questions;
pub(crate) mod websites;
