//! The Raft group that replicates `frontdesk_core::presence::PresenceState`.
//!
//! Only this module uses the consensus library, and none of the library's types is public.
//! `presence-core` defines the effect of each command.

mod applied_state;
mod error;
mod grpc_service;
mod grpc_transport;
mod leadership;
mod local_router;
mod local_voter;
mod membership;
mod network;
mod node_liveness;
mod presence_group;
mod settings;
mod storage;
mod transport;
mod types;
mod update_stream;
mod voter_calls;

mod encoding;
pub mod fuzzing;
mod voter_requests;

pub use applied_state::PlacementChange;
pub use error::GroupError;
pub use grpc_transport::GrpcRaftTransport;
pub use local_router::LocalRouter;
pub use presence_group::PresenceGroup;
pub use settings::GroupSettings;
pub use storage::{MemoryDisk, VoterDisk, has_raft_log};
pub use transport::{
    RaftTransport, RaftTransportError, VoterAddress, VoterRequest, VoterRequestKind,
};
