//! Statistics of single tasks and of all tasks with the same name. Only the thread that runs a task
//! writes its statistics; any thread may read them.

use parking_lot::Mutex;
use serde::Serialize;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct TaskGroupStatistics {
    pub name: &'static str,
    /// Tasks that have not ended.
    pub alive: usize,
    /// Tasks started since the process began.
    pub started: u64,
    /// Tasks that ended with a panic.
    pub panicked: u64,
    /// Age of the oldest live task.
    pub oldest_seconds: f64,
    /// Polls of all tasks, including ended ones.
    pub polls: u64,
    /// Running time of all tasks, including ended ones.
    pub busy_seconds: f64,
    /// The highest share of its lifetime that a live task has been running. Near 1, the task is
    /// never idle.
    pub busiest_ratio: f64,
    /// The longest single poll.
    pub longest_poll_ms: f64,
    /// The longest current poll. A large value means that a task is stuck.
    pub running_for_ms: f64,
}

#[derive(Debug)]
pub(super) struct TaskStatistics {
    /// Counts up within a kind: the oldest live task has the lowest number.
    task_number: u64,
    started_at: Instant,
    polls: AtomicU64,
    busy_ns: AtomicU64,
    longest_poll_ns: AtomicU64,
    /// Start of the current poll in nanoseconds after `started_at`; 0 while the task is idle.
    poll_started_ns: AtomicU64,
}

impl TaskStatistics {
    pub(super) fn begin_poll(&self, now: Instant) {
        let since = now.saturating_duration_since(self.started_at);
        // At least 1, because 0 means idle.
        self.poll_started_ns.store(duration_to_nanos(since).max(1), Relaxed);
    }

    pub(super) fn end_poll(&self, ran: Duration) {
        let ran = duration_to_nanos(ran);
        // Only the thread that runs the task writes, so an atomic addition is not needed.
        self.polls.store(self.polls.load(Relaxed) + 1, Relaxed);
        self.busy_ns.store(self.busy_ns.load(Relaxed) + ran, Relaxed);
        if ran > self.longest_poll_ns.load(Relaxed) {
            self.longest_poll_ns.store(ran, Relaxed);
        }
        self.poll_started_ns.store(0, Relaxed);
    }

    fn current_poll_duration(&self, now: Instant) -> Duration {
        match self.poll_started_ns.load(Relaxed) {
            0 => Duration::ZERO,
            since => self.task_age(now).saturating_sub(Duration::from_nanos(since)),
        }
    }

    fn task_age(&self, now: Instant) -> Duration {
        now.saturating_duration_since(self.started_at)
    }
}

#[derive(Debug)]
pub(super) struct TaskKind {
    name: &'static str,
    state: Mutex<TaskKindState>,
    panicked: AtomicU64,
}

#[derive(Debug, Default)]
struct TaskKindState {
    /// The number of the task that was started last.
    last_number: u64,
    live_tasks: BTreeMap<u64, Arc<TaskStatistics>>,
    ended_totals: PollTotals,
}

#[derive(Debug, Default, Clone, Copy)]
struct PollTotals {
    polls: u64,
    busy_ns: u64,
    longest_poll_ns: u64,
}

impl PollTotals {
    fn add_task(&mut self, task: &TaskStatistics) {
        self.polls += task.polls.load(Relaxed);
        self.busy_ns += task.busy_ns.load(Relaxed);
        self.longest_poll_ns = self.longest_poll_ns.max(task.longest_poll_ns.load(Relaxed));
    }
}

impl TaskKind {
    pub(super) fn new(name: &'static str) -> Self {
        Self { name, state: Mutex::default(), panicked: AtomicU64::new(0) }
    }

    pub(super) fn name(&self) -> &'static str {
        self.name
    }

    pub(super) fn register_task(&self, started_at: Instant) -> Arc<TaskStatistics> {
        let mut state = self.state.lock();
        state.last_number += 1;
        let task = Arc::new(TaskStatistics {
            task_number: state.last_number,
            started_at,
            polls: AtomicU64::new(0),
            busy_ns: AtomicU64::new(0),
            longest_poll_ns: AtomicU64::new(0),
            poll_started_ns: AtomicU64::new(0),
        });
        state.live_tasks.insert(task.task_number, task.clone());
        task
    }

    pub(super) fn unregister_task(&self, task: &TaskStatistics) {
        let mut state = self.state.lock();
        state.live_tasks.remove(&task.task_number);
        state.ended_totals.add_task(task);
    }

    pub(super) fn count_panic(&self) {
        self.panicked.fetch_add(1, Relaxed);
    }

    pub(super) fn compute_statistics(&self, now: Instant) -> TaskGroupStatistics {
        let state = self.state.lock();
        let mut totals = state.ended_totals;
        let mut busiest = 0_f64;
        let mut running = Duration::ZERO;
        for task in state.live_tasks.values() {
            totals.add_task(task);
            let current_poll = task.current_poll_duration(now);
            let busy = Duration::from_nanos(task.busy_ns.load(Relaxed)) + current_poll;
            let share =
                busy.as_secs_f64() / task.task_age(now).as_secs_f64().max(f64::MIN_POSITIVE);
            (busiest, running) = (busiest.max(share.min(1.0)), running.max(current_poll));
        }

        let oldest =
            state.live_tasks.first_key_value().map_or(Duration::ZERO, |(_, r)| r.task_age(now));
        TaskGroupStatistics {
            name: self.name,
            alive: state.live_tasks.len(),
            started: state.last_number,
            panicked: self.panicked.load(Relaxed),
            oldest_seconds: round_to_thousandths(oldest.as_secs_f64()),
            polls: totals.polls,
            busy_seconds: round_to_thousandths(Duration::from_nanos(totals.busy_ns).as_secs_f64()),
            busiest_ratio: round_to_thousandths(busiest),
            longest_poll_ms: duration_to_rounded_millis(Duration::from_nanos(
                totals.longest_poll_ns,
            )),
            running_for_ms: duration_to_rounded_millis(running),
        }
    }
}

fn duration_to_nanos(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}

fn duration_to_rounded_millis(time: Duration) -> f64 {
    round_to_thousandths(time.as_secs_f64() * 1_000.0)
}

/// Rounds to three decimal places.
fn round_to_thousandths(value: f64) -> f64 {
    (value * 1_000.0).round() / 1_000.0
}
