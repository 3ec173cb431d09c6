//! The parts that every server process has: logs, metrics, traces and the signals that stop it.

use crate::run::initial_metrics::metric_starts_at_zero;
use crate::settings::FrontdeskSettings;
use crate::shared::collector_client::{TraceSetupError, prepare_trace_export};
use crate::shared::process_role::ProcessRole;
use frontdesk_runtime::{Job, Restartable, Supervisor, tasks, with_clone};
use frontdesk_telemetry::traces::{ProcessIdentity, ProcessShape, SpanExportLoop, init_traces};
use frontdesk_telemetry::{LogControl, LogError, MetricsError, MetricsHandle};
use std::time::Duration;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio_util::sync::CancellationToken;

/// Interval at which recorded metrics are merged, and freed memory is returned.
const UPKEEP_INTERVAL: Duration = Duration::from_secs(5);
/// The time limit for sending the remaining spans.
const STOP_GRACE: Duration = Duration::from_secs(2);

#[derive(Debug, thiserror::Error)]
pub(crate) enum ProcessStartError {
    #[error(transparent)]
    Log(#[from] LogError),
    #[error(transparent)]
    Metrics(#[from] MetricsError),
    #[error(transparent)]
    Traces(#[from] TraceSetupError),
    #[error("cannot listen for signals: {0}")]
    Signals(#[from] std::io::Error),
}

pub(crate) struct ServerProcess {
    pub(crate) logs: LogControl,
    pub(crate) metrics: MetricsHandle,
    /// Must be stopped last, so that traces of the shutdown are sent too.
    pub(crate) tasks: Supervisor,
    interrupt: Signal,
    terminate: Signal,
}

impl ServerProcess {
    pub(crate) fn start(
        settings: &FrontdeskSettings,
        identity: &ProcessIdentity,
        role: Option<ProcessRole>,
    ) -> Result<Self, ProcessStartError> {
        let logs = frontdesk_telemetry::init_logs(&settings.log)?;
        let metrics =
            frontdesk_telemetry::init_metrics(|metric| metric_starts_at_zero(metric, role))?;
        tasks::install_panic_logger();
        // The logger has replaced the hook that `main` installed.
        crate::shared::os::closed_output::exit_quietly_when_output_is_closed();

        let tasks = Supervisor::with_grace(STOP_GRACE);
        let upkeep = with_clone(&metrics, |metrics| async move {
            metrics.drain_histogram_samples();
            crate::shared::os::allocator::return_freed_memory();
        });
        tasks.spawn_job(Job::every("process.upkeep", UPKEEP_INTERVAL, upkeep));
        if let Some((config, client)) = prepare_trace_export(&settings.telemetry.traces)? {
            let shape = match role {
                None => ProcessShape::OneMachine,
                Some(ProcessRole::Node) => ProcessShape::Node,
                Some(_) => ProcessShape::OneRole,
            };
            let export =
                init_traces(&config, client, identity, shape).map_err(TraceSetupError::from)?;
            tasks.spawn_isolated("traces.export", SpanExportTask(export, tasks.stop_token()));
        }

        let interrupt = signal(SignalKind::interrupt())?;
        let terminate = signal(SignalKind::terminate())?;
        Ok(Self { logs, metrics, tasks, interrupt, terminate })
    }

    /// Waits for SIGINT or SIGTERM.
    pub(crate) async fn wait_for_stop_signal(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
        }
        tracing::info!("received a stop signal, shutting down");
    }
}

struct SpanExportTask(SpanExportLoop, CancellationToken);

impl Restartable for SpanExportTask {
    async fn run(&mut self) {
        self.0.run_until_stopped(&self.1).await;
    }
}
