//! Combines the workers' reports: sums, latency distributions, phases, the series over time, and
//! the audit's conversations. Histograms are merged, never averaged.

use crate::live_metrics;
use crate::measurements::MeasurementBucket;
use crate::message_audit::{AuditFindings, ConversationAudit, ParticipantRecord};
use crate::results::{CountedEvent, LatencyDistribution, MeasuredLatency, ResultTimeSeries};
use crate::scenario::Scenario;
use crate::worker_protocol::{ProgressReport, WorkerTotals};
use hdrhistogram::Histogram;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use strum::VariantArray as _;

/// Seconds for which latency distributions are kept separately. A message that was due earlier
/// still counts in the totals, but no longer in the series. A histogram that reaches to a minute
/// takes about 140 KB, so after an outage these seconds can hold over 100 MB, however low the load is.
const MAX_OPEN_SECONDS: u32 = 120;
/// Different notes that one run shows.
const MAX_SHOWN_NOTES: usize = 200;

/// Measurements of the coordinator at the end of a second.
#[derive(Debug, Default, Clone, Copy)]
pub(super) struct ResourceSample {
    pub(super) server_cores_used: Option<f64>,
    pub(super) server_mib: Option<f64>,
    pub(super) courier_lag: Option<Duration>,
    pub(super) generator_cores_used: Option<f64>,
    pub(super) stolen_cpu_share: Option<f64>,
}

pub(super) struct ReportAggregator {
    scenario: Scenario,
    latest_reports: Vec<WorkerTotals>,
    pub(super) measured_part: MeasurementBucket,
    /// Includes the warm-up, and the wait for answers after the last phase.
    pub(super) whole_run: MeasurementBucket,
    pub(super) phase_measurements: Vec<MeasurementBucket>,
    open_seconds: BTreeMap<u32, MeasurementBucket>,
    /// Gauges and the server's resource usage by second.
    second_samples: BTreeMap<u32, (WorkerTotals, ResourceSample)>,
    pub(super) series: ResultTimeSeries,
    pub(super) generator_lag: Histogram<u64>,
    /// Only then does a late generator affect a measurement.
    pub(super) is_measuring: bool,
    pub(super) audited_conversations: BTreeMap<u32, ConversationAudit>,
    pub(super) findings: AuditFindings,
    new_notes: Vec<String>,
    /// Notes already shown. Each is shown once.
    shown_notes: BTreeSet<String>,
}

impl ReportAggregator {
    pub(super) fn new(scenario: Scenario, worker_count: usize) -> Self {
        Self {
            phase_measurements: vec![MeasurementBucket::default(); scenario.phases.len()],
            scenario,
            latest_reports: vec![WorkerTotals::default(); worker_count],
            measured_part: MeasurementBucket::default(),
            whole_run: MeasurementBucket::default(),
            open_seconds: BTreeMap::new(),
            second_samples: BTreeMap::new(),
            series: ResultTimeSeries::default(),
            generator_lag: LatencyDistribution::new_histogram(),
            is_measuring: false,
            audited_conversations: BTreeMap::new(),
            findings: AuditFindings::default(),
            new_notes: Vec::new(),
            shown_notes: BTreeSet::new(),
        }
    }

    pub(super) fn add_worker_report(&mut self, worker: usize, report: ProgressReport) {
        for (second, measurements) in &report.seconds {
            self.add_second_measurements(*second, measurements);
            live_metrics::publish_measurements(measurements);
        }
        live_metrics::publish_latency("timer_lag".to_owned(), &report.timer_lag.0);
        if self.is_measuring {
            self.generator_lag
                .add(report.timer_lag.0)
                .expect("a growing histogram accepts any value");
        }

        self.findings.merge(report.findings);
        for note in &report.notes {
            if self.shown_notes.len() < MAX_SHOWN_NOTES && self.shown_notes.insert(note.clone()) {
                self.new_notes.push(note.clone());
            }
        }

        if let Some(latest) = self.latest_reports.get_mut(worker) {
            *latest = report.totals;
        }
    }

    pub(super) fn add_second_measurements(
        &mut self,
        second_number: u32,
        bucket: &MeasurementBucket,
    ) {
        let phases = self.scenario.phases_with_start_second();
        for ((start, phase), phase_measurements) in phases.zip(&mut self.phase_measurements) {
            if (start..start + phase.seconds).contains(&second_number) {
                phase_measurements.add_measurements(bucket);
                if !phase.warm_up {
                    self.measured_part.add_measurements(bucket);
                }
            }
        }
        self.whole_run.add_measurements(bucket);
        self.open_seconds.entry(second_number).or_default().add_measurements(bucket);
    }

    pub(super) fn add_audit_record(&mut self, record: ParticipantRecord) {
        self.audited_conversations
            .entry(record.conversation_number)
            .or_default()
            .add_participant_record(record);
    }

    pub(super) fn sum_worker_totals(&self) -> WorkerTotals {
        self.latest_reports.iter().fold(WorkerTotals::default(), |sum, worker| WorkerTotals {
            open_connections: sum.open_connections + worker.open_connections,
            open_conversations: sum.open_conversations + worker.open_conversations,
            waiting_conversations: sum.waiting_conversations + worker.waiting_conversations,
            sent_messages: sum.sent_messages + worker.sent_messages,
            answered_messages: sum.answered_messages + worker.answered_messages,
            delivered_messages: sum.delivered_messages + worker.delivered_messages,
            cpu_seconds: sum.cpu_seconds + worker.cpu_seconds,
        })
    }

    /// New notes for the user.
    pub(super) fn take_new_notes(&mut self) -> Vec<String> {
        std::mem::take(&mut self.new_notes)
    }

    /// Ends a second for the progress view: returns gauges, the server's resource usage, and everything
    /// that has been reported for that second so far.
    pub(super) fn add_sample_and_return_values(
        &mut self,
        second: u32,
        sample: ResourceSample,
    ) -> BTreeMap<String, f64> {
        let totals = self.sum_worker_totals();
        let generator_cores = sample.generator_cores_used.unwrap_or_default();
        live_metrics::publish_gauges(totals, self.findings.total_violations(), generator_cores);
        self.second_samples.insert(second, (totals, sample));
        let columns = self.series_values_of_second(second);
        while let Some(oldest) = self.second_samples.keys().next().copied()
            && oldest + MAX_OPEN_SECONDS < second
        {
            self.move_second_to_series(oldest);
        }
        columns
    }

    fn series_values_of_second(&self, second: u32) -> BTreeMap<String, f64> {
        let mut columns = BTreeMap::new();
        if let Some((totals, sample)) = self.second_samples.get(&second) {
            let measured = [
                ("connections", Some(totals.open_connections as f64)),
                ("conversations", Some(totals.open_conversations as f64)),
                ("waiting", Some(totals.waiting_conversations as f64)),
                ("server_cores_used", sample.server_cores_used),
                ("server_mib", sample.server_mib),
                ("courier_lag_s", sample.courier_lag.map(|lag| lag.as_secs_f64())),
                ("generator_cores_used", sample.generator_cores_used),
                ("stolen_cpu_share", sample.stolen_cpu_share),
            ];
            let values = measured.into_iter().filter_map(|(name, value)| Some((name, value?)));
            columns.extend(values.map(|(name, value)| (name.to_owned(), value)));
        }

        let empty = MeasurementBucket::default();
        let bucket = self.open_seconds.get(&second).unwrap_or(&empty);
        for event in CountedEvent::VARIANTS {
            let name = format!("{event}_per_s");
            columns.insert(name, bucket.event_count(*event) as f64);
        }

        for latency in MeasuredLatency::VARIANTS {
            let Some(histogram) = bucket.latency_histogram(*latency) else { continue };
            for (name, micros) in [
                ("p50", histogram.value_at_quantile(0.5)),
                ("p99", histogram.value_at_quantile(0.99)),
                ("max", histogram.max()),
            ] {
                columns.insert(format!("{latency}_{name}_ms"), micros as f64 / 1e3);
            }
        }
        columns
    }

    /// Moves a second into the series. It cannot change any more.
    fn move_second_to_series(&mut self, second: u32) {
        let columns = self.series_values_of_second(second);
        self.second_samples.remove(&second);
        self.open_seconds.retain(|open, _| *open > second);
        let row_count = self.series.at_s.len();
        self.series.at_s.push(f64::from(second) + 1.0);
        for (name, value) in columns {
            let column = self.series.columns.entry(name).or_default();
            column.resize(row_count, None);
            column.push(Some(value));
        }
        self.series.columns.values_mut().for_each(|column| column.resize(row_count + 1, None));
    }

    /// A counter by second, for the evaluation of faults.
    pub(super) fn event_counts_by_second(&self, event: CountedEvent) -> Vec<u64> {
        let name = format!("{event}_per_s");
        let column = self.series.columns.get(&name).into_iter().flatten();
        column.map(|value| value.unwrap_or(0.0) as u64).collect()
    }

    /// Completes the series at the end of the run.
    pub(super) fn close_all_seconds(&mut self) {
        while let Some(second) = self.second_samples.keys().next().copied() {
            self.move_second_to_series(second);
        }
    }
}
