//! Settings of traces.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The `[telemetry.traces]` section. OpenTelemetry's `OTEL_*` variables override it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TraceSettings {
    /// The address of an OTLP collector (gRPC), such as `http://127.0.0.1:4317`. When it is empty
    /// and no `OTEL_*` variable names a collector, tracing is off.
    pub endpoint: String,
    /// The share of requests whose traces are recorded, from 0 to 1. Failures are also recorded, up
    /// to a limit per second.
    pub sample_ratio: f64,
    /// Whether a request with a `traceparent` header joins that trace. Then the header also decides
    /// about recording, for up to 100 requests per second. Above that, `sample_ratio` decides.
    pub accept_traceparent: bool,
    /// Spans that may wait for the collector. Further spans are dropped and counted.
    pub queue_spans: usize,
}

impl Default for TraceSettings {
    fn default() -> Self {
        Self {
            endpoint: String::new(),
            sample_ratio: 0.01,
            accept_traceparent: true,
            queue_spans: 4_096,
        }
    }
}

/// The trace settings are not valid, or tracing was already set up.
#[derive(Debug, thiserror::Error)]
pub enum TracesError {
    #[error("telemetry.traces.sample_ratio: must be a number from 0 to 1")]
    InvalidRatio,
    /// The queue is smaller than one batch.
    #[error("telemetry.traces.queue_spans: must be at least 64")]
    QueueTooSmall,
    /// It does not repeat the address, which may contain a login.
    #[error(
        "telemetry.traces.endpoint or OTEL_EXPORTER_OTLP_ENDPOINT: must look like \
         http://collector:4317 for gRPC, or http://collector:4318 for HTTP"
    )]
    InvalidEndpoint,
    #[error("traces were set up twice")]
    AlreadyInitialized,
}

impl TraceSettings {
    pub fn check_trace_settings(&self) -> Result<(), TracesError> {
        if !(0.0..=1.0).contains(&self.sample_ratio) {
            return Err(TracesError::InvalidRatio);
        }
        if self.queue_spans < 64 {
            return Err(TracesError::QueueTooSmall);
        }
        Ok(())
    }
}
