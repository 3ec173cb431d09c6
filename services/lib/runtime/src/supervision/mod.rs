//! Owns tasks. Every long-lived task has a name and a [`Policy`] for its failure, so that no part
//! of a process can die in silence.
//!
//! A task that panics would otherwise leave a process that looks healthy but no longer works. So a
//! `Supervisor` owns the tasks of one part of a process, which stop together. Choose the way to
//! start a task by what it can do after a failure:
//!
//! | the task | start it with |
//! |---|---|
//! | can rebuild its state | `spawn_restarting`; a `Restartable` keeps what must survive |
//! | cannot know what it has missed | `spawn_vital` or `spawn_vital_thread`; the process exits |
//! | works for one site, or may end by itself | `spawn_isolated` |
//! | repeats at an interval | `spawn_job` |
//! | ends with its request or connection | `spawn` |
//!
//! A vital or restarting task that returns before `begin_stop` has failed, so stop a task before
//! the things that it reads. A task that serves many conversations or sites names each to its
//! `Quarantine`, which sets aside one that panics again and again.
//!
//! A debug build lets tests make any task panic (`tests/support/task_panics.rs`). They take the
//! list of tasks from the running process, so they also cover a new one.
//! `services/docs/operate/supervision.md` describes the policies for operators.

mod job;
mod policy;
mod process;
mod quarantine;
mod restarts;
#[cfg(test)]
mod tests;

pub use job::Job;
pub use policy::{Blame, Policy, Restartable, with_clone};
#[cfg(debug_assertions)]
pub use process::inject_panic;
pub use process::{
    FatalFailure, SupervisedTaskStatus, check_tasks_are_running, find_fatal_failure,
    list_supervised_tasks, spawn_vital_thread, wait_for_fatal_failure,
};
pub use quarantine::Quarantine;

use crate::tasks;
use futures::future::OptionFuture;
use parking_lot::Mutex;
use process::TaskRegistration;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

/// An aborted task ends when it next yields, and a stuck one never does.
const ABORT_TIMEOUT: Duration = Duration::from_secs(2);

/// The tasks of one part of a process, which stop together. Clones share them, and dropping the
/// last clone aborts the long-lived ones. Tasks must be started within a runtime.
#[derive(Debug, Clone, Default)]
pub struct Supervisor(Arc<OwnedTasks>);

#[derive(Debug, Default)]
struct OwnedTasks {
    stop: CancellationToken,
    grace: Duration,
    all: TaskTracker,
    long_lived: Mutex<JoinSet<()>>,
}

impl Drop for OwnedTasks {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

impl Supervisor {
    /// Its stop aborts the tasks at once.
    pub fn new() -> Self {
        Self::default()
    }

    /// Its stop gives the tasks this long to finish their work. They must watch `stop_token`.
    pub fn with_grace(grace: Duration) -> Self {
        let (stop, all, long_lived) = Default::default();
        Self(Arc::new(OwnedTasks { stop, grace, all, long_lived }))
    }

    /// Starts a task that ends by itself, such as a request. A panic ends only this task.
    pub fn spawn<F>(&self, name: &'static str, task: F) -> JoinHandle<F::Output>
    where
        F: Future<Output: Send> + Send + 'static,
    {
        tasks::spawn_tracked(&self.0.all, name, task)
    }

    /// See [`Policy::Vital`].
    pub fn spawn_vital(&self, name: &'static str, task: impl Future<Output = ()> + Send + 'static) {
        let mut task = Some(Box::pin(task));
        self.supervise(name, Policy::Vital, move || {
            let only_run = OptionFuture::from(task.take());
            async move { only_run.await.unwrap_or_default() }
        });
    }

    /// See [`Policy::Restarting`].
    pub fn spawn_restarting(&self, name: &'static str, task: impl Restartable) {
        self.supervise(name, Policy::Restarting, task);
    }

    /// See [`Policy::Isolated`].
    pub fn spawn_isolated(&self, name: &'static str, task: impl Restartable) {
        self.supervise(name, Policy::Isolated, task);
    }

    /// Repeats a job until the stop, with [`Policy::Isolated`].
    pub fn spawn_job(&self, job: Job) {
        self.spawn_isolated(job.name(), job.repeat_until(self.stop_token()));
    }

    fn supervise(&self, name: &'static str, policy: Policy, task: impl Restartable) {
        let registration = TaskRegistration::new(name, policy);
        let running = restarts::run_under_policy(registration, Box::new(task), self.stop_token());

        let mut long_lived = self.0.long_lived.lock();
        while long_lived.try_join_next().is_some() {}
        tasks::spawn_in_set(&mut long_lived, name, self.0.all.track_future(running));
    }

    /// Cancelled when the stop begins.
    pub fn stop_token(&self) -> CancellationToken {
        self.0.stop.clone()
    }

    /// From now on the tasks may return, and none starts again.
    pub fn begin_stop(&self) {
        self.0.stop.cancel();
    }

    /// Waits for all tasks during the grace time, and then aborts the long-lived ones. Returns the
    /// number of tasks that did not finish by themselves.
    pub async fn stop(&self) -> usize {
        self.begin_stop();
        self.0.all.close();
        if !self.0.grace.is_zero() {
            let _ = timeout(self.0.grace, self.0.all.wait()).await;
        }

        let unfinished = self.0.all.len();
        let mut long_lived = std::mem::take(&mut *self.0.long_lived.lock());
        let _ = timeout(ABORT_TIMEOUT, long_lived.shutdown()).await;
        unfinished
    }
}
