//! Keeps the meters that share a counter and a histogram of the catalog, and renders their series.

use super::meter::{BUCKET_BOUNDS, OperationMeter};
use crate::metric_catalog::{self, Metric};
use crate::operation_outcome::OperationOutcome;
use crate::work_cause::WorkCause;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;
use strum::VariantNames as _;

/// By method and protocol.
pub static API_REQUESTS: OperationFamily<2> = OperationFamily::new(
    metric_catalog::API_REQUESTS.metric,
    metric_catalog::API_REQUEST_SECONDS.metric,
);
/// By call, and by whether it crossed the network.
pub static ROLE_CALLS: OperationFamily<2> = OperationFamily::new(
    metric_catalog::ROLE_CALLS.metric,
    metric_catalog::ROLE_CALL_SECONDS.metric,
);
/// By kind of statement.
pub static SQL_STATEMENTS: OperationFamily<1> = OperationFamily::new(
    metric_catalog::SQL_STATEMENTS.metric,
    metric_catalog::SQL_STATEMENT_SECONDS.metric,
);
/// By pool.
pub static SQL_POOL_WAITS: OperationFamily<1> = OperationFamily::new(
    metric_catalog::SQL_POOL_WAITS.metric,
    metric_catalog::SQL_POOL_WAIT_SECONDS.metric,
);

/// The labels of the histogram name a meter. The counter also has `cause` and `outcome`.
#[derive(Debug)]
pub struct OperationFamily<const LABELS: usize> {
    counter: Metric,
    histogram: Metric,
    /// By their labels, as the page shows them.
    meters: Mutex<BTreeMap<String, &'static OperationMeter>>,
}

impl<const LABELS: usize> OperationFamily<LABELS> {
    const fn new(counter: Metric, histogram: Metric) -> Self {
        assert!(histogram.labels.len() == LABELS && counter.labels.len() == LABELS + 2);
        Self { counter, histogram, meters: Mutex::new(BTreeMap::new()) }
    }

    /// Takes a lock and allocates, so the caller keeps the meter. Meters are never freed, so the
    /// values must come from the code.
    pub fn register_meter(&self, values: [&str; LABELS]) -> &'static OperationMeter {
        let labels = self.histogram.labels.iter().zip(values);
        let labels = labels.map(|(label, value)| format!("{}=\"{value}\"", label.name));
        let labels = Vec::from_iter(labels).join(",");
        self.meters
            .lock()
            .entry(labels)
            .or_insert_with(|| Box::leak(Box::<OperationMeter>::default()))
    }

    fn append_series(&self, page: &mut String) {
        let mut counter_lines = String::new();
        let mut histogram_lines = String::new();
        for (labels, meter) in self.meters.lock().iter() {
            if meter.buckets.iter().any(|runs| runs.load(Relaxed) > 0) {
                append_counter_lines(&mut counter_lines, self.counter.name, labels, meter);
                append_histogram_lines(&mut histogram_lines, self.histogram.name, labels, meter);
            }
        }

        for (metric, lines) in [(self.counter, counter_lines), (self.histogram, histogram_lines)] {
            if !lines.is_empty() {
                let Metric { name, kind, help, .. } = metric;
                *page += &format!("# HELP {name} {help}\n# TYPE {name} {kind}\n{lines}\n");
            }
        }
    }
}

pub(crate) fn append_operation_metrics(page: &mut String) {
    API_REQUESTS.append_series(page);
    ROLE_CALLS.append_series(page);
    SQL_STATEMENTS.append_series(page);
    SQL_POOL_WAITS.append_series(page);
}

fn append_counter_lines(lines: &mut String, name: &str, labels: &str, meter: &OperationMeter) {
    for (cause, runs) in WorkCause::VARIANTS.iter().zip(&meter.runs) {
        let runs = runs.each_ref().map(|runs| runs.load(Relaxed));
        let has_run = runs.iter().any(|count| *count > 0);

        for (index, outcome) in OperationOutcome::VARIANTS.iter().enumerate() {
            // Prometheus would miss the first failure if its series began at 1.
            let awaits_failure = has_run && index == OperationOutcome::Failed as usize;
            let count = runs[index];
            if count > 0 || awaits_failure {
                *lines += &format!(
                    "{name}{{{labels},cause=\"{cause}\",outcome=\"{outcome}\"}} {count}\n"
                );
            }
        }
    }
}

fn append_histogram_lines(lines: &mut String, name: &str, labels: &str, meter: &OperationMeter) {
    let bounds = BUCKET_BOUNDS.iter().map(|bound| bound.as_secs_f64().to_string());
    let mut count = 0;
    for (bound, runs) in bounds.chain(["+Inf".to_owned()]).zip(&meter.buckets) {
        count += runs.load(Relaxed);
        *lines += &format!("{name}_bucket{{{labels},le=\"{bound}\"}} {count}\n");
    }

    let seconds = Duration::from_nanos(meter.total_nanos.load(Relaxed)).as_secs_f64();
    *lines += &format!("{name}_sum{{{labels}}} {seconds}\n{name}_count{{{labels}}} {count}\n");
}

#[cfg(test)]
mod tests {
    use super::*;

    fn new_family() -> OperationFamily<1> {
        OperationFamily::new(SQL_STATEMENTS.counter, SQL_STATEMENTS.histogram)
    }

    fn render_series(family: &OperationFamily<1>) -> Vec<String> {
        let mut page = String::new();
        family.append_series(&mut page);
        let series = page.lines().filter_map(|line| line.strip_prefix("frontdesk_sql_"));
        series.map(str::to_owned).collect()
    }

    #[test]
    fn page_shows_only_the_operations_that_have_run() {
        let family = new_family();
        family.register_meter(["unused"]);

        for millis in [10, 1_990] {
            let meter = family.register_meter(["a"]);
            meter.add_run(WorkCause::Demand, OperationOutcome::Ok, Duration::from_millis(millis));
        }

        let expected = [
            r#"statements_total{statement="a",cause="demand",outcome="ok"} 2"#,
            r#"statements_total{statement="a",cause="demand",outcome="failed"} 0"#,
            r#"statement_seconds_bucket{statement="a",le="0.01"} 1"#,
            r#"statement_seconds_bucket{statement="a",le="0.1"} 1"#,
            r#"statement_seconds_bucket{statement="a",le="1"} 1"#,
            r#"statement_seconds_bucket{statement="a",le="+Inf"} 2"#,
            r#"statement_seconds_sum{statement="a"} 2"#,
            r#"statement_seconds_count{statement="a"} 2"#,
        ];
        assert_eq!(render_series(&family), expected);
    }

    #[test]
    fn dropped_timer_counts_as_cancelled_under_the_cause_of_its_start() {
        let family = new_family();
        let meter = family.register_meter(["a"]);

        drop(WorkCause::Periodic.apply_to_blocking(|| meter.start_timer()));

        let expected = r#"statements_total{statement="a",cause="periodic",outcome="cancelled"} 1"#;
        assert!(render_series(&family).iter().any(|line| line == expected));
    }
}
