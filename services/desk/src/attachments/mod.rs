//! The records of uploaded files.

pub(crate) mod store;
#[cfg(test)]
mod store_tests;
pub(crate) mod sweep;
