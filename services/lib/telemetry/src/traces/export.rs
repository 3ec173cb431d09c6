//! Exports spans to the collector: a bounded queue and a task that sends batches. Recording a span
//! never waits; when the queue is full, the span is dropped and counted.
//!
//! This is our own code, because `opentelemetry_sdk` does not count the spans that it drops.

use super::per_second_limit::PerSecondLimit;
use super::{TraceSettings, TracesError};
use crate::metric_catalog::{self, Counter};
use opentelemetry::KeyValue;
use opentelemetry_otlp::{SpanExporter, WithExportConfig as _};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::trace::{SpanData, SpanExporter as _};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

/// Spans per export: about 100 KiB.
const MAX_BATCH_SPANS: usize = 512;
const EXPORT_INTERVAL: Duration = Duration::from_secs(1);
const EXPORT_DEADLINE: Duration = Duration::from_secs(5);
/// Failures of unrecorded work that are traced per second. This keeps a flood of rejected requests
/// from becoming a flood of spans.
const FAILURES_PER_SECOND: u64 = 100;
/// Requests and calls that are recorded per second because a client asks for it. Strangers must not
/// decide how much tracing costs.
pub(super) const INCOMING_PER_SECOND: u64 = 100;

/// The process, as it is named in its spans.
#[derive(Debug, Clone)]
pub struct ProcessIdentity {
    pub role: String,
    pub instance: String,
}

#[derive(Debug)]
pub(super) struct SpanQueue {
    spans: mpsc::Sender<SpanData>,
    queue_full_drops: Counter,
    /// Limits the spans for failures of unrecorded work.
    pub(super) failure_limit: PerSecondLimit,
    /// Limits the spans that clients ask for.
    pub(super) incoming_limit: PerSecondLimit,
}

impl SpanQueue {
    fn new(spans: mpsc::Sender<SpanData>, drop_counter: impl Fn(&'static str) -> Counter) -> Self {
        Self {
            spans,
            queue_full_drops: drop_counter("queue_full"),
            failure_limit: PerSecondLimit::new(
                FAILURES_PER_SECOND,
                drop_counter("too_many_failures"),
            ),
            incoming_limit: PerSecondLimit::new(
                INCOMING_PER_SECOND,
                drop_counter("too_many_incoming"),
            ),
        }
    }

    /// Sends spans to a receiver other than the exporter, without counting them.
    pub(super) fn without_drop_metrics(spans: mpsc::Sender<SpanData>) -> Self {
        Self::new(spans, |_| Counter::noop())
    }

    pub(super) fn queue_span(&self, span: SpanData) {
        if self.spans.try_send(span).is_err() {
            self.queue_full_drops.increment(1);
        }
    }
}

pub(super) fn build_exporter(
    settings: &TraceSettings,
    identity: &ProcessIdentity,
) -> Result<(SpanQueue, SpanExportLoop), TracesError> {
    let mut exporter = SpanExporter::builder()
        .with_tonic()
        .with_endpoint(&settings.endpoint)
        .with_timeout(EXPORT_DEADLINE)
        .build()
        .map_err(|error| TracesError::InvalidEndpoint(error.to_string()))?;

    let resource_attributes = [
        KeyValue::new("service.name", "frontdesk"),
        KeyValue::new("service.version", env!("CARGO_PKG_VERSION")),
        KeyValue::new("service.instance.id", identity.instance.clone()),
        KeyValue::new("frontdesk.role", identity.role.clone()),
    ];
    exporter.set_resource(&Resource::builder_empty().with_attributes(resource_attributes).build());
    let (spans, queued_spans) = mpsc::channel(settings.queue_spans);
    let drop_counter = |reason| metric_catalog::TRACES_DROPPED_SPANS.with_labels([reason]);
    let span_queue = SpanQueue::new(spans, drop_counter);
    Ok((span_queue, SpanExportLoop { exporter, queued_spans, is_collector_available: true }))
}

pub struct SpanExportLoop {
    exporter: SpanExporter,
    queued_spans: mpsc::Receiver<SpanData>,
    is_collector_available: bool,
}

impl SpanExportLoop {
    /// Sends the remaining spans after `stop`.
    pub async fn run_until_stopped(&mut self, stop: &CancellationToken) {
        let mut batch = Vec::new();
        let mut ticker = tokio::time::interval(EXPORT_INTERVAL);
        ticker.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);

        let mut is_running = true;
        while is_running {
            tokio::select! {
                () = stop.cancelled() => is_running = false,
                _ = ticker.tick() => {}
                received = self.queued_spans.recv_many(&mut batch, MAX_BATCH_SPANS), if batch.len() < MAX_BATCH_SPANS => {
                    if received > 0 && batch.len() < MAX_BATCH_SPANS {
                        continue;
                    }
                }
            }
            self.export_batch(&mut batch).await;
        }

        self.queued_spans.close();
        while self.queued_spans.recv_many(&mut batch, MAX_BATCH_SPANS).await > 0 {
            self.export_batch(&mut batch).await;
        }
    }

    async fn export_batch(&mut self, batch: &mut Vec<SpanData>) {
        if batch.is_empty() {
            return;
        }

        let spans = std::mem::take(batch);
        let count = spans.len() as u64;
        let result = tokio::time::timeout(EXPORT_DEADLINE, self.exporter.export(spans)).await;
        let result = result.map_err(|_| "the collector did not answer in time".to_owned());
        let result = result.and_then(|result| result.map_err(|error| error.to_string()));
        let outcome = if result.is_ok() { "sent" } else { "failed" };
        metric_catalog::TRACES_EXPORTED_SPANS.with_labels([outcome]).increment(count);

        match result {
            Err(error) if self.is_collector_available => {
                tracing::warn!(
                    event = "telemetry.trace_export_failed",
                    error,
                    "cannot export traces, dropping them until the collector accepts them"
                );
                self.is_collector_available = false;
            }
            Ok(()) if !self.is_collector_available => {
                tracing::info!("trace export works again");
                self.is_collector_available = true;
            }
            Ok(()) | Err(_) => {}
        }
    }
}
