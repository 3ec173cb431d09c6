//! Carries calls between the processes of a cluster, and declares the calls to `presence`.
//! A caller cannot tell whether the other role runs in the same process.
//!
//! `api` declares the traits of presence and of a process, and `calls` carries the calls of all roles.
//! `frontdesk-conversation-rpc` and `frontdesk-desk-rpc` declare those of the other roles. `LocalRoles`
//! serves this process's roles to others, and `ClusterClient` knows which process owns each shard.
//! This crate contains no business rules, and knows nothing of conversations.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tasks of tests need no names"))]

pub mod api;
pub mod calls;
mod change_feed;
mod cluster;
mod deadline;
mod direct_deliveries;
mod fair_channel;
mod format_gate;
pub mod grpc_service;
mod local_roles;
mod metrics;
mod placement;
mod presence_service;
mod private_file;
mod remote_presence;
pub mod tls;
pub mod wire;

use wire::WireOwner;

pub use calls::{MAX_MESSAGE_BYTES, OwnServices, TracedMethod, answer_traced_call};
pub use change_feed::ChangeListener;
pub use cluster::{
    ChannelPool, ClusterClient, ClusterSettings, ProcessClient, VoterClient, VoterClocks,
    find_stuck_shard_task,
};
pub use deadline::{WithDeadlines, with_deadline};
pub use direct_deliveries::DirectDeliverySender;
pub use fair_channel::{FairReceiver, FairSender, fair_channel};
pub use format_gate::{
    active_format, check_format_is_active, is_format_active, learn_active_format,
};
pub use frontdesk_proto::ApiError;
pub use local_roles::LocalRoles;
pub use placement::{AcquireError, ShardHost, ShardOwnership, follow_placement};
pub use private_file::write_file_durably;
pub use remote_presence::RemotePresence;
