//! Follows the shard placement that the presence group decides.

mod follow;
mod ownership;
mod shard_host;

pub use follow::follow_placement;
pub use ownership::ShardOwnership;
pub use shard_host::{AcquireError, ShardHost};
