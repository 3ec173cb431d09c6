//! Lets the concurrent calls of a subscriber share one commit or one query.

use frontdesk_core::ids::ConversationId;
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::{Semaphore, oneshot};
use tokio::time::{Instant, sleep_until};

/// The first call of a group waits this long for the others.
const GROUP_DELAY: Duration = Duration::from_millis(10);

type AnswerSender<A> = oneshot::Sender<Result<A, ApiError>>;

/// Each call brings a `T`, and all calls of a group get the same `A`.
pub(crate) struct CallGroup<T, A = ()> {
    waiting: Mutex<BTreeMap<ConversationId, (T, AnswerSender<A>)>>,
    /// The holder of its one permit works for all calls that wait.
    turn: Semaphore,
    /// The shortest time from one group to the next.
    interval: Duration,
    next_group_at: Mutex<Instant>,
}

impl<T, A: Clone> CallGroup<T, A> {
    pub(crate) fn new() -> Self {
        Self::with_interval(Duration::ZERO)
    }

    /// For work that nobody waits for. A busy site then has few and large groups.
    pub(crate) fn with_interval(interval: Duration) -> Self {
        let next_group_at = Mutex::new(Instant::now());
        Self { waiting: Mutex::default(), turn: Semaphore::new(1), interval, next_group_at }
    }

    /// Only one call of a group runs its `run_all`, with the items in the order of their ids.
    pub(crate) async fn join<F: Future<Output = Result<A, ApiError>>>(
        &self,
        conversation: ConversationId,
        item: T,
        run_all: impl FnOnce(Vec<T>) -> F,
    ) -> Result<A, ApiError> {
        let (answer, mut answered) = oneshot::channel();
        self.waiting.lock().insert(conversation, (item, answer));
        let cancelled = || ApiError::unavailable("the shared call was cancelled");
        // The calls of a group go on together, instead of passing the turn from one to the next.
        let _turn = tokio::select! {
            biased;
            result = &mut answered => return result.map_err(|_| cancelled())?,
            turn = self.turn.acquire() => turn,
        };

        if answered.is_empty() {
            let starts_at = (Instant::now() + GROUP_DELAY).max(*self.next_group_at.lock());
            sleep_until(starts_at).await;
            *self.next_group_at.lock() = starts_at + self.interval;

            let mut group = std::mem::take(&mut *self.waiting.lock());
            // The conversation of a cancelled call may be erased by now.
            group.retain(|_, (_, answer)| !answer.is_closed());
            let (items, answers): (Vec<T>, Vec<AnswerSender<A>>) = group.into_values().unzip();
            let result = run_all(items).await;
            answers.into_iter().for_each(|answer| drop(answer.send(result.clone())));
        }
        answered.try_recv().map_err(|_| cancelled())?
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt as _;

    #[tokio::test(start_paused = true)]
    async fn calls_share_one_write_and_its_failure_but_cancelled_ones_are_left_out() {
        let group = CallGroup::<u128>::new();
        let writes = &Mutex::new(Vec::new());
        let write = |number| {
            let id = ConversationId::from_uuid(uuid::Uuid::from_u128(number));
            group.join(id, number, move |items| async move {
                writes.lock().push(items);
                Err(ApiError::Internal("full".into()))
            })
        };
        assert!(write(3).now_or_never().is_none());
        let results = tokio::join!(write(2), write(1));
        assert!(matches!(results, (Err(ApiError::Internal(_)), Err(ApiError::Internal(_)))));
        assert_eq!(*writes.lock(), [[1, 2]]);
    }
}
