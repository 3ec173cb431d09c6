//! The long-lived tasks of the whole process, for its probes, its debug page and its exit. Roles
//! must never decide by them, because a simulation runs many nodes in one process.

use super::policy::Policy;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use tokio::sync::SetOnce;

static TASKS: Mutex<BTreeMap<u64, TaskEntry>> = Mutex::new(BTreeMap::new());
static NEXT_TASK_NUMBER: AtomicU64 = AtomicU64::new(0);
static FATAL_FAILURE: SetOnce<FatalFailure> = SetOnce::const_new();

/// The reason why the process must exit.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the task {task} {cause}")]
pub struct FatalFailure {
    task: String,
    cause: &'static str,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TaskState {
    Running,
    Restarting,
    SetAside,
}

struct TaskEntry {
    name: &'static str,
    policy: Policy,
    state: TaskState,
    restarts: u64,
    #[cfg(debug_assertions)]
    panic_request: std::sync::Arc<tokio::sync::Notify>,
}

/// The long-lived tasks of one name.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct SupervisedTaskStatus {
    pub name: &'static str,
    pub policy: Policy,
    pub running: usize,
    pub restarting: usize,
    pub set_aside: usize,
    pub restarts: u64,
}

/// Lists a task until it is dropped.
pub(super) struct TaskRegistration {
    number: u64,
    pub(super) name: &'static str,
    pub(super) policy: Policy,
}

impl TaskRegistration {
    pub(super) fn new(name: &'static str, policy: Policy) -> Self {
        let number = NEXT_TASK_NUMBER.fetch_add(1, Ordering::Relaxed);
        let entry = TaskEntry {
            name,
            policy,
            state: TaskState::Running,
            restarts: 0,
            #[cfg(debug_assertions)]
            panic_request: Default::default(),
        };
        TASKS.lock().insert(number, entry);
        Self { number, name, policy }
    }

    pub(super) fn set_state(&self, state: TaskState) {
        TASKS.lock().entry(self.number).and_modify(|entry| entry.state = state);
    }

    pub(super) fn count_restart(&self) {
        TASKS.lock().entry(self.number).and_modify(|entry| {
            entry.state = TaskState::Running;
            entry.restarts += 1;
        });
    }

    #[cfg(debug_assertions)]
    pub(super) async fn panic_on_request(&self) {
        let request = TASKS.lock()[&self.number].panic_request.clone();
        request.notified().await;
        panic!("a test has injected this panic");
    }
}

impl Drop for TaskRegistration {
    fn drop(&mut self) {
        TASKS.lock().remove(&self.number);
    }
}

/// Makes all long-lived tasks of this name panic where they wait, and returns their number.
/// Optimised builds do not have it.
#[cfg(debug_assertions)]
pub fn inject_panic(name: &str) -> usize {
    let tasks = TASKS.lock();
    let named: Vec<_> = tasks.values().filter(|task| task.name == name).collect();
    named.iter().for_each(|task| task.panic_request.notify_one());
    named.len()
}

/// Sorted by name.
pub fn list_supervised_tasks() -> Vec<SupervisedTaskStatus> {
    let mut by_name = BTreeMap::new();
    for task in TASKS.lock().values() {
        let status = by_name.entry(task.name).or_insert(SupervisedTaskStatus {
            name: task.name,
            policy: task.policy,
            running: 0,
            restarting: 0,
            set_aside: 0,
            restarts: 0,
        });

        status.restarts += task.restarts;
        match task.state {
            TaskState::Running => status.running += 1,
            TaskState::Restarting => status.restarting += 1,
            TaskState::SetAside => status.set_aside += 1,
        }
    }
    by_name.into_values().collect()
}

/// For the readiness probe. `Err` names a task that the process needs and does not have now.
pub fn check_tasks_are_running() -> Result<(), String> {
    let is_missing =
        |task: &&TaskEntry| task.policy != Policy::Isolated && task.state != TaskState::Running;
    if let Some(task) = TASKS.lock().values().find(is_missing) {
        return Err(format!("the task {} is restarting", task.name));
    }
    find_fatal_failure().map_or(Ok(()), |failure| Err(failure.to_string()))
}

pub fn find_fatal_failure() -> Option<&'static FatalFailure> {
    FATAL_FAILURE.get()
}

/// The binary must exit when this returns.
pub async fn wait_for_fatal_failure() -> &'static FatalFailure {
    FATAL_FAILURE.wait().await
}

pub(super) fn report_fatal_failure(task: &str, cause: &'static str) {
    tracing::error!(
        event = "runtime.vital_task_failed",
        task,
        cause,
        "the process cannot work without this task, exiting"
    );
    #[cfg(test)]
    super::tests::FATAL_CAUSES.lock().insert(task.into(), cause);
    // The first failure is the reason, and later ones follow from it.
    let _ = FATAL_FAILURE.set(FatalFailure { task: task.into(), cause });
}

/// Starts a thread whose panic stops the process.
pub fn spawn_vital_thread<T: Send + 'static>(
    name: &str,
    work: impl FnOnce() -> T + Send + 'static,
) -> std::io::Result<thread::JoinHandle<T>> {
    let name = name.to_owned();
    thread::Builder::new().name(name.clone()).spawn(move || {
        catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|panic| {
            report_fatal_failure(&name, "has panicked");
            resume_unwind(panic)
        })
    })
}
