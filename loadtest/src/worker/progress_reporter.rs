//! Sends the worker's counters to the coordinator once a second.

use super::error::WorkerError;
use super::lag_probe::LagProbe;
use super::worker_context::{WorkerContext, send_to_coordinator};
use crate::resource_usage;
use crate::results::latency::SerializableHistogram;
use crate::worker_protocol::{ProgressReport, WorkerMessage, WorkerTotals};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::{MissedTickBehavior, interval};

const REPORT_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct ProgressReporter {
    stop: oneshot::Sender<()>,
    task: JoinHandle<Result<(), WorkerError>>,
}

impl ProgressReporter {
    /// Sends the last report.
    pub(super) async fn send_last_report(self) -> Result<(), WorkerError> {
        // Fails only when the task has ended; the next line handles that.
        let _ = self.stop.send(());
        self.task.await?
    }
}

/// The worker owns the task and ends it.
pub(super) fn start_progress_reporter(context: Arc<WorkerContext>) -> ProgressReporter {
    let (stop, mut stopped) = oneshot::channel();
    let task = tokio::spawn(async move {
        let probe = LagProbe::start_lag_probe(context.clone());
        let mut ticks = interval(REPORT_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
        let mut is_last = false;
        while !is_last {
            tokio::select! {
                _ = ticks.tick() => {}
                _ = &mut stopped => is_last = true,
            }
            let report = Box::new(build_progress_report(&context, &probe)?);
            send_to_coordinator(&context.report_sender, WorkerMessage::ProgressReport(report))
                .await;
        }
        Ok(())
    });
    ProgressReporter { stop, task }
}

fn build_progress_report(
    context: &WorkerContext,
    probe: &LagProbe,
) -> Result<ProgressReport, WorkerError> {
    let read_gauge = |gauge: &AtomicU64| gauge.load(Ordering::Relaxed);
    let gauges = &context.gauges;
    let findings = std::mem::take(&mut *context.findings.lock());
    let notes = std::mem::take(&mut *context.notes.lock());
    let seconds = context.measurements.take_all_buckets();
    let totals = WorkerTotals {
        open_connections: read_gauge(&gauges.open_connections),
        open_conversations: read_gauge(&gauges.open_conversations),
        waiting_conversations: read_gauge(&gauges.waiting_conversations),
        sent_messages: read_gauge(&gauges.sent_messages),
        answered_messages: read_gauge(&gauges.answered_messages),
        delivered_messages: read_gauge(&gauges.delivered_messages),
        cpu_seconds: resource_usage::own_cpu_time()?.as_secs_f64(),
    };
    let timer_lag = SerializableHistogram(probe.take_lag_histogram());
    Ok(ProgressReport { totals, seconds, timer_lag, findings, notes })
}
