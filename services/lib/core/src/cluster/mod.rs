//! Values that the processes of a cluster share: shards, the commit log, time, traces and delivery keys.

pub mod commit_log;
pub mod delivery_key;
pub mod shard;
pub mod steady_time;
pub mod trace_context;
