//! The settings of the courier role.

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CourierSettings {
    /// Seconds between two checks for events of which no notice has arrived, 1–3,600. Search and
    /// mail see the plain messages of a live chat within this time.
    pub check_secs: u64,
}

impl Default for CourierSettings {
    fn default() -> Self {
        Self { check_secs: 60 }
    }
}
