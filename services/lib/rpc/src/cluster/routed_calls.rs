//! Sends a call to the owner of a shard or to a node of a role, and repeats it while ownership
//! moves. Every call between roles must therefore be safe to repeat. If any node of a role may
//! answer, this process is asked first.

use super::ClusterClient;
use crate::calls::{
    CallEncoding, CallRoute, CallSender, CallTarget, EncodedAnswerFuture, JsonCallSender,
    RpcMethod, ToCluster, call_once, decode_json, encode_json,
};
use bytes::Bytes;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_presence_core::NodeRole;
use frontdesk_proto::ApiError;
use frontdesk_runtime::Backoff;
use futures::future::join_all;
use rand::seq::IteratorRandom as _;
use serde::de::DeserializeOwned;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Time reserved for a second attempt, because the first process may have just died.
const SECOND_ATTEMPT_TIME: Duration = Duration::from_secs(2);
/// Time within which a failed call is repeated.
const MAX_RETRY_TIME: Duration = Duration::from_secs(4);
/// Pause before the next attempt.
const RETRY_BACKOFF: Backoff = Backoff::constant(Duration::from_millis(60)).with_jitter(0.5..1.5);

impl ClusterClient {
    async fn send_call_to_every_node(
        &self,
        role: NodeRole,
        method: RpcMethod,
        request: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, ApiError> {
        let view = self.watch_cluster_view().borrow().clone();
        let answers = join_all(view.nodes_with_role(role).map(|member| {
            let channel = self.channel_pool().channel_to(&member.address);
            let request = request.clone();
            async move { call_once(channel?, method, request, deadline).await }
        }));
        let answers = answers.await.into_iter().collect::<Result<Vec<_>, _>>()?;
        if method.encoding == CallEncoding::Json {
            let lists = answers.iter().map(|answer| decode_json::<Vec<serde_json::Value>>(answer));
            return encode_json(&lists.collect::<Result<Vec<_>, _>>()?.concat());
        }
        // Protobuf reads a sequence of messages as one, with their lists joined.
        Ok(answers.concat().into())
    }

    async fn send_routed_call(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> Result<Bytes, ApiError> {
        let CallRoute { target, deadline, .. } = route;
        let (role, shard) = match target {
            CallTarget::ShardOwner(role, shard) => (role, Some(shard)),
            CallTarget::AnyNode(role) => (role, None),
            CallTarget::EveryNode(role) => {
                return self.send_call_to_every_node(role, method, request, deadline).await;
            }
            CallTarget::ConnectedProcess => {
                return Err(ApiError::Internal(format!("no process was selected for {method:?}")));
            }
        };

        let request = &request;
        // Later attempts may go to any node, because this one may be alone with its problem.
        let mut prefers_own_node = shard.is_none() && self.has_role(role);
        let answer = retry_call(deadline, |left| {
            let address = if std::mem::take(&mut prefers_own_node) {
                Ok(self.own_node.address.clone())
            } else {
                self.choose_address(role, shard)
            };
            async move {
                let address = address?;
                self.channel_pool().call_process(&address, method, request.clone(), left).await
            }
        });
        answer.await
    }

    /// The address of the shard's owner, or of a random node of the role.
    fn choose_address(&self, role: NodeRole, shard: Option<ShardId>) -> Result<Arc<str>, ApiError> {
        let view = self.view.borrow();
        let node = match shard {
            Some(shard) => view.shard_owner(role, shard),
            None => view.nodes_with_role(role).choose(&mut rand::rng()),
        };
        node.map(|node| node.address.clone()).ok_or_else(|| no_live_node_error(role))
    }
}

impl JsonCallSender<ToCluster> for ClusterClient {
    async fn send_json_call<T: DeserializeOwned>(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> Result<T, ApiError> {
        decode_json(&self.send_encoded_call(route, method, request).await?)
    }
}

impl CallSender for ClusterClient {
    fn send_encoded_call(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> EncodedAnswerFuture<'_> {
        Box::pin(self.send_routed_call(route, method, request))
    }
}

/// Repeats a call while the other process is unavailable or does not own the shard.
async fn retry_call<T, F>(
    deadline: Duration,
    mut attempt_call: impl FnMut(Duration) -> F,
) -> Result<T, ApiError>
where
    F: Future<Output = Result<T, ApiError>>,
{
    let started_at = Instant::now();
    let attempt_deadline = deadline.saturating_sub(SECOND_ATTEMPT_TIME).max(deadline / 2);
    loop {
        match attempt_call(deadline.saturating_sub(started_at.elapsed()).min(attempt_deadline))
            .await
        {
            Err(error @ (ApiError::Unavailable { .. } | ApiError::OwnedByOtherNode)) => {
                let pause = RETRY_BACKOFF.pause(0);
                if started_at.elapsed() + pause >= deadline.min(MAX_RETRY_TIME) {
                    return Err(error);
                }
                sleep(pause).await;
            }
            answered => return answered,
        }
    }
}

fn no_live_node_error(role: NodeRole) -> ApiError {
    ApiError::unavailable(format!("no {} process is running", role.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    #[tokio::test(start_paused = true)]
    async fn long_calls_finish_and_missing_nodes_fail_early() {
        let minute = Duration::from_secs(60);
        let hour = Duration::from_secs(3_600);
        let work = retry_call(hour, |left| async move {
            let done = tokio::time::timeout(left, sleep(10 * minute)).await;
            done.map_err(|_| ApiError::unavailable("no answer in time"))
        });
        assert_eq!(work.await, Ok(()));

        let started_at = Instant::now();
        let attempts = Cell::new(0);
        let call_to_missing_node = retry_call(hour, |_| {
            attempts.set(attempts.get() + 1);
            std::future::ready(Err::<(), _>(no_live_node_error(NodeRole::Desk)))
        });
        assert_eq!(call_to_missing_node.await, Err(no_live_node_error(NodeRole::Desk)));
        assert!(
            attempts.get() > 1 && started_at.elapsed() <= MAX_RETRY_TIME,
            "{:?}",
            started_at.elapsed()
        );
    }

    #[tokio::test(start_paused = true)]
    async fn silent_process_leaves_time_for_second_attempt() {
        let attempts = Cell::new(0);
        let answer = retry_call(Duration::from_secs(4), |left| {
            attempts.set(attempts.get() + 1);
            let is_second = attempts.get() == 2;
            async move {
                sleep(if is_second { Duration::ZERO } else { left }).await;
                if is_second { Ok(()) } else { Err(ApiError::unavailable("no answer in time")) }
            }
        });
        assert_eq!(answer.await, Ok(()));
    }
}
