//! Values that the processes of a cluster share: shards, time, traces and delivery keys.

pub mod delivery_key;
pub mod shard;
pub mod steady_time;
pub mod trace_context;
