//! Work that repeats at an interval.

use super::policy::Restartable;
use frontdesk_telemetry::WorkCause;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use std::time::Duration;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

/// Runs of a job never overlap. A run may be dropped at any point, so it must be safe to repeat.
pub struct Job {
    name: &'static str,
    interval: Duration,
    first_delay: Duration,
    run: Box<dyn FnMut() -> BoxFuture<'static, ()> + Send>,
}

impl Job {
    /// The first run starts at once. `interval` is the pause after each run.
    pub fn every<F: Future<Output = ()> + Send + 'static>(
        name: &'static str,
        interval: Duration,
        mut run: impl FnMut() -> F + Send + 'static,
    ) -> Self {
        Self { name, interval, first_delay: Duration::ZERO, run: Box::new(move || run().boxed()) }
    }

    /// Delays the first run, also after a panic.
    pub fn starting_after(self, first_delay: Duration) -> Self {
        Self { first_delay, ..self }
    }

    pub fn name(&self) -> &'static str {
        self.name
    }

    pub(super) fn repeat_until(self, stop: CancellationToken) -> impl Restartable {
        RepeatedJob { job: self, stop }
    }
}

struct RepeatedJob {
    job: Job,
    stop: CancellationToken,
}

impl Restartable for RepeatedJob {
    async fn run(&mut self) {
        let job = &mut self.job;
        let repeating = async move {
            sleep(job.first_delay).await;
            loop {
                WorkCause::Periodic.apply_to((job.run)()).await;
                sleep(job.interval).await;
            }
        };
        self.stop.run_until_cancelled(repeating).await;
    }
}
