//! Settings of metrics access and traces. The log has its own settings.

use crate::traces::TraceSettings;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The `[telemetry]` section. `Debug` hides the token.
#[derive(derive_more::Debug, Clone, PartialEq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TelemetrySettings {
    /// The token that allows its bearer to change the log level and to read the `/debug` pages of
    /// the health listener. At least 16 characters. If it is empty, these requests are rejected.
    #[debug(skip)]
    pub admin_token: String,
    /// The OpenTelemetry collector.
    pub traces: TraceSettings,
}
