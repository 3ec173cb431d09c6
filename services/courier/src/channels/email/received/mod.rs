//! The record of the emails that have arrived. Receiving writes it, and the test of a mailbox reads
//! it to learn whether its own email has come back.

pub(crate) mod store;
#[cfg(test)]
mod store_tests;
