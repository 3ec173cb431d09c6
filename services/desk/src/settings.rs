//! The settings of the desk.

use crate::calls::relay::RelaySettings;
use crate::setup::SetupSettings;
use frontdesk_core::time::Millis;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DeskSettings {
    /// Maximum number of passwords that are checked at the same time, at least 1. Each uses a core
    /// for about 20 ms and `password_cost.memory_kib` of memory.
    pub max_concurrent_sign_ins: usize,
    /// Maximum number of sign-ins that wait for a password check. More are refused and may retry.
    /// With 2 checks at once and 20 ms each, 64 wait at most 0.64 s.
    pub max_waiting_sign_ins: usize,
    /// How long sites and accounts are cached, in milliseconds. Changes by other processes are seen
    /// after this time at the latest.
    #[schemars(with = "u64")]
    pub cache_for_ms: Millis,
    /// The cost of a password hash (argon2id), for new passwords.
    pub password_cost: PasswordCost,
    /// The first site and its administrator. These settings have no effect once they exist.
    pub setup: SetupSettings,
    /// The TURN server that carries calls. Without one, calls work only inside one network.
    pub relay: RelaySettings,
}

impl Default for DeskSettings {
    fn default() -> Self {
        Self {
            max_concurrent_sign_ins: 2,
            max_waiting_sign_ins: 64,
            cache_for_ms: Millis::from_secs(5),
            password_cost: PasswordCost::default(),
            setup: SetupSettings::default(),
            relay: RelaySettings::default(),
        }
    }
}

/// The cost of argon2id for new passwords. Stored hashes keep their cost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PasswordCost {
    /// In KiB, at least 8.
    pub memory_kib: u32,
    /// Passes over the memory, at least 1.
    pub passes: u32,
}

impl Default for PasswordCost {
    /// The minimum that OWASP recommends: 19 MiB and two passes.
    fn default() -> Self {
        Self { memory_kib: 19 * 1024, passes: 2 }
    }
}
