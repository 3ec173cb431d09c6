//! Renders the metrics of the process in the Prometheus text format. The metrics are defined in
//! `metric_catalog`.

use crate::metric_catalog::{self, BucketScale, Metric, MetricKind};
use metrics::{describe_counter, describe_gauge, describe_histogram};
use metrics_exporter_prometheus::{BuildError, Matcher, PrometheusBuilder, PrometheusHandle};

/// From 50 µs to 10 s, about three buckets per decade.
const WORK_SECONDS_BUCKETS: [f64; 16] = [
    0.000_05, 0.000_1, 0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5,
    1.0, 2.5, 10.0,
];
/// Durations that people wait: from 1 s to 1 h.
const WAIT_SECONDS_BUCKETS: [f64; 10] =
    [1.0, 2.5, 5.0, 10.0, 30.0, 60.0, 120.0, 300.0, 900.0, 3_600.0];
/// Powers of four, for batch sizes and queue depths.
const COUNT_BUCKETS: [f64; 8] = [1.0, 4.0, 16.0, 64.0, 256.0, 1_024.0, 4_096.0, 16_384.0];

#[derive(Debug, thiserror::Error)]
pub enum MetricsError {
    #[error("cannot set up metrics: {0}")]
    InvalidBuckets(#[from] BuildError),
    #[error("metrics were set up twice")]
    AlreadyInitialized,
}

#[derive(Debug, Clone)]
pub struct MetricsHandle(PrometheusHandle);

impl MetricsHandle {
    /// Renders all metrics, including the resource usage of the process.
    pub fn render_prometheus_text(&self) -> String {
        let mut page = self.0.render();
        crate::operations::append_operation_metrics(&mut page);
        crate::busiest_sites::append_busiest_sites(&mut page);
        crate::process_metrics::append_process_metrics(&mut page);
        page
    }

    /// Moves recorded samples into their histograms. Call it every few seconds; otherwise samples
    /// pile up while no Prometheus server reads them.
    pub fn drain_histogram_samples(&self) {
        self.0.run_upkeep();
    }
}

/// Starts recording. May be called once per process.
///
/// The series of the chosen metrics exist at once. Prometheus sees no increase in a counter that
/// first appears at 1, so an alert would miss the first failure.
pub fn init_metrics(
    starts_at_zero: impl Fn(&Metric) -> bool,
) -> Result<MetricsHandle, MetricsError> {
    let definitions = metric_catalog::all_metrics();
    let mut builder = PrometheusBuilder::new();
    for metric in definitions.iter().filter(|metric| metric.kind == MetricKind::Histogram) {
        let buckets: &[f64] = match metric.bucket_scale() {
            BucketScale::WorkSeconds => &WORK_SECONDS_BUCKETS,
            BucketScale::WaitSeconds => &WAIT_SECONDS_BUCKETS,
            BucketScale::Counts => &COUNT_BUCKETS,
        };
        builder = builder.set_buckets_for_metric(Matcher::Full(metric.name.into()), buckets)?;
    }

    let recorder = builder.build_recorder();
    let handle = recorder.handle();
    metrics::set_global_recorder(recorder).map_err(|_| MetricsError::AlreadyInitialized)?;
    definitions.iter().for_each(describe_metric);
    for metric in definitions.into_iter().filter(starts_at_zero) {
        metric.create_all_series();
    }
    Ok(MetricsHandle(handle))
}

fn describe_metric(metric: &Metric) {
    match metric.kind {
        MetricKind::Counter => describe_counter!(metric.name, metric.help),
        MetricKind::Gauge => describe_gauge!(metric.name, metric.help),
        MetricKind::Histogram => describe_histogram!(metric.name, metric.help),
    }
}
