//! The tasks in which the calls of subscribers run. A panic ends only the call that has caused it.

use super::call::{PAUSE_AFTER_DEFECT, SubscriberCaller, postpone_cursor};
use super::open_cursors::OpenCursors;
use super::planned_call::{CallOrigin, CallResult, PlannedCall};
use super::pushed_events::MAX_AGE_OF_PUSH;
use super::subscription::Subscription;
use crate::cursors::records::SubscriberCursor;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::time::Timestamp;
use frontdesk_runtime::tasks;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;
use tokio::task::{AbortHandle, Id, JoinError, JoinSet};
use tokio::time::{Instant, timeout_at};
use tokio_util::sync::CancellationToken;

/// Time that running calls get to finish when their shard leaves. An aborted call may have sent a
/// reply without recording it.
const CALL_STOP_GRACE: Duration = Duration::from_secs(2);

pub(super) type EndedCall = Result<(Id, Option<CallResult>), JoinError>;

struct CallTask {
    subscription: Arc<Subscription>,
    origin: CallOrigin,
    cursor: SubscriberCursor,
    /// Ends the call unless it has got its turn.
    cancellation: CancellationToken,
    abort: AbortHandle,
}

pub(super) struct CallTasks {
    caller: Arc<SubscriberCaller>,
    tasks: JoinSet<Option<CallResult>>,
    started: HashMap<Id, CallTask>,
}

impl CallTasks {
    pub(super) fn new(caller: Arc<SubscriberCaller>) -> Self {
        Self { caller, tasks: JoinSet::new(), started: HashMap::new() }
    }

    pub(super) fn start_planned_calls(&mut self, cursors: &mut OpenCursors) {
        let now = self.caller.context.clock.now();
        cursors.take_planned_calls(now).into_iter().for_each(|call| self.start_call(call));
    }

    fn start_call(&mut self, mut call: PlannedCall) {
        let subscription = call.subscription.clone();
        let (origin, cursor) = (call.origin, call.cursor.clone());
        let cancellation = CancellationToken::new();
        let cancelled = cancellation.clone();
        let caller = self.caller.clone();
        let planned_at = Instant::now();

        let abort = tasks::spawn_in_set(&mut self.tasks, "courier.call", async move {
            let subscription = call.subscription.clone();
            let _permit =
                cancelled.run_until_cancelled(subscription.call_permits.acquire()).await?;
            call.pushed = call.pushed.filter(|_| planned_at.elapsed() <= MAX_AGE_OF_PUSH);
            caller.call_subscriber(call).await
        });
        self.started
            .insert(abort.id(), CallTask { subscription, origin, cursor, cancellation, abort });
    }

    /// Returns `None` at once if no call runs. Cancelling it loses nothing.
    pub(super) async fn wait_for_ended_call(&mut self) -> Option<EndedCall> {
        self.tasks.join_next_with_id().await
    }

    /// Also records the other calls that have ended.
    pub(super) async fn record_ended_calls(&mut self, first: EndedCall, cursors: &mut OpenCursors) {
        let context = &self.caller.context;
        let now = context.clock.now();
        let mut panicked = Vec::new();
        let others = std::iter::from_fn(|| self.tasks.try_join_next_with_id());
        for ended in std::iter::once(first).chain(others) {
            let id = ended.as_ref().map_or_else(JoinError::id, |(id, _)| *id);
            let Some(CallTask { subscription, origin, cursor, .. }) = self.started.remove(&id)
            else {
                continue;
            };
            let conversation = cursor.conversation;
            let result = match ended {
                Ok((_, result)) => result,
                Err(error) if error.is_panic() => {
                    panicked.push((subscription.site.clone(), conversation));
                    Some(postpone_cursor(cursor, now, PAUSE_AFTER_DEFECT))
                }
                Err(_) => None,
            };
            cursors.finish_call(conversation, (subscription.id, origin), result, now);
        }

        for (site, conversation) in panicked {
            context.store.report_bug(&site, Some(conversation), now).await;
        }
    }

    /// Ends the calls of these shards, also the planned ones. Their unfinished cursors stay due.
    pub(super) async fn stop_calls(
        &mut self,
        shards: &BTreeSet<ShardId>,
        cursors: &mut OpenCursors,
    ) {
        let deadline = Instant::now() + CALL_STOP_GRACE;
        let is_leaving = |subscription: &Subscription, cursor: &SubscriberCursor| {
            shards.contains(&subscription.shard_of_cursor(cursor.conversation))
        };
        let is_leaving_task = |task: &CallTask| is_leaving(&task.subscription, &task.cursor);
        let leaving = self.started.values().filter(|task| is_leaving_task(task));
        leaving.for_each(|task| task.cancellation.cancel());

        while self.started.values().any(is_leaving_task)
            && let Ok(Some(ended)) = timeout_at(deadline, self.wait_for_ended_call()).await
        {
            self.record_ended_calls(ended, cursors).await;
        }

        let now = self.caller.context.clock.now();
        for (_, task) in self.started.extract_if(|_, task| is_leaving_task(task)) {
            task.abort.abort();
            cursors.finish_call(
                task.cursor.conversation,
                (task.subscription.id, task.origin),
                None,
                now,
            );
        }
        for call in cursors.take_planned_calls(now) {
            if is_leaving(&call.subscription, &call.cursor) {
                cursors.finish_call(
                    call.cursor.conversation,
                    (call.subscription.id, call.origin),
                    None,
                    now,
                );
            } else {
                self.start_call(call);
            }
        }
    }

    /// Since when the oldest running call of each kind of subscriber has been due.
    pub(super) fn list_oldest_due_times(&self) -> BTreeMap<&'static str, Timestamp> {
        let mut oldest = BTreeMap::new();
        for task in self.started.values() {
            let Some(due_at) = task.cursor.due_at else { continue };
            let of_kind = oldest.entry(task.subscription.profile.kind).or_insert(due_at);
            *of_kind = due_at.min(*of_kind);
        }
        oldest
    }
}
