//! A stream to one owner, which carries batches of calls and their answers.
//!
//! A message costs both processes a wake-up, but a further call in it is nearly free. Most calls of
//! a real team are hints, read marks and detaches, for which nobody waits. On a busy link they
//! therefore stay until an urgent call takes them along, in order, or until `HINT_INTERVAL` has
//! passed. A quiet link sends them at once.
//!
//! When the stream ends or a shard moves, all unanswered calls return to their queue in their
//! original order. Later calls must never overtake them.

use super::queued_call::QueuedCall;
use super::shard_queue::{LinkId, RoutedCall, ShardQueues};
use frontdesk_core::cluster::shard::{SHARD_COUNT, ShardId};
use frontdesk_proto::convert::{error_from_rpc_status, trace_context_to_proto};
use frontdesk_proto::internal::sessions_service_client::SessionsServiceClient;
use frontdesk_proto::internal::{OpenLinkRequest, OwnerReply, OwnerReplyBatch, OwnerRequest};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::calls::ProcessChannel;
use frontdesk_runtime::Pacer;
use frontdesk_telemetry::slow_steps::MessageStep;
use futures::{Stream, StreamExt as _};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::Status;

/// Calls that may wait for one link.
const MAX_QUEUED_CALLS: usize = 8_192;
/// Calls in one message.
const MAX_CALLS_PER_MESSAGE: usize = 256;
/// Messages that may wait for the network.
const MAX_QUEUED_MESSAGES: usize = 16;
/// Time between the messages of a busy link, unless they are full.
const SEND_INTERVAL: Duration = Duration::from_millis(2);
/// Time between those messages of a busy link that have no urgent call.
const HINT_INTERVAL: Duration = Duration::from_millis(200);
/// Limit for opening the stream.
const OPEN_DEADLINE: Duration = Duration::from_secs(2);
/// Interval for dropping calls whose callers have given up.
const SWEEP_INTERVAL: Duration = Duration::from_secs(5);

/// Shards that may wait to be recalled, each at most once.
const MAX_QUEUED_RECALLS: usize = SHARD_COUNT as usize;

/// Closed when the link has ended.
pub(super) type LinkCallSender = mpsc::Sender<RoutedCall>;

/// The channels by which the dispatcher controls a link.
pub(super) struct LinkSenders {
    pub(super) call_sender: LinkCallSender,
    /// Shards whose calls the link must return.
    pub(super) recall_sender: mpsc::Sender<ShardId>,
}

/// Creates a link and the task that runs it. The task ends with the stream or with `stop`.
pub(super) fn create_link(
    id: LinkId,
    channel: ProcessChannel,
    queues: Arc<ShardQueues>,
    stop: CancellationToken,
) -> (LinkSenders, impl Future<Output = ()> + Send + 'static) {
    let (link, senders) = OwnerLink::with_senders(id, queues);
    (senders, link.run_link(channel, stop))
}

struct OwnerLink {
    id: LinkId,
    queues: Arc<ShardQueues>,
    calls: mpsc::Receiver<RoutedCall>,
    recalled_shards: mpsc::Receiver<ShardId>,
    /// Calls taken from `calls` but not sent yet. They go before those still in `calls`.
    unsent_calls: VecDeque<RoutedCall>,
    /// Sent calls without an answer, keyed by ascending call number, which is the order of sending.
    unanswered_calls: BTreeMap<u64, (ShardId, QueuedCall)>,
    next_call_number: u64,
}

impl OwnerLink {
    fn with_senders(id: LinkId, queues: Arc<ShardQueues>) -> (Self, LinkSenders) {
        let (call_sender, calls) = mpsc::channel(MAX_QUEUED_CALLS);
        let (recall_sender, recalled_shards) = mpsc::channel(MAX_QUEUED_RECALLS);
        let link = Self {
            id,
            queues,
            calls,
            recalled_shards,
            unsent_calls: VecDeque::new(),
            unanswered_calls: BTreeMap::new(),
            next_call_number: 1,
        };
        (link, LinkSenders { call_sender, recall_sender })
    }

    async fn run_link(mut self, channel: ProcessChannel, stop: CancellationToken) {
        let ended = tokio::select! {
            ended = self.open_and_use_stream(channel) => ended,
            () = stop.cancelled() => Ok(()),
        };
        if let Err(error) = ended {
            tracing::debug!(%error, "lost the connection to an owner, sending its commands again");
        }
        self.requeue_all_calls();
    }

    async fn open_and_use_stream(&mut self, channel: ProcessChannel) -> Result<(), ApiError> {
        let (out, messages) = mpsc::channel::<OpenLinkRequest>(MAX_QUEUED_MESSAGES);
        let mut client = SessionsServiceClient::new(channel).max_decoding_message_size(usize::MAX);
        let opened = client.open_link(ReceiverStream::new(messages));
        let opened = tokio::time::timeout(OPEN_DEADLINE, opened).await;
        let opened =
            opened.map_err(|_| ApiError::unavailable("the owner did not answer in time"))?;
        let answers = opened.map_err(|s| error_from_rpc_status(&s))?.into_inner();
        self.exchange_messages(out, answers).await
    }

    async fn exchange_messages(
        &mut self,
        out: mpsc::Sender<OpenLinkRequest>,
        mut answers: impl Stream<Item = Result<OwnerReplyBatch, Status>> + Unpin,
    ) -> Result<(), ApiError> {
        let mut sweep = tokio::time::interval(SWEEP_INTERVAL);
        let mut pacer = Pacer::new(SEND_INTERVAL);
        let mut hint_pacer = Pacer::new(HINT_INTERVAL);
        loop {
            self.take_calls_for_next_message();
            let is_full = self.unsent_calls.len() >= MAX_CALLS_PER_MESSAGE;
            let may_wait =
                !is_full && !self.unsent_calls.iter().any(|routed| routed.queued_call.is_urgent);
            let turn = async {
                let permit = out.reserve().await;
                if may_wait {
                    hint_pacer.wait_for_turn().await;
                } else if !is_full {
                    pacer.wait_for_turn().await;
                }
                permit
            };

            tokio::select! {
                biased;
                batch = answers.next() => match batch {
                    Some(Ok(batch)) => self.deliver_answers(batch),
                    Some(Err(status)) => return Err(error_from_rpc_status(&status)),
                    None => return Ok(()),
                },
                Some(shard) = self.recalled_shards.recv() => self.requeue_calls_of_shard(shard),
                // The permit comes first, so that a call taken from the queue is certain to be
                // sent.
                permit = turn, if !self.unsent_calls.is_empty() => {
                    let permit = permit
                        .map_err(|_| ApiError::unavailable("the owner closed the connection"))?;
                    permit.send(self.pack_next_message());
                }
                next = self.calls.recv(), if may_wait => {
                    let Some(next) = next else { return Ok(()) };
                    self.unsent_calls.push_back(next);
                    // The other tasks of this wake-up add their calls.
                    tokio::task::yield_now().await;
                }
                _ = sweep.tick() => self.unanswered_calls.retain(|_, (_, pending)| pending.has_waiting_caller()),
            }
        }
    }

    fn take_calls_for_next_message(&mut self) {
        while self.unsent_calls.len() < MAX_CALLS_PER_MESSAGE
            && let Ok(routed) = self.calls.try_recv()
        {
            self.unsent_calls.push_back(routed);
        }
    }

    /// Takes unsent calls for the next message.
    fn pack_next_message(&mut self) -> OpenLinkRequest {
        let mut requests = Vec::new();
        while requests.len() < MAX_CALLS_PER_MESSAGE
            && let Some(RoutedCall { shard, epoch, queued_call: pending }) =
                self.unsent_calls.pop_front().or_else(|| self.calls.try_recv().ok())
        {
            let request = Some(pending.to_proto_request());
            let trace = pending.trace.as_deref().map(|trace| trace_context_to_proto(*trace));
            let mut call_number = 0;
            if pending.has_waiting_caller() {
                call_number = self.next_call_number;
                self.next_call_number += 1;
                self.unanswered_calls.insert(call_number, (shard, pending));
            }
            requests.push(OwnerRequest { call_number, epoch: epoch.get(), request, trace });
        }
        OpenLinkRequest { requests }
    }

    fn deliver_answers(&mut self, batch: OwnerReplyBatch) {
        let mut moved_shards = BTreeSet::new();
        let now = tokio::time::Instant::now();
        for OwnerReply { call_number, reply } in batch.replies {
            let Some((shard, pending)) = self.unanswered_calls.remove(&call_number) else {
                continue;
            };
            pending.report_if_slow(MessageStep::OwnerAnswer, shard, now);
            if let Some(pending) = pending.deliver_answer(reply) {
                self.unanswered_calls.insert(call_number, (shard, pending));
                moved_shards.insert(shard);
            }
        }
        moved_shards.into_iter().for_each(|shard| self.requeue_calls_of_shard(shard));
    }

    /// Returns all calls for a shard to its queue, both sent ones without an answer and unsent
    /// ones.
    fn requeue_calls_of_shard(&mut self, shard: ShardId) {
        let sent = self.unanswered_calls.extract_if(.., |_, (of, _)| *of == shard);
        let mut returned_calls: Vec<QueuedCall> = sent.map(|(_, (_, pending))| pending).collect();
        for routed in self.take_unsent_calls() {
            if routed.shard == shard {
                returned_calls.push(routed.queued_call);
            } else {
                self.unsent_calls.push_back(routed);
            }
        }
        self.queues.requeue_calls_of_link(shard, returned_calls, self.id);
    }

    /// Removes all unsent calls, in order.
    fn take_unsent_calls(&mut self) -> Vec<RoutedCall> {
        let kept = self.unsent_calls.drain(..).collect::<Vec<_>>();
        kept.into_iter().chain(std::iter::from_fn(|| self.calls.try_recv().ok())).collect()
    }

    fn requeue_all_calls(mut self) {
        self.calls.close();
        let mut calls_by_shard: BTreeMap<ShardId, Vec<QueuedCall>> = BTreeMap::new();
        let unsent =
            self.take_unsent_calls().into_iter().map(|routed| (routed.shard, routed.queued_call));
        let sent = std::mem::take(&mut self.unanswered_calls).into_values();
        for (shard, pending) in sent.chain(unsent) {
            calls_by_shard.entry(shard).or_default().push(pending);
        }
        for (shard, pending) in calls_by_shard {
            self.queues.requeue_calls_of_link(shard, pending, self.id);
        }
        self.queues.remove_ended_link(self.id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::queued_call::{LinkRequest, MAX_OWNER_WAIT};
    use frontdesk_core::ids::Epoch;
    use frontdesk_proto::internal::GatewayDetachRequest;
    use frontdesk_proto::internal::owner_request::Request;
    use tokio::sync::oneshot;
    use tokio::time::{Instant, sleep};

    #[tokio::test(start_paused = true)]
    async fn detach_on_a_busy_link_waits_for_the_interval_or_an_urgent_call() {
        let (mut link, senders) = OwnerLink::with_senders(1, Arc::default());
        let (out, mut messages) = mpsc::channel(MAX_QUEUED_MESSAGES);
        tokio::spawn(async move { link.exchange_messages(out, futures::stream::pending()).await });
        let send = |request: LinkRequest| {
            let queued_call = QueuedCall::new(request, Instant::now() + MAX_OWNER_WAIT);
            let shard = ShardId::new(7).unwrap();
            let routed = RoutedCall { shard, epoch: Epoch::new(1), queued_call };
            assert!(senders.call_sender.try_send(routed).is_ok());
        };
        let send_detach = || send(LinkRequest::Detach(GatewayDetachRequest::default()));
        let started_at = Instant::now();

        // Only the last of these finds the link busy.
        for delay in [Duration::ZERO; 9].into_iter().chain([HINT_INTERVAL]) {
            send_detach();
            messages.recv().await.unwrap();
            assert_eq!(started_at.elapsed(), delay);
        }

        send_detach();
        sleep(HINT_INTERVAL / 2).await;
        send(LinkRequest::Attach(Box::default(), oneshot::channel().0));

        let calls = messages.recv().await.unwrap().requests;
        let requests: Vec<Request> = calls.into_iter().filter_map(|call| call.request).collect();
        assert!(matches!(requests[..], [Request::Detach(_), Request::Attach(_)]));
        assert_eq!(started_at.elapsed(), HINT_INTERVAL * 3 / 2);
    }
}
