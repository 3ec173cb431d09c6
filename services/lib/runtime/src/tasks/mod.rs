//! Starts all tasks of the process and measures them by name: how many are alive, how often they
//! are polled, and how long they run. This shows tasks that are stuck or never idle. A lint rejects
//! `tokio::spawn` elsewhere.
//!
//! Only heartbeats may depend on these measurements, and no lock may be held while a task runs.

mod panics;
mod task_statistics;
#[cfg(test)]
mod tests;

pub use panics::install_panic_logger;
pub use task_statistics::TaskGroupStatistics;

use crate::simulation::{simulated_surroundings, wait_for_simulated_work};
use parking_lot::Mutex;
use pin_project_lite::pin_project;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::{Duration, Instant};
use task_statistics::{TaskKind, TaskStatistics};
use tokio::task::{AbortHandle, JoinHandle, JoinSet};
use tokio_util::task::TaskTracker;

/// All task kinds by name; a few dozen.
static TASK_KINDS: Mutex<BTreeMap<&'static str, Arc<TaskKind>>> = Mutex::new(BTreeMap::new());

thread_local! {
    static RUNNING_TASK_NAME: Cell<Option<&'static str>> = const { Cell::new(None) };
}

/// Starts a task that ends with its request or connection; a long-lived one needs a `Supervisor`.
/// All tasks of one kind share a name, such as `gateway.connection`. Must be called within a runtime.
#[track_caller]
#[expect(clippy::disallowed_methods, reason = "only these functions start tasks")]
pub fn spawn<F>(name: &'static str, task: F) -> JoinHandle<F::Output>
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    tokio::spawn(wrap_with_measurement(name, task))
}

/// Runs work that would hold up other tasks on another thread. A simulation has only one thread.
pub fn spawn_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> JoinHandle<T> {
    if simulated_surroundings().is_none() {
        return tokio::task::spawn_blocking(work);
    }
    spawn("simulation.blocking_work", async move {
        wait_for_simulated_work().await;
        work()
    })
}

/// Like `spawn`, for a task that belongs to a `JoinSet`.
#[track_caller]
#[expect(clippy::disallowed_methods, reason = "only these functions start tasks")]
pub fn spawn_in_set<T, F>(set: &mut JoinSet<T>, name: &'static str, task: F) -> AbortHandle
where
    F: Future<Output = T> + Send + 'static,
    T: Send + 'static,
{
    set.spawn(wrap_with_measurement(name, task))
}

/// Like `spawn`, for a task that a `TaskTracker` waits for.
#[track_caller]
#[expect(clippy::disallowed_methods, reason = "only these functions start tasks")]
pub(crate) fn spawn_tracked<F>(
    tracker: &TaskTracker,
    name: &'static str,
    task: F,
) -> JoinHandle<F::Output>
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    tracker.spawn(wrap_with_measurement(name, task))
}

/// Statistics of all tasks, one group per name, sorted by name.
pub fn all_task_group_statistics() -> Vec<TaskGroupStatistics> {
    let kinds: Vec<Arc<TaskKind>> = TASK_KINDS.lock().values().cloned().collect();
    let now = Instant::now();
    kinds.iter().map(|kind| kind.compute_statistics(now)).collect()
}

/// Whether a task with this name has been running for longer than `limit` without yielding.
pub fn is_any_task_stuck(name: &str, limit: Duration) -> bool {
    let Some(kind) = TASK_KINDS.lock().get(name).cloned() else { return false };
    kind.compute_statistics(Instant::now()).running_for_ms > limit.as_secs_f64() * 1_000.0
}

/// The name of the task that runs on this thread, if any.
pub(crate) fn running_task_name() -> Option<&'static str> {
    RUNNING_TASK_NAME.get()
}

/// Counts a panic that did not end its task.
pub(crate) fn count_caught_panic(name: &str) {
    if let Some(kind) = TASK_KINDS.lock().get(name) {
        kind.count_panic();
    }
}

fn wrap_with_measurement<F: Future>(name: &'static str, task: F) -> MeasuredTask<F> {
    let kind =
        TASK_KINDS.lock().entry(name).or_insert_with(|| Arc::new(TaskKind::new(name))).clone();
    MeasuredTask {
        task,
        entry: LiveTaskRegistration { statistics: kind.register_task(Instant::now()), kind },
    }
}

pin_project! {
    /// A future that measures each of its polls.
    struct MeasuredTask<F> {
        #[pin]
        task: F,
        // Declared after `task`, so that dropping the task still counts as part of its life.
        entry: LiveTaskRegistration,
    }
}

/// Registers a live task. Dropping the entry removes the task, however it ended.
struct LiveTaskRegistration {
    kind: Arc<TaskKind>,
    statistics: Arc<TaskStatistics>,
}

impl Drop for LiveTaskRegistration {
    fn drop(&mut self) {
        self.kind.unregister_task(&self.statistics);
    }
}

impl<F: Future> Future for MeasuredTask<F> {
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let this = self.project();
        let _run = TaskPoll::begin_poll(this.entry);
        this.task.poll(context)
    }
}

/// One poll of a task.
struct TaskPoll<'a> {
    entry: &'a LiveTaskRegistration,
    started_at: Instant,
    /// Tasks are not polled within tasks, except that tests may enter a runtime within one.
    outer_task_name: Option<&'static str>,
}

impl<'a> TaskPoll<'a> {
    fn begin_poll(entry: &'a LiveTaskRegistration) -> Self {
        let started_at = Instant::now();
        entry.statistics.begin_poll(started_at);
        Self {
            entry,
            started_at,
            outer_task_name: RUNNING_TASK_NAME.replace(Some(entry.kind.name())),
        }
    }
}

impl Drop for TaskPoll<'_> {
    fn drop(&mut self) {
        self.entry.statistics.end_poll(self.started_at.elapsed());
        RUNNING_TASK_NAME.set(self.outer_task_name);
        if std::thread::panicking() {
            self.entry.kind.count_panic();
        }
    }
}
