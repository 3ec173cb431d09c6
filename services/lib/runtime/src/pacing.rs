//! Gathers work into batches while a process is busy, because wake-ups, system calls and commits
//! cost more than the work itself. A quiet process never waits here.
//!
//! After a pause, a `Pacer` allows a few batches at once, so the steps of a single person are never
//! delayed. After that it allows one batch for each interval, and the interval doubles while the
//! batches have several items. For example, the changes of reservations in a large team share
//! one Raft write every 200 ms. A `CallGatherer` uses a pacer to answer the calls of many tasks
//! together.
//!
//! The same idea appears in three other places: a busy journal waits between commits
//! (`commit_pacing.rs` in `store`), short calls to a role share one stream (`shared_stream.rs` in
//! `rpc`), and the idle threads of a busy gateway wake only once a tick (`worker_tick.rs`).

use crate::Supervisor;
use futures::FutureExt as _;
use std::panic::AssertUnwindSafe;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep_until};

/// Turns that may follow each other at once after a pause, so one person's steps never wait.
const FREE_TURNS: u32 = 8;
/// A batch of this size shows several callers, and not one who waits for each answer.
const CROWDED_BATCH: usize = 2;
const MAX_GATHERED_CALLS: usize = 512;

/// Allows one turn for each interval, on average.
#[derive(Debug)]
pub struct Pacer {
    interval: Duration,
    free_turns: u32,
    /// When the turns so far would have ended, at one for each interval.
    busy_until: Instant,
    crowded_batch: usize,
    is_crowded: bool,
}

impl Pacer {
    pub fn new(interval: Duration) -> Self {
        Self::with_free_turns(interval, FREE_TURNS)
    }

    pub fn with_free_turns(interval: Duration, free_turns: u32) -> Self {
        let busy_until = Instant::now();
        Self { interval, free_turns, busy_until, crowded_batch: CROWDED_BATCH, is_crowded: false }
    }

    /// Doubles the interval only for batches of at least `items`.
    pub fn with_crowded_batch(self, items: usize) -> Self {
        Self { crowded_batch: items, ..self }
    }

    /// After a batch of several items, the next turn takes two intervals.
    pub fn record_batch_size(&mut self, items: usize) {
        self.is_crowded = items >= self.crowded_batch;
    }

    /// Waits at most as long as one turn takes. A cancelled wait takes no turn.
    pub async fn wait_for_turn(&mut self) {
        let now = Instant::now();
        let wait = self.busy_until.saturating_duration_since(now + self.interval * self.free_turns);
        if !wait.is_zero() {
            sleep_until(now + wait).await;
        }

        let intervals = if self.is_crowded { 2 } else { 1 };
        self.busy_until = self.busy_until.max(now) + self.interval * intervals;
    }

    /// Waits for an item and for a turn; a full batch needs no turn. Returns `None` once the
    /// channel is closed. A cancelled call may lose an item.
    pub async fn next_batch<T>(
        &mut self,
        items: &mut mpsc::Receiver<T>,
        limit: usize,
    ) -> Option<Vec<T>> {
        let mut batch = vec![items.recv().await?];
        if items.len() + 1 < limit {
            self.wait_for_turn().await;
        }
        batch.extend(std::iter::from_fn(|| items.try_recv().ok()).take(limit - 1));
        self.record_batch_size(batch.len());
        Some(batch)
    }
}

/// Answers the calls of many tasks in batches, one batch at a time.
#[derive(Debug)]
pub struct CallGatherer<Q, A, E> {
    calls: mpsc::Sender<(Q, oneshot::Sender<Result<A, E>>)>,
    _task: Supervisor,
}

impl<Q: Send + 'static, A: Send + 'static, E: Clone + Send + 'static> CallGatherer<Q, A, E> {
    /// `answer_batch` returns one answer for each request, in order. It needs its own deadline.
    pub fn start<F: Future<Output = Result<Vec<A>, E>> + Send>(
        task_name: &'static str,
        interval: Duration,
        mut answer_batch: impl FnMut(Vec<Q>) -> F + Send + 'static,
    ) -> Self {
        let (calls, mut waiting) = mpsc::channel::<(Q, oneshot::Sender<_>)>(MAX_GATHERED_CALLS);
        let task = Supervisor::new();
        task.spawn_vital(task_name, async move {
            let mut pacer = Pacer::new(interval);
            while let Some(batch) = pacer.next_batch(&mut waiting, MAX_GATHERED_CALLS).await {
                let (requests, callers): (Vec<Q>, Vec<oneshot::Sender<_>>) =
                    batch.into_iter().filter(|(_, caller)| !caller.is_closed()).unzip();
                if requests.is_empty() {
                    continue;
                }
                let answering = AssertUnwindSafe(async { answer_batch(requests).await });
                let Ok(answers) = answering.catch_unwind().await else { continue };
                let answers: Vec<_> = match answers {
                    Ok(answers) => answers.into_iter().map(Ok).collect(),
                    Err(error) => callers.iter().map(|_| Err(error.clone())).collect(),
                };
                for (caller, answer) in callers.into_iter().zip(answers) {
                    let _ = caller.send(answer);
                }
            }
        });
        Self { calls, _task: task }
    }

    /// Returns `None` if `answer_batch` has panicked or left the answer out.
    pub async fn call(&self, request: Q) -> Option<Result<A, E>> {
        let (caller, answer) = oneshot::channel();
        self.calls.send((request, caller)).await.ok()?;
        answer.await.ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_crowd_gets_half_as_many_turns() {
        for (items, seconds) in [(1, 10), (2, 20)] {
            let mut pacer = Pacer::with_free_turns(Duration::from_secs(1), 0);
            let started_at = Instant::now();

            for _ in 0..=10 {
                pacer.record_batch_size(items);
                pacer.wait_for_turn().await;
            }

            assert_eq!(started_at.elapsed().as_secs(), seconds);
        }
    }
}
