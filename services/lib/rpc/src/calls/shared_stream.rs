//! Carries many short calls on one gRPC stream, because a request of its own costs more than most
//! calls do. A slow call never delays another one.
//!
//! A call on the stream cannot be cancelled, so it runs until its deadline even if its caller
//! leaves. A call with a deadline over 5 s therefore gets a request of its own, and so does one in
//! a recorded trace.

use super::method::AnswerCallFn;
use super::{ProcessChannel, RpcMethod};
use bytes::Bytes;
use frontdesk_proto::ApiError;
use frontdesk_proto::convert::{error_from_failure, error_from_rpc_status, error_to_failure};
use frontdesk_proto::internal::{Failure, RoleAnswer, RoleAnswerBatch, RoleCall, RoleCallBatch};
use frontdesk_proto::raw_codec::RawCodec;
use frontdesk_runtime::tasks;
use frontdesk_telemetry::{WorkCause, traces};
use futures::{Stream, StreamExt as _};
use parking_lot::Mutex;
use prost::Message;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Status, Streaming};

pub(super) const SHARED_STREAM_METHOD: &str = "AnswerCalls";
/// A stream takes calls for this time. A process that stops waits for the end of its streams.
const STREAM_LIFETIME: Duration = Duration::from_secs(1);
/// Longer calls need their own request, so that their work ends when the caller leaves.
const MAX_SHARED_DEADLINE: Duration = Duration::from_secs(5);
const MAX_SHARED_REQUEST_BYTES: usize = 256 * 1024;
const MAX_CALLS_PER_MESSAGE: usize = 256;
/// Beyond this number, the stream's flow control slows the sender.
const MAX_RUNNING_CALLS: usize = 16_384;

type CallResultSender = oneshot::Sender<Result<Bytes, ApiError>>;
type UnsentCall = (RoleCall, CallResultSender);
type WaitingCallers = Mutex<BTreeMap<u64, CallResultSender>>;

/// The current stream to each service of one process.
#[derive(Default)]
pub(crate) struct SharedStreams(BTreeMap<&'static str, mpsc::Sender<UnsentCall>>);

impl SharedStreams {
    /// `None` if the call needs a request of its own.
    pub(crate) fn prepare_call(
        method: RpcMethod,
        request: &Bytes,
        deadline: Duration,
    ) -> Option<RoleCall> {
        if deadline > MAX_SHARED_DEADLINE
            || request.len() > MAX_SHARED_REQUEST_BYTES
            || traces::current_trace_context().is_some()
        {
            return None;
        }
        Some(RoleCall {
            deadline_ms: deadline.as_millis() as u64,
            is_periodic: WorkCause::current().is_periodic(),
            ..method.to_batched_call(request)?
        })
    }

    pub(crate) fn queue_call(
        &mut self,
        channel: &ProcessChannel,
        method: RpcMethod,
        call: RoleCall,
    ) -> oneshot::Receiver<Result<Bytes, ApiError>> {
        let (caller, answer) = oneshot::channel();
        if let Some(Ok(place)) = self.0.get(method.service).map(mpsc::Sender::try_reserve) {
            place.send((call, caller));
            return answer;
        }

        let (stream, calls) = mpsc::channel(MAX_RUNNING_CALLS);
        let _ = stream.try_send((call, caller));
        self.0.insert(method.service, stream);

        // The task ends with the deadline of its last call.
        let running = run_stream(channel.clone(), method.service, calls);
        tasks::spawn(
            "cluster.call_stream",
            timeout(STREAM_LIFETIME + MAX_SHARED_DEADLINE, running),
        );
        answer
    }
}

async fn run_stream(
    channel: ProcessChannel,
    service: &'static str,
    calls: mpsc::Receiver<UnsentCall>,
) {
    let (out, messages) = mpsc::channel(1);
    let callers = WaitingCallers::default();
    let sending = async {
        send_calls(calls, out, &callers).await;
        std::future::pending().await
    };
    let ended = tokio::select! {
        biased;
        never = sending => never,
        ended = receive_answers(channel, service, messages, &callers) => ended,
    };
    if let Err(status) = ended {
        for caller in callers.into_inner().into_values() {
            let _ = caller.send(Err(error_from_rpc_status(&status)));
        }
    }
}

async fn send_calls(
    mut unsent: mpsc::Receiver<UnsentCall>,
    out: mpsc::Sender<Bytes>,
    callers: &WaitingCallers,
) {
    let mut lifetime = std::pin::pin!(sleep(STREAM_LIFETIME));
    let mut number = 0;
    while let Ok(place) = out.reserve().await {
        let first = tokio::select! {
            biased;
            () = &mut lifetime, if !unsent.is_closed() => {
                unsent.close();
                continue;
            }
            first = unsent.recv() => first,
        };
        let Some(first) = first else { return };
        // The other tasks of this wake-up add their calls.
        tokio::task::yield_now().await;

        let more = std::iter::from_fn(|| unsent.try_recv().ok()).take(MAX_CALLS_PER_MESSAGE - 1);
        let mut calls = Vec::new();
        for (call, caller) in std::iter::once(first).chain(more).filter(|c| !c.1.is_closed()) {
            number += 1;
            callers.lock().insert(number, caller);
            calls.push(RoleCall { number, ..call });
        }

        if !calls.is_empty() {
            place.send(RoleCallBatch { calls }.encode_to_vec().into());
        }
    }
}

async fn receive_answers(
    channel: ProcessChannel,
    service: &'static str,
    messages: mpsc::Receiver<Bytes>,
    callers: &WaitingCallers,
) -> Result<(), Status> {
    let path = RpcMethod::json(service, SHARED_STREAM_METHOD).uri_path();
    let path = path.map_err(|e| Status::internal(e.to_string()))?;
    let mut client = tonic::client::Grpc::new(channel).max_decoding_message_size(usize::MAX);
    client.ready().await.map_err(|e| Status::unavailable(e.to_string()))?;

    let request = Request::new(ReceiverStream::new(messages));
    let mut batches = client.streaming(request, path, RawCodec::default()).await?.into_inner();
    while let Some(batch) = batches.message().await? {
        let batch = RoleAnswerBatch::decode(batch).map_err(|e| Status::internal(e.to_string()))?;
        for RoleAnswer { number, answer, failure } in batch.answers {
            if let Some(caller) = callers.lock().remove(&number) {
                let _ = caller.send(failure.map(error_from_failure).map_or(Ok(answer), Err));
            }
        }
    }
    Ok(())
}

/// Answers the batches of a role that takes JSON.
pub(super) fn answer_shared_stream(
    answer_call: Arc<AnswerCallFn>,
    batches: Streaming<Bytes>,
) -> impl Stream<Item = Result<Bytes, Status>> {
    let batches = batches.map(|batch| Some(RoleCallBatch::decode(batch.ok()?).ok()?.calls));
    let answers = answer_batches(
        batches,
        move |RoleCall { number, name, request, deadline_ms, is_periodic }| {
            let answering = answer_call(name, request);
            async move {
                let (answer, failure) = answer_in_time(deadline_ms, is_periodic, answering).await;
                RoleAnswer { number, answer: answer.unwrap_or_default(), failure }
            }
        },
    );
    answers.map(|answers| Ok(RoleAnswerBatch { answers }.encode_to_vec().into()))
}

/// Runs each call in a task of its own. Dropping the stream of answers ends them. So does a batch
/// that is `None`, because it could not be read.
pub fn answer_batches<Call, F>(
    batches: impl Stream<Item = Option<Vec<Call>>> + Unpin,
    answer_call: impl Fn(Call) -> F,
) -> impl Stream<Item = Vec<F::Output>>
where
    F: Future<Output: Send + 'static> + Send + 'static,
{
    let state = (answer_call, batches.fuse(), JoinSet::new());
    let answers = futures::stream::unfold(state, |(answer_call, mut batches, mut running)| async {
        loop {
            tokio::select! {
                biased;
                Some(ended) = running.join_next() => if let Ok(answer) = ended {
                    return Some((answer, (answer_call, batches, running)));
                },
                Some(batch) = batches.next(), if running.len() < MAX_RUNNING_CALLS => {
                    for call in batch? {
                        let answering = answer_call(call);
                        tasks::spawn_in_set(&mut running, "cluster.call", answering);
                    }
                    // Most calls end at once, and their answers then share a message.
                    tokio::task::yield_now().await;
                }
                else => return None,
            }
        }
    });
    answers.ready_chunks(MAX_CALLS_PER_MESSAGE)
}

/// Returns the answer or the failure, as the two fields of a batch.
pub async fn answer_in_time<T>(
    deadline_ms: u64,
    is_periodic: bool,
    answering: impl Future<Output = Result<T, ApiError>>,
) -> (Option<T>, Option<Failure>) {
    let deadline = Duration::from_millis(deadline_ms);
    let answering = WorkCause::periodic_if(is_periodic).apply_to(answering);
    match crate::with_deadline(deadline, "the other process", answering).await {
        Ok(answer) => (Some(answer), None),
        Err(error) => (None, Some(error_to_failure(&error))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ChannelPool, calls::RoleService};
    use tonic::service::Routes;
    use tonic::transport::{Server, server::TcpIncoming};

    #[tokio::test]
    async fn slow_call_delays_no_other_and_outlasts_its_stream() {
        let answer = |name: String, request| async move {
            sleep(STREAM_LIFETIME * 2 * u32::from(name == "slow")).await;
            if name == "moved" { Err(ApiError::OwnedByOtherNode) } else { Ok(request) }
        };
        let routes = RoleService::new("test.Echo", answer).add_to_routes(Routes::default());
        let incoming = TcpIncoming::bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = incoming.local_addr().unwrap().to_string();
        let pool = ChannelPool::new(None);
        let call = |name: &'static str| {
            let method = RpcMethod::json("test.Echo", name);
            pool.call_process(&address, method, name.into(), MAX_SHARED_DEADLINE)
        };
        let calling = async {
            let calls = futures::stream::iter(["slow", "moved"].map(call));
            let answers: Vec<_> = calls.buffer_unordered(2).collect().await;
            assert_eq!(answers, [Err(ApiError::OwnedByOtherNode), Ok("slow".into())]);
            assert_eq!(call("later").await, Ok("later".into()));
        };
        let server = Server::builder().add_routes(routes);
        server.serve_with_incoming_shutdown(incoming, calling).await.unwrap();
        assert!(call("stopped").await.unwrap_err().is_retryable());
    }
}
