//! The secret with which processes authenticate their deliveries to one gateway. It must never
//! appear in a log or pass through Redis.

use serde::{Deserialize, Serialize};

/// A gateway draws its key at its start. The presence group passes it to the other processes.
#[derive(Clone, Copy, PartialEq, Eq)]
#[derive(Serialize, Deserialize, derive_more::Debug, schemars::JsonSchema)]
#[serde(transparent)]
#[debug("DeliveryKey(hidden)")]
pub struct DeliveryKey([u8; 32]);

impl DeliveryKey {
    /// The bytes must come from a cryptographic random generator.
    pub const fn from_bytes(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    pub const fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}
