//! Tests that every store of files and every driver of the desk's database must pass.

pub mod attachments;
pub mod desk;
