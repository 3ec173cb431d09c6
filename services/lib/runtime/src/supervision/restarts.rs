//! Runs one task, and applies its policy after each failure.

use super::policy::{Blame, Policy, Restartable};
use super::process::{TaskRegistration, TaskState, report_fatal_failure};
use super::quarantine::SET_ASIDE_FOR;
use crate::Backoff;
use frontdesk_telemetry::metric_catalog;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

/// It doubles with each restart, so the last of the budget waits 0.8 s.
const FIRST_RESTART_DELAY: Duration = Duration::from_millis(50);
pub(super) const RESTART_BUDGET: usize = 5;
const RESTART_BACKOFF: Backoff =
    Backoff::doubling(FIRST_RESTART_DELAY, Duration::MAX).with_max_retries(RESTART_BUDGET as u32);
/// A task that has run this long gets its whole budget back.
pub(super) const STABLE_AFTER: Duration = Duration::from_secs(60);
/// An owner that is dropped may close a task's mailbox a moment before it drops the supervisor.
const OWNER_DROP_TIME: Duration = Duration::from_millis(250);

/// [`Restartable`] as a trait object, so that the loop below is compiled once.
pub(super) trait BoxedRestartable: Send {
    fn run_boxed(&mut self) -> BoxFuture<'_, ()>;
    fn recover_boxed(&mut self) -> Blame;
}

impl<T: Restartable> BoxedRestartable for T {
    fn run_boxed(&mut self) -> BoxFuture<'_, ()> {
        self.run().boxed()
    }

    fn recover_boxed(&mut self) -> Blame {
        self.recover()
    }
}

pub(super) async fn run_under_policy(
    registration: TaskRegistration,
    mut task: Box<dyn BoxedRestartable>,
    stop: CancellationToken,
) {
    let name = registration.name;
    let mut budget = RESTART_BACKOFF.pauses();
    loop {
        let started_at = Instant::now();
        let Some(cause) = run_until_failure(&registration, &mut *task, &stop).await else { return };
        if registration.policy == Policy::Vital {
            return report_fatal_failure(name, cause);
        }

        if started_at.elapsed() >= STABLE_AFTER {
            budget = RESTART_BACKOFF.pauses();
        }
        let (state, delay) = match catch_unwind(AssertUnwindSafe(|| task.recover_boxed())) {
            Err(_) => return report_fatal_failure(name, "cannot recover from a panic"),
            Ok(Blame::Subject) => (TaskState::Running, FIRST_RESTART_DELAY),
            Ok(Blame::Task) => match (budget.next(), registration.policy) {
                (Some(delay), _) => (TaskState::Restarting, delay),
                (None, Policy::Isolated) => (TaskState::SetAside, SET_ASIDE_FOR),
                (None, _) => return report_fatal_failure(name, "fails again and again"),
            },
        };

        log_restart(name, cause, state);
        registration.set_state(state);
        if stop.run_until_cancelled(sleep(delay)).await.is_none() {
            return;
        }
        registration.count_restart();
    }
}

/// Returns how the task has failed, or `None` if its end is expected.
async fn run_until_failure(
    registration: &TaskRegistration,
    task: &mut dyn BoxedRestartable,
    stop: &CancellationToken,
) -> Option<&'static str> {
    let running = async {
        #[cfg(debug_assertions)]
        futures::future::select(task.run_boxed(), std::pin::pin!(registration.panic_on_request()))
            .await;
        #[cfg(not(debug_assertions))]
        task.run_boxed().await;
    };

    let cause = match AssertUnwindSafe(running).catch_unwind().await {
        Ok(()) if registration.policy == Policy::Isolated => return None,
        Ok(()) => {
            stop.run_until_cancelled(sleep(OWNER_DROP_TIME)).await;
            "has ended unexpectedly"
        }
        Err(_) => {
            crate::tasks::count_caught_panic(registration.name);
            "has panicked"
        }
    };
    (!stop.is_cancelled()).then_some(cause)
}

fn log_restart(task: &'static str, cause: &'static str, state: TaskState) {
    metric_catalog::TASKS_RESTARTS.increment(1);
    if state == TaskState::SetAside {
        tracing::error!(
            event = "runtime.task_set_aside",
            task,
            seconds = SET_ASIDE_FOR.as_secs(),
            "a task panics again and again, pausing it while the others go on"
        );
    } else {
        tracing::warn!(
            event = "runtime.task_restarted",
            task,
            cause,
            "a task failed, restarting it"
        );
    }
}
