//! The traits by which the roles of the engine are called, and the few calls that the engine makes
//! to the desk and the courier. All other calls to those roles are in `frontdesk-desk-rpc`.
//!
//! A caller holds an `Arc<dyn Trait>` and cannot tell whether the role runs in this process or in
//! another one. Types are those of `core`: bytes are parsed at the edge and trusted inside.
//!
//! A list that clients can make grow ends by count and by bytes (`list_size`). A list that must be
//! complete, such as that of all sites, has no limit on its way.

pub mod cluster_view;
pub mod command_reply;
pub mod courier;
pub mod list_size;
pub mod paging;
pub mod presence;
pub mod process;
pub mod proposal_sender;
pub mod queueing;
pub mod reconcile_schedule;
pub mod routing;
pub mod sessions;
pub mod sites;
pub mod voter;
