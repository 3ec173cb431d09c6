//! The stored versions of each site's document.

pub(crate) mod store;
#[cfg(test)]
mod store_tests;
