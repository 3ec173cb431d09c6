//! The state machine that the Raft group replicates: agents and their free slots, cluster nodes,
//! and the owners of shards.
//!
//! Every replica applies the same commands at the same log indexes and must reach the same state.
//! Nothing here may therefore read a clock, draw a random number, or iterate over a map without a
//! fixed order. The time comes with each command. The epoch of a shard is the log index of its
//! assignment, plus the group's `epoch_offset`.

// `test_support` is also compiled into the tests of the crates that build on this one.
#[cfg(test)]
extern crate self as frontdesk_presence_core;

mod agent_delta;
mod agent_presence;
mod agent_queue_limit;
mod agent_view;
mod cluster_nodes;
mod command;
mod database_owner;
mod founding;
mod grace_renewal;
pub mod limits;
mod placement;
mod plan;
mod recent_requests;
mod rejection;
mod settled_placement;
pub mod skills;
mod state;
#[cfg(test)]
#[allow(dead_code, reason = "the tests of the conversation use the rest")]
mod test_support;
#[cfg(test)]
mod tests;

pub use agent_delta::AgentDelta;
pub use agent_queue_limit::AgentQueueLimit;
pub use agent_view::{AgentProfile, AgentStatus, AgentView, Reservation, ReservationState};
pub use cluster_nodes::{ClusterNode, NodeRole, build_node_id, node_name};
pub use command::{
    AgentKey, AppliedPresenceCommand, PresenceAction, PresenceCommand, PresenceReply, RequestId,
};
pub use database_owner::{
    ForeignDatabase, GroupIdentity, Ownership, StoredOwner, choose_epoch_offset, judge_ownership,
};
pub use founding::{FoundingProgress, FoundingStep, next_founding_step};
pub use grace_renewal::{GracePlan, GraceRenewal};
pub use placement::{PlacedBy, RoleShard, ShardMove, ShardPlacement};
pub use plan::plan_placement;
pub use rejection::PresenceRejection;
pub use settled_placement::SettledPlacement;
pub use state::PresenceState;
