//! The settings of the queueing role.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct QueueingSettings {
    /// The number of groups into which the sites are divided, 1–64. Each group is a task.
    pub site_groups: usize,
    /// Seconds between two audits, which compare the queues with the conversations. A takeover or a
    /// lost update causes a comparison at once.
    pub reconcile_secs: u64,
}

impl Default for QueueingSettings {
    fn default() -> Self {
        Self { site_groups: 4, reconcile_secs: 60 }
    }
}

impl QueueingSettings {
    pub(crate) fn group_count(&self) -> usize {
        self.site_groups.clamp(1, 64)
    }

    pub(crate) fn audit_interval(&self) -> Duration {
        Duration::from_secs(self.reconcile_secs.max(1))
    }
}
