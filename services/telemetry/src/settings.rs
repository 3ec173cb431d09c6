//! Settings of metrics access and traces. The log has its own settings.

use crate::traces::TraceSettings;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The `[telemetry]` section. `Debug` hides the token.
#[derive(Clone, PartialEq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TelemetrySettings {
    /// The token that allows its bearer to change the log level and to read the `/debug` pages of
    /// the health listener. At least 16 characters. If it is empty, these requests are refused.
    pub admin_token: String,
    /// The OpenTelemetry collector.
    pub traces: TraceSettings,
}

impl fmt::Debug for TelemetrySettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TelemetrySettings").field("traces", &self.traces).finish_non_exhaustive()
    }
}
