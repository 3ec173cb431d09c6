//! Fits the process to the operating system: its memory, disks, open files and output.

pub(crate) mod allocator;
pub(crate) mod closed_output;
pub(crate) mod disks;
pub(crate) mod open_file_limit;
