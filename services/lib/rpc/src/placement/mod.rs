//! Follows the shard placement that the presence group decides. Together with the journal, this is
//! responsible for guarantee P5 in the handbook: only one process writes to a conversation.
//!
//! A shard of `sessions` contains conversations, a shard of `queueing` or `routing` contains sites,
//! and a shard of `courier` contains both. The presence group, which has 1, 3 or 5 voters, gives
//! each shard to one process.
//!
//! Every process sends a heartbeat each 500 ms, and the leader removes it after 3 s of silence
//! (`cluster.node_ttl_seconds`). The leader does not count its own pauses as silence, and the Raft
//! log, not a clock, decides which start of a process is the latest. Every 250 ms the leader plans
//! which shards to assign or move (`frontdesk_core::presence`).
//!
//! A silent process need not be dead. It may be frozen, wake up after its shards have moved, and go
//! on writing. So each assignment of a shard has an epoch, which rises with the Raft log. The
//! new owner claims the shard in the journal with that epoch, and every append carries the epoch of
//! its writer. The transaction that stores the events rejects an older epoch, so the former owner
//! can no longer write, whatever it believes. This is known as fencing.
//!
//! In a planned move, the old owner first finishes its work and releases the shard. After 10 s the
//! shard moves even without a release, which the epochs make safe. Meanwhile commands wait in the
//! calling process for up to 8 s, and then reach the new owner in order (`commands`). At most a
//! tenth of a role's shards move at once, so most conversations notice nothing. A quiet shard is
//! released before the next plan, so the second process of a role has its half after about 2 s.
//!
//! A new presence group begins a new Raft log, so its epochs say nothing about those of another group.
//! A database therefore belongs to one group, as `database_ownership.rs` in `wiring` explains.

mod follow;
mod ownership;
mod shard_host;

pub use follow::follow_placement;
pub use ownership::ShardOwnership;
pub use shard_host::{AcquireError, ShardHost};
