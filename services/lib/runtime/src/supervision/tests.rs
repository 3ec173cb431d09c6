//! Tests of the policies, on a paused clock. Each uses task names of its own.

use super::quarantine::SET_ASIDE_FOR;
use super::restarts::{RESTART_BUDGET, STABLE_AFTER};
use super::*;
use std::collections::BTreeMap;
use std::future::pending;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use tokio::sync::mpsc;
use tokio::time::sleep;

/// The process keeps only its first fatal failure, and the tests may share a process.
pub(super) static FATAL_CAUSES: Mutex<BTreeMap<String, &str>> = Mutex::new(BTreeMap::new());

const A_WHILE: Duration = Duration::from_secs(5);

fn fatal_cause(task: &str) -> Option<&'static str> {
    FATAL_CAUSES.lock().get(task).copied()
}

fn status_of(name: &str) -> Option<SupervisedTaskStatus> {
    list_supervised_tasks().into_iter().find(|task| task.name == name)
}

/// A task that panics after `lifetime`, and the number of its starts.
fn panicking_after(lifetime: Duration) -> (impl Restartable, Arc<AtomicUsize>) {
    let starts = Arc::new(AtomicUsize::new(0));
    let counter = starts.clone();
    let task = move || {
        counter.fetch_add(1, Relaxed);
        async move {
            sleep(lifetime).await;
            panic!("a bug");
        }
    };
    (task, starts)
}

#[tokio::test(start_paused = true)]
async fn vital_task_that_panics_or_returns_is_fatal() {
    let supervisor = Supervisor::new();

    supervisor.spawn_vital("test.vital", async { panic!("a bug") });
    supervisor.spawn_vital("test.returns", async {});
    sleep(A_WHILE).await;

    assert_eq!(fatal_cause("test.vital"), Some("has panicked"));
    assert_eq!(fatal_cause("test.returns"), Some("has ended unexpectedly"));
    assert_eq!(find_fatal_failure(), Some(wait_for_fatal_failure().await));
    assert!(check_tasks_are_running().is_err());
}

#[test]
fn panic_of_a_vital_thread_is_fatal() {
    let thread = spawn_vital_thread("test.thread", || panic!("a bug")).unwrap();

    assert!(thread.join().is_err());
    assert_eq!(fatal_cause("test.thread"), Some("has panicked"));
}

#[tokio::test(start_paused = true)]
async fn stop_waits_for_tasks_and_aborts_the_late_ones() {
    let supervisor = Supervisor::with_grace(A_WHILE);
    supervisor.spawn_vital("test.obeys", supervisor.stop_token().cancelled_owned());
    supervisor.spawn_vital("test.ignores", pending());
    let request = supervisor.spawn("test.request", sleep(A_WHILE / 2));

    assert_eq!(supervisor.stop().await, 1);
    assert!(request.is_finished());

    sleep(A_WHILE).await;
    assert_eq!(fatal_cause("test.obeys"), None);
    assert_eq!(status_of("test.ignores"), None);
}

#[tokio::test(start_paused = true)]
async fn dropped_supervisor_aborts_its_tasks() {
    Supervisor::new().spawn_vital("test.orphan", pending());
    sleep(A_WHILE).await;

    assert_eq!(status_of("test.orphan"), None);
    assert_eq!(fatal_cause("test.orphan"), None);
}

#[tokio::test(start_paused = true)]
async fn restarts_beyond_the_budget_are_fatal() {
    let supervisor = Supervisor::new();
    let (task, starts) = panicking_after(Duration::ZERO);

    supervisor.spawn_restarting("test.hopeless", task);
    sleep(Duration::from_millis(10)).await;
    assert!(check_tasks_are_running().unwrap_err().ends_with("is restarting"));

    sleep(A_WHILE).await;
    assert_eq!(starts.load(Relaxed), RESTART_BUDGET + 1);
    assert_eq!(fatal_cause("test.hopeless"), Some("fails again and again"));
}

#[tokio::test(start_paused = true)]
async fn rare_failures_never_use_up_the_budget() {
    let supervisor = Supervisor::new();

    supervisor.spawn_restarting("test.rare", panicking_after(STABLE_AFTER).0);
    sleep(STABLE_AFTER * 20 + A_WHILE).await;

    assert_eq!(status_of("test.rare").unwrap().restarts, 20);
}

#[tokio::test(start_paused = true)]
async fn isolated_task_is_set_aside_and_tried_again() {
    let supervisor = Supervisor::new();
    let (task, starts) = panicking_after(Duration::ZERO);

    supervisor.spawn_isolated("test.site", task);
    sleep(A_WHILE).await;
    assert_eq!(status_of("test.site").unwrap().set_aside, 1);

    sleep(SET_ASIDE_FOR).await;
    assert_eq!(starts.load(Relaxed), RESTART_BUDGET + 2);
    assert_eq!(fatal_cause("test.site"), None);
}

#[tokio::test(start_paused = true)]
async fn job_repeats_after_a_panic_and_ends_with_the_stop() {
    let supervisor = Supervisor::with_grace(A_WHILE);
    let runs = Arc::new(AtomicUsize::new(0));
    let counter = runs.clone();

    supervisor.spawn_job(Job::every("test.job", A_WHILE, move || {
        assert_ne!(counter.fetch_add(1, Relaxed), 0, "the first run has a bug");
        async {}
    }));
    sleep(A_WHILE * 3).await;

    assert_eq!(runs.load(Relaxed), 4);
    assert_eq!(supervisor.stop().await, 0);
}

/// Panics on odd numbers, and returns the even ones.
struct EvenEcho {
    mailbox: mpsc::Receiver<u32>,
    answers: mpsc::Sender<u32>,
    quarantine: Quarantine<u32>,
}

impl Restartable for EvenEcho {
    async fn run(&mut self) {
        while let Some(number) = self.mailbox.recv().await {
            if !self.quarantine.is_set_aside(&number) {
                self.quarantine.begin_work(number);
                assert_eq!(number % 2, 0);
                self.answers.try_send(number).unwrap();
                self.quarantine.end_work();
            }
        }
    }

    fn recover(&mut self) -> Blame {
        self.quarantine.blame_panic()
    }
}

#[tokio::test(start_paused = true)]
async fn subjects_that_panic_are_set_aside_and_use_no_budget() {
    let supervisor = Supervisor::new();
    let (numbers, mailbox) = mpsc::channel(100);
    let (answers, mut echoes) = mpsc::channel(100);
    let echo = EvenEcho { mailbox, answers, quarantine: Quarantine::default() };
    supervisor.spawn_restarting("test.echo", echo);

    [1, 3, 5].repeat(10).into_iter().chain([2]).for_each(|n| numbers.try_send(n).unwrap());
    assert_eq!(echoes.recv().await, Some(2));
    assert_eq!(status_of("test.echo").unwrap().restarts, 9);

    sleep(SET_ASIDE_FOR).await;
    [1, 4].into_iter().for_each(|n| numbers.try_send(n).unwrap());
    assert_eq!(echoes.recv().await, Some(4));
    assert_eq!(status_of("test.echo").unwrap().restarts, 10);
}
