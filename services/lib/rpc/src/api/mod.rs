//! The traits by which the presence group and a single process are called.

pub mod cluster_view;
pub mod list_size;
pub mod presence;
pub mod process;
pub mod proposal_sender;
pub mod voter;
