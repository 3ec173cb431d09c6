//! The presence role: which agents are online and have free capacity, which nodes exist, and which
//! node owns each shard.
//!
//! `frontdesk_core::presence` makes the decisions, and the module `raft` replicates them. This
//! crate converts requests into commands, applies timeouts and converts the replies. It must not
//! keep any state that the group does not have.
//!
//! Only the leader measures which nodes are alive, in memory. The group decides the consequences.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tasks of tests need no names"))]

mod agent_metrics;
mod error;
mod expiry;
mod metrics;
mod placement_loop;
mod raft;
mod reachability;
mod service;
mod settings;

pub use error::PresenceStartError;
pub use raft::MemoryDisk;
pub use raft::fuzzing;
pub use raft::{
    GroupError, GroupSettings, GrpcRaftTransport, LocalRouter, PlacementChange, PresenceGroup,
    RaftTransport, RaftTransportError, VoterAddress, VoterDisk, VoterRequest, VoterRequestKind,
    has_raft_log,
};
pub use reachability::has_roles_for_clients;
pub use service::PresenceService;
pub use settings::{FounderSettings, PresenceSettings};
