//! A queue of calls for each shard. A queue knows the link to the shard's owner, and holds calls in
//! order while there is none.

use super::queued_call::QueuedCall;
use crate::metrics::{CommandRejection, count_rejected_command};
use frontdesk_core::cluster::shard::{SHARD_COUNT, ShardId};
use frontdesk_core::ids::Epoch;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::calls::{CallPath, report_call_path};
use frontdesk_telemetry::slow_steps::MessageStep;
use parking_lot::{Mutex, MutexGuard};
use std::collections::VecDeque;
use std::time::Duration;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::{Notify, mpsc};
use tokio::time::Instant;

/// Calls that may wait for one shard. At about 1 KiB each, all shards together hold at most 256
/// MiB.
const MAX_WAITING_CALLS: usize = 1_000;
/// Pause after a node has answered that it does not own the shard.
const RETRY_PAUSE: Duration = Duration::from_millis(30);

/// Never reused within a process.
pub(super) type LinkId = u64;

/// A call with the shard and epoch it is addressed to.
pub(super) struct RoutedCall {
    pub(super) shard: ShardId,
    /// The epoch under which the owner is believed to have the shard.
    pub(super) epoch: Epoch,
    pub(super) queued_call: QueuedCall,
}

/// The link to the owner of a queue's shard.
#[derive(Clone)]
pub(super) struct OwnerRoute {
    pub(super) epoch: Epoch,
    pub(super) link_id: LinkId,
    pub(super) path: CallPath,
    pub(super) call_sender: mpsc::Sender<RoutedCall>,
}

type RejectedCall = TrySendError<QueuedCall>;

impl OwnerRoute {
    /// Passes a call to the link. Returns the call if the link is full or closed.
    fn try_send_call(&self, shard: ShardId, call: QueuedCall) -> Result<(), RejectedCall> {
        let routed = RoutedCall { shard, epoch: self.epoch, queued_call: call };
        self.call_sender.try_send(routed).map_err(|error| match error {
            TrySendError::Full(routed) => TrySendError::Full(routed.queued_call),
            TrySendError::Closed(routed) => TrySendError::Closed(routed.queued_call),
        })
    }
}

#[derive(Default)]
struct ShardQueue {
    route: Option<OwnerRoute>,
    waiting_calls: VecDeque<QueuedCall>,
    /// A link that still has earlier calls of this queue. Nothing is sent until it has returned
    /// them.
    recalled_from: Option<LinkId>,
    /// Nothing is sent before this time.
    pause_until: Option<Instant>,
}

impl ShardQueue {
    fn forget_link(&mut self, link: LinkId) {
        self.recalled_from.take_if(|from| *from == link);
        self.route.take_if(|route| route.link_id == link);
    }
}

/// The queues of all shards. A lock is held only briefly, never across an await.
pub(super) struct ShardQueues {
    queues: Vec<Mutex<ShardQueue>>,
    /// Notified when a queue has waiting calls.
    pub(super) calls_waiting: Notify,
}

impl Default for ShardQueues {
    fn default() -> Self {
        let queues = (0..SHARD_COUNT).map(|_| Mutex::default()).collect();
        Self { queues, calls_waiting: Notify::new() }
    }
}

impl ShardQueues {
    fn lock_queue(&self, shard: ShardId) -> MutexGuard<'_, ShardQueue> {
        self.queues[usize::from(shard.get())].lock()
    }

    /// Sends a call, or queues it behind those that wait.
    pub(super) fn send_or_queue_call(&self, shard: ShardId, pending: QueuedCall) {
        let mut queue = self.lock_queue(shard);
        // The owner of a shard without a route is unknown, and is usually another process.
        report_call_path(queue.route.as_ref().map_or(CallPath::Network, |route| route.path));

        let pending = match &queue.route {
            Some(route) if queue.waiting_calls.is_empty() => {
                match route.try_send_call(shard, pending) {
                    Ok(()) => return,
                    Err(TrySendError::Full(pending)) => {
                        count_rejected_command(CommandRejection::OwnerQueueFull);
                        pending.answer_with_error(ApiError::unavailable(
                            "too many commands wait for the owner of the shard",
                        ));
                        return;
                    }
                    Err(TrySendError::Closed(pending)) => pending,
                }
            }
            _ => pending,
        };

        if queue.waiting_calls.len() >= MAX_WAITING_CALLS {
            count_rejected_command(CommandRejection::NoOwner);
            pending.answer_with_error(ApiError::unavailable(
                "the shard has no owner, and too many commands wait for one",
            ));
            return;
        }
        queue.waiting_calls.push_back(pending);
        self.calls_waiting.notify_one();
    }

    /// Takes back a link's unanswered calls for a shard, in order. They go before the waiting
    /// calls, because they are older.
    pub(super) fn requeue_calls_of_link(
        &self,
        shard: ShardId,
        pending: Vec<QueuedCall>,
        from: LinkId,
    ) {
        let mut queue = self.lock_queue(shard);
        queue.forget_link(from);
        queue.pause_until = Some(Instant::now() + RETRY_PAUSE);
        // Nobody waits for a detach, but without it the visitor would count as connected for good.
        for pending in pending.into_iter().rev().filter(|call| !call.is_abandoned()) {
            queue.waiting_calls.push_front(pending);
        }
        self.calls_waiting.notify_one();
    }

    /// Sends waiting calls along the route that `find_route` returns, and rejects those that have
    /// waited too long. Without a route the calls keep waiting. Returns when to try again, if any
    /// calls still wait.
    pub(super) fn send_waiting_calls(
        &self,
        shard: ShardId,
        now: Instant,
        find_route: impl FnOnce() -> Option<OwnerRoute>,
    ) -> Option<Instant> {
        let mut queue = self.lock_queue(shard);
        if queue.waiting_calls.is_empty() {
            return None;
        }

        while let Some(expired_call) = queue.waiting_calls.pop_front_if(|p| p.give_up_at <= now) {
            expired_call.report_if_slow(MessageStep::OwnerLookup, shard, now);
            expired_call.answer_with_error(ApiError::unavailable("the shard got no owner in time"));
        }

        if let Some(until) = queue.pause_until.filter(|until| now < *until) {
            return Some(until);
        }
        if queue.recalled_from.is_some() {
            // The link notifies when it has returned its calls. Until then only expired calls are
            // rejected.
            return (!queue.waiting_calls.is_empty()).then(|| now + RETRY_PAUSE);
        }
        queue.pause_until = None;
        queue.route = find_route();

        let route = queue.route.clone();
        while let Some(route) = &route
            && let Some(pending) = queue.waiting_calls.pop_front()
        {
            pending.report_if_slow(MessageStep::OwnerLookup, shard, now);
            if let Err(rejected) = route.try_send_call(shard, pending) {
                queue.waiting_calls.push_front(rejected.into_inner());
                queue.route = None;
                break;
            }
        }
        (!queue.waiting_calls.is_empty()).then(|| now + RETRY_PAUSE)
    }

    /// Drops a queue's route if its epoch is outdated or the shard is moving (`epoch` is `None`).
    /// Returns the link that must first return its calls.
    pub(super) fn drop_outdated_route(
        &self,
        shard: ShardId,
        epoch: Option<Epoch>,
    ) -> Option<LinkId> {
        let mut queue = self.lock_queue(shard);
        if queue.route.as_ref().map(|route| route.epoch) == epoch {
            return None;
        }
        let link = queue.route.take().map(|route| route.link_id);
        queue.pause_until = None;
        queue.recalled_from = link.or(queue.recalled_from);
        self.calls_waiting.notify_one();
        link
    }

    /// Removes a link that has ended. It must have returned all its calls before.
    pub(super) fn remove_ended_link(&self, link: LinkId) {
        for shard in ShardId::all() {
            self.lock_queue(shard).forget_link(link);
        }
        self.calls_waiting.notify_one();
    }

    /// Rejects all waiting calls, because the dispatcher has stopped.
    pub(super) fn fail_waiting_calls(&self) {
        for shard in ShardId::all() {
            let mut queue = self.lock_queue(shard);
            queue.route = None;
            for pending in queue.waiting_calls.drain(..) {
                pending.answer_with_error(ApiError::unavailable("this process is shutting down"));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::queued_call::LinkRequest;
    use bytes::Bytes;
    use frontdesk_conversation::CommandOutcome;
    use frontdesk_proto::internal::owner_request::Request;
    use tokio::sync::oneshot;

    type CommandAnswerReceiver = oneshot::Receiver<Result<CommandOutcome, ApiError>>;

    fn test_shard() -> ShardId {
        ShardId::new(7).unwrap()
    }

    fn send_command(queues: &ShardQueues, name: &'static str) -> CommandAnswerReceiver {
        let (answer, answered) = oneshot::channel();
        let request = LinkRequest::Command(Bytes::from_static(name.as_bytes()), answer);
        let call = QueuedCall::new(request, Instant::now() + Duration::from_secs(8));
        queues.send_or_queue_call(test_shard(), call);
        answered
    }

    fn route_with_receiver(id: LinkId, epoch: u64) -> (OwnerRoute, mpsc::Receiver<RoutedCall>) {
        let (link, call_receiver) = mpsc::channel(8);
        (
            OwnerRoute {
                epoch: Epoch::new(epoch),
                link_id: id,
                path: CallPath::Network,
                call_sender: link,
            },
            call_receiver,
        )
    }

    fn command_names(calls: &[QueuedCall]) -> Vec<Bytes> {
        let name = |pending: &QueuedCall| match pending.to_proto_request() {
            Request::Command(name) => name,
            _ => panic!("not a command"),
        };
        calls.iter().map(name).collect()
    }

    fn received_calls(calls: &mut mpsc::Receiver<RoutedCall>) -> Vec<QueuedCall> {
        std::iter::from_fn(|| calls.try_recv().ok()).map(|routed| routed.queued_call).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn returned_calls_are_sent_before_waiting_calls() {
        let queues = ShardQueues::default();
        let (old, mut old_link) = route_with_receiver(1, 5);
        let (new, mut new_link) = route_with_receiver(2, 9);
        let _first = send_command(&queues, "1");
        queues.send_waiting_calls(test_shard(), Instant::now(), || Some(old));
        let _second = send_command(&queues, "2");
        let sent = received_calls(&mut old_link);
        assert_eq!(command_names(&sent), ["1", "2"]);
        // The shard moves while both calls are unanswered.
        assert_eq!(queues.drop_outdated_route(test_shard(), Some(Epoch::new(9))), Some(1));

        let _third = send_command(&queues, "3");
        queues.send_waiting_calls(test_shard(), Instant::now(), || Some(new.clone()));
        assert!(
            received_calls(&mut new_link).is_empty(),
            "the third call would overtake the others"
        );

        queues.requeue_calls_of_link(test_shard(), sent, 1);
        tokio::time::advance(RETRY_PAUSE).await;
        queues.send_waiting_calls(test_shard(), Instant::now(), || Some(new));
        assert_eq!(command_names(&received_calls(&mut new_link)), ["1", "2", "3"]);
    }

    #[tokio::test(start_paused = true)]
    async fn unsent_detach_outlasts_its_link_but_an_abandoned_command_does_not() {
        let queues = ShardQueues::default();
        let (new, mut new_link) = route_with_receiver(2, 5);
        let requests = [
            LinkRequest::Command(Bytes::new(), oneshot::channel().0),
            LinkRequest::Detach(Default::default()),
        ];
        let give_up_at = Instant::now() + Duration::from_secs(2);
        let returned = requests.map(|request| QueuedCall::new(request, give_up_at));

        queues.requeue_calls_of_link(test_shard(), returned.into(), 1);
        tokio::time::advance(RETRY_PAUSE).await;
        queues.send_waiting_calls(test_shard(), Instant::now(), || Some(new));

        let sent = received_calls(&mut new_link);
        assert!(matches!(sent[..], [QueuedCall { request: LinkRequest::Detach(_), .. }]));
    }

    #[tokio::test(start_paused = true)]
    async fn ended_link_does_not_block_its_queue() {
        let queues = ShardQueues::default();
        let (old, old_link) = route_with_receiver(1, 5);
        let _first = send_command(&queues, "1");
        queues.send_waiting_calls(test_shard(), Instant::now(), || Some(old));
        assert_eq!(queues.drop_outdated_route(test_shard(), None), Some(1));
        drop(old_link);
        queues.remove_ended_link(1);
        let _second = send_command(&queues, "2");
        let (new, mut new_link) = route_with_receiver(2, 9);
        queues.send_waiting_calls(test_shard(), Instant::now(), || Some(new));
        assert_eq!(command_names(&received_calls(&mut new_link)), ["2"]);
    }

    #[tokio::test(start_paused = true)]
    async fn waiting_calls_expire_and_are_limited() {
        let queues = ShardQueues::default();
        let answered = send_command(&queues, "late");
        tokio::time::advance(Duration::from_secs(8)).await;
        assert_eq!(queues.send_waiting_calls(test_shard(), Instant::now(), || None), None);
        assert!(matches!(answered.await.unwrap(), Err(ApiError::Unavailable { .. })));
        let mut answers: Vec<CommandAnswerReceiver> =
            (0..=MAX_WAITING_CALLS).map(|_| send_command(&queues, "x")).collect();
        let last = answers.pop().unwrap().await.unwrap();
        assert!(matches!(last, Err(ApiError::Unavailable { .. })), "the limit is exceeded");
    }
}
