//! Wakes tasks at exact times. The runtime's timer is only accurate to a millisecond, which would
//! appear as server latency. A separate thread is accurate to about ten microseconds.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::thread::JoinHandle;
use std::time::Instant;
use tokio::sync::Notify;

/// Requests that wait for the thread. Each connection has at most one, and no process has as many
/// connections.
const MAX_QUEUED_WAKEUPS: usize = 65_536;

/// Owns the thread, which ends with the last owner.
#[derive(Debug)]
pub(super) struct PreciseTimer {
    request_sender: Option<SyncSender<WakeupRequest>>,
    thread: Option<JoinHandle<()>>,
}

#[derive(Debug)]
struct WakeupRequest {
    wake_at: Instant,
    task: Arc<Notify>,
}

impl PreciseTimer {
    pub(super) fn start_timer_thread() -> std::io::Result<Self> {
        let (request_sender, request_receiver) = sync_channel(MAX_QUEUED_WAKEUPS);
        let name = "precise-timer".to_owned();
        // Owned by this value; ends when its channel is closed.
        let thread = std::thread::Builder::new()
            .name(name)
            .spawn(move || run_timer_thread(&request_receiver))?;
        Ok(Self { request_sender: Some(request_sender), thread: Some(thread) })
    }

    fn request_wakeup(&self, request: WakeupRequest) {
        if let Some(request_sender) = &self.request_sender {
            request_sender.try_send(request).expect("the timer thread runs and its queue has room");
        }
    }
}

impl Drop for PreciseTimer {
    fn drop(&mut self) {
        self.request_sender = None;
        if let Some(thread) = self.thread.take() {
            // A panic was already printed, and there is nothing to clean up.
            let _ = thread.join();
        }
    }
}

fn run_timer_thread(request_receiver: &Receiver<WakeupRequest>) {
    // The round distinguishes requests for the same time.
    let mut pending_wakeups: BTreeMap<(Instant, u64), Arc<Notify>> = BTreeMap::new();
    for round in 0_u64.. {
        let request = match pending_wakeups.keys().next() {
            None => request_receiver.recv().map_err(|_| RecvTimeoutError::Disconnected),
            Some((wake_at, _)) => {
                request_receiver.recv_timeout(wake_at.saturating_duration_since(Instant::now()))
            }
        };
        match request {
            Ok(WakeupRequest { wake_at, task }) => {
                pending_wakeups.insert((wake_at, round), task);
            }
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }

        let now = Instant::now();
        while let Some(due) = pending_wakeups.first_entry().filter(|first| first.key().0 <= now) {
            due.remove().notify_one();
        }
    }
}

/// Wakes one task.
#[derive(Debug, Default)]
pub(super) struct TaskWakeup {
    task: Arc<Notify>,
    last_set_time: Option<Instant>,
}

impl TaskWakeup {
    /// Uses the runtime's timer if there is no precise one. May return early. Safe to cancel.
    pub(super) async fn sleep_until(&mut self, timer: Option<&PreciseTimer>, wake_at: Instant) {
        let Some(timer) = timer else { return tokio::time::sleep_until(wake_at.into()).await };
        self.set_wakeup_time(timer, wake_at);
        self.wait_for_wakeup().await;
    }

    /// Wakes the task at this time, or at once when it has passed. Setting the same time again has
    /// no effect. A later time does not cancel an earlier one.
    fn set_wakeup_time(&mut self, timer: &PreciseTimer, wake_at: Instant) {
        if self.last_set_time.replace(wake_at) != Some(wake_at) {
            timer.request_wakeup(WakeupRequest { wake_at, task: self.task.clone() });
        }
    }

    /// Safe to cancel.
    async fn wait_for_wakeup(&self) {
        self.task.notified().await;
    }
}

pub(super) async fn sleep_until_if_set(deadline: Option<tokio::time::Instant>) {
    match deadline {
        Some(deadline) => tokio::time::sleep_until(deadline).await,
        None => std::future::pending().await,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[tokio::test]
    async fn wakeups_come_in_order_and_never_early() {
        let timer = PreciseTimer::start_timer_thread().unwrap();
        let now = Instant::now();
        // The late one is never due, however long a busy machine pauses the test.
        let mut wakeups: [TaskWakeup; 3] = Default::default();
        let times = [3_600_000, 30, 10].map(|ms| now + Duration::from_millis(ms));
        for (wakeup, at) in wakeups.iter_mut().zip(times) {
            wakeup.set_wakeup_time(&timer, at);
            wakeup.set_wakeup_time(&timer, at);
        }

        for early in [2, 1] {
            tokio::select! {
                biased;
                () = wakeups[0].wait_for_wakeup() => panic!("the late one came first"),
                () = wakeups[early].wait_for_wakeup() => assert!(Instant::now() >= times[early]),
            }
        }
    }

    #[tokio::test]
    async fn past_wakeup_comes_at_once_and_drop_ends_the_thread() {
        let timer = PreciseTimer::start_timer_thread().unwrap();
        let mut wakeup = TaskWakeup::default();
        wakeup.set_wakeup_time(&timer, Instant::now());
        wakeup.wait_for_wakeup().await;
        wakeup.set_wakeup_time(&timer, Instant::now() + Duration::from_secs(3_600));
        drop(timer);
    }
}
