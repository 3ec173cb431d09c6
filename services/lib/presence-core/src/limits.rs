//! Limits of the presence state, with the calculation behind each.

use frontdesk_core::time::Millis;

/// How long an agent without a connection keeps its status.
pub const DISCONNECT_GRACE: Millis = Millis::from_secs(30);
/// The same for an agent who is on call.
pub const ON_CALL_GRACE: Millis = Millis::from_mins(10);

/// In slots.
pub const MIN_CAPACITY: u32 = 1;
/// In slots. Also limits reservations, because each takes at least one slot.
pub const MAX_CAPACITY: u32 = 100;

/// Maximum duration of an unconfirmed reservation. Longer requests are shortened to this.
pub const MAX_RESERVATION_TIME: Millis = Millis::from_mins(10);
/// Longer requests are shortened to this.
pub const MAX_WRAP_UP: Millis = Millis::from_mins(60);

pub const MAX_STATUS_REASON_BYTES: usize = 200;
pub const MAX_NAME_CHARS: usize = 80;
/// For one agent.
pub const MAX_AGENT_QUEUES: usize = 256;
/// For one agent.
pub const MAX_AGENT_LANGUAGES: usize = 32;

/// 100,000 agents × about 600 bytes = 60 MB.
pub const MAX_AGENTS: usize = 100_000;
/// For one agent: browsers, devices, and connections of a lost gateway that are not yet reported as
/// closed.
pub const MAX_AGENT_CONNECTIONS: usize = 64;
pub const MAX_NODES: usize = 1_024;
/// Removed nodes that are remembered, so that they cannot displace their successors. Enough for a
/// restart of every node; at 64 bytes each they take 64 KiB.
pub const MAX_FORMER_NODES: usize = MAX_NODES;
/// A host name has at most 253 bytes.
pub const MAX_ADDRESS_BYTES: usize = 260;

/// How long the owner of a shard has to finish its work. After that the shard moves anyway, which
/// the journal's epochs make safe.
pub const SHARD_RELEASE_TIMEOUT: Millis = Millis::from_secs(10);
/// Shards of a role that may move at once. With a tenth, nine in ten conversations are not affected
/// by a rebalance.
pub const MAX_MOVING_SHARDS: usize = frontdesk_core::cluster::shard::SHARD_COUNT as usize / 10;

/// Expired reservations that are remembered for each agent, so that a late confirmation knows their
/// weight. An agent has no more offers than this at once in practice.
pub const MAX_EXPIRED_RESERVATIONS: usize = 16;

/// Remembered requests. A caller gives up after 3 s. 10,000 requests/s (twice the target of
/// reservations) × 3 s = 30,000. At about 64 bytes each they take 2 MiB.
pub const MAX_REMEMBERED_REQUESTS: usize = 32_768;
