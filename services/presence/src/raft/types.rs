//! Configures the consensus library's types.

use frontdesk_presence_core::{PresenceCommand, PresenceReply};
use std::sync::Arc;

/// A serialized state, shared by the code that sends it and the code that stores it.
pub(crate) type SnapshotBytes = Arc<[u8]>;

openraft::declare_raft_types!(
    /// The types that the group replicates.
    pub(crate) TypeConfig:
        D = PresenceCommand,
        R = PresenceReply,
        NodeId = u64,
        Node = openraft::BasicNode,
);

pub(crate) type RaftEntry = openraft::type_config::alias::EntryOf<TypeConfig>;
pub(crate) type LogId = openraft::type_config::alias::LogIdOf<TypeConfig>;
pub(crate) type Vote = openraft::type_config::alias::VoteOf<TypeConfig>;
pub(crate) type StoredMembership = openraft::type_config::alias::StoredMembershipOf<TypeConfig>;
pub(crate) type RaftSnapshotMeta = openraft::type_config::alias::SnapshotMetaOf<TypeConfig>;
/// A snapshot with its bytes.
pub(crate) type RaftSnapshot = openraft::type_config::alias::SnapshotOf<TypeConfig, SnapshotBytes>;

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(
    raft_entry: RaftEntry,
    raft_snapshot: frontdesk_presence_core::PresenceState,
    raft_snapshot_meta: RaftSnapshotMeta,
    raft_vote: Vote,
);
