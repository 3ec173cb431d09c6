//! Names and types of uploaded files.

pub mod file_name;
pub mod file_type;
