//! The records of uploaded files.

pub(crate) mod sweep;
