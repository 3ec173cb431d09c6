//! Tests of the task statistics: live, waiting, spinning and panicking tasks.

use super::*;
use crate::CallGatherer;
use std::time::Duration;
use tokio::sync::oneshot;

fn find_group(name: &str) -> Option<TaskGroupStatistics> {
    all_task_group_statistics().into_iter().find(|group| group.name == name)
}

#[tokio::test]
async fn ended_task_is_not_alive_but_still_counted() {
    const NAME: &str = "test.lives";
    assert_eq!(find_group(NAME), None);
    let (finish_sender, finish_receiver) = oneshot::channel::<()>();
    let task = spawn(NAME, async move { drop(finish_receiver.await) });
    let other = spawn(NAME, std::future::pending::<()>());
    tokio::task::yield_now().await;
    let statistics = find_group(NAME).unwrap();
    assert_eq!(
        (statistics.alive, statistics.started, statistics.panicked, statistics.polls),
        (2, 2, 0, 2)
    );
    assert_eq!(statistics.running_for_ms, 0.0, "both tasks are idle");

    finish_sender.send(()).unwrap();
    task.await.unwrap();
    let statistics = find_group(NAME).unwrap();
    assert_eq!((statistics.alive, statistics.started, statistics.polls), (1, 2, 3));
    other.abort();
    assert!(other.await.unwrap_err().is_cancelled());
    assert_eq!(find_group(NAME).unwrap().alive, 0, "the aborted task is not alive");
}

#[tokio::test]
async fn tasks_of_sets_and_trackers_are_measured() {
    let mut set = JoinSet::new();
    let task = spawn_in_set(&mut set, "test.set", async { 7 });
    assert_eq!(set.join_next_with_id().await.unwrap().unwrap(), (task.id(), 7));
    let tracker = TaskTracker::new();
    let task = spawn_tracked(&tracker, "test.tracked", async { running_task_name() });
    assert_eq!(task.await.unwrap(), Some("test.tracked"));
    tracker.close();
    tracker.wait().await;
    assert_eq!(find_group("test.set").unwrap().started, 1);
    assert_eq!(find_group("test.tracked").unwrap().alive, 0);
    assert_eq!(running_task_name(), None);
}

#[tokio::test]
async fn panicked_task_is_counted_and_removed() {
    let task = spawn("test.panics", async { panic!("on purpose") });
    assert!(task.await.unwrap_err().is_panic());
    let statistics = find_group("test.panics").unwrap();
    assert_eq!((statistics.alive, statistics.panicked, statistics.polls), (0, 1, 1));
}

#[test]
fn statistics_reveal_stuck_and_busy_tasks() {
    let kind = TaskKind::new("test.stuck");
    let start = Instant::now();
    let at = |ms| start + Duration::from_millis(ms);
    let idle = kind.register_task(start);
    let stuck = kind.register_task(at(1_000));
    idle.begin_poll(at(10));
    idle.end_poll(Duration::from_millis(5));
    stuck.begin_poll(at(3_000));
    let statistics = kind.compute_statistics(at(11_000));
    assert_eq!((statistics.alive, statistics.oldest_seconds), (2, 11.0));
    assert_eq!((statistics.running_for_ms, statistics.longest_poll_ms), (8_000.0, 5.0));
    assert_eq!((statistics.busiest_ratio, statistics.busy_seconds), (0.8, 0.005));

    stuck.end_poll(Duration::from_millis(8_000));
    kind.unregister_task(&stuck);
    let statistics = kind.compute_statistics(at(11_000));
    assert_eq!(
        (statistics.alive, statistics.running_for_ms, statistics.longest_poll_ms),
        (1, 0.0, 8_000.0)
    );
    assert_eq!((statistics.polls, statistics.busy_seconds), (2, 8.005));
}

#[tokio::test(start_paused = true)]
async fn calls_are_gathered_only_while_they_are_frequent() {
    let interval = Duration::from_millis(100);
    let count_batch = |calls: Vec<()>| async move { Ok::<_, ()>(vec![calls.len(); calls.len()]) };
    let gatherer = &CallGatherer::start("test.gatherer", interval, count_batch);
    let call_after = |pause| async move {
        tokio::time::sleep(pause).await;
        gatherer.call(()).await.unwrap().unwrap()
    };
    for (pause, batch_size) in [(interval * 2, 1), (interval / 10, 2)] {
        let mut sizes = (0, 0);
        for _ in 0..20 {
            sizes = tokio::join!(call_after(pause), call_after(pause + interval / 10));
        }
        assert_eq!(sizes, (batch_size, batch_size));
    }
}

#[tokio::test]
async fn panic_fails_only_its_own_batch() {
    let divide = |calls: Vec<u8>| async move { Ok::<_, ()>(vec![6 / calls[0]]) };
    let gatherer = CallGatherer::start("test.divider", Duration::ZERO, divide);
    assert_eq!([gatherer.call(0).await, gatherer.call(2).await], [None, Some(Ok(3))]);
}
