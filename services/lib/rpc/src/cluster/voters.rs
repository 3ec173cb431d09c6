//! A client for the presence group. It calls any voter, and another one if that does not answer.
//! A process that is a voter itself asks that one first.

use super::channels::ChannelPool;
use crate::api::voter::Voter as _;
use crate::calls::{
    CallRoute, CallSender, EncodedAnswerFuture, ProcessChannel, RpcMethod, call_once,
};
use bytes::Bytes;
use frontdesk_proto::ApiError;
use frontdesk_runtime::Backoff;
use futures::stream::{FuturesUnordered, StreamExt as _};
use rand::RngExt as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Limit for one attempt. This is the delay that a frozen voter causes.
const ATTEMPT_DEADLINE: Duration = Duration::from_millis(1_500);
/// If a voter does not answer within this time, another one is called as well.
const HEDGE_DELAY: Duration = Duration::from_millis(500);
/// Number of voters that are sent the same call at the same time.
const MAX_CONCURRENT_ATTEMPTS: usize = 2;
/// Pause before the next voter is called.
const RETRY_BACKOFF: Backoff = Backoff::constant(Duration::from_millis(50)).with_jitter(0.5..1.5);
/// Interval at which a process that has turned to another voter tries its own one again.
const OWN_VOTER_RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// The voters' addresses, and the voter that answered last.
pub(crate) struct VoterPool {
    channels: Arc<ChannelPool>,
    addresses: Vec<Arc<str>>,
    /// The voter that runs in this process.
    own_index: Option<usize>,
    preferred_index: AtomicUsize,
}

impl VoterPool {
    /// `addresses` must not be empty. The first voter is chosen differently in each process.
    pub(crate) fn new(channels: Arc<ChannelPool>, addresses: Vec<Arc<str>>) -> Self {
        let own_index = addresses.iter().position(|address| channels.is_own_address(address));
        let first =
            own_index.unwrap_or_else(|| rand::rng().random_range(0..addresses.len().max(1)));
        Self { channels, addresses, own_index, preferred_index: AtomicUsize::new(first) }
    }

    /// Prefers this process's own voter again whenever it has recovered, such as after an election.
    /// Returns when the stream of updates from the voter `followed_index` should move there too.
    pub(crate) async fn return_to_own_voter(&self, followed_index: usize) {
        let Some(own_index) = self.own_index else { return std::future::pending().await };
        let is_own = |index: usize| index % self.addresses.len() == own_index;
        loop {
            sleep(OWN_VOTER_RETRY_INTERVAL).await;
            if is_own(followed_index) && is_own(self.preferred_index.load(Ordering::Relaxed)) {
                continue;
            }

            // The read is linearizable, so an answer proves that the voter has caught up.
            let Ok(channel) = self.channels.channel_to(&self.addresses[own_index]) else {
                continue;
            };
            if VoterClient::new(channel).read_cluster_view().await.is_ok() {
                self.preferred_index.store(own_index, Ordering::Relaxed);
                if !is_own(followed_index) {
                    return;
                }
            }
        }
    }

    /// The preferred voter and its index. Voters with a malformed address are skipped.
    pub(crate) fn preferred_voter(&self) -> Result<(usize, ProcessChannel), ApiError> {
        let mut last_error = ApiError::Internal("no voter is configured".into());
        for _ in &self.addresses {
            let voter_index = self.preferred_index.load(Ordering::Relaxed);
            let address = &self.addresses[voter_index % self.addresses.len()];
            match self.channels.channel_to(address) {
                Ok(channel) => return Ok((voter_index, channel)),
                Err(error) => last_error = error,
            }
            self.prefer_next_voter(voter_index);
        }
        Err(last_error)
    }

    /// Prefers another voter from now on, because this one did not answer.
    pub(crate) fn prefer_next_voter(&self, failed_index: usize) {
        let next = failed_index.wrapping_add(1);
        // Fails if another task has already switched, which is fine.
        let _ = self.preferred_index.compare_exchange(
            failed_index,
            next,
            Ordering::Relaxed,
            Ordering::Relaxed,
        );
    }

    /// Calls one voter after the other until one answers or the deadline passes. If a voter is
    /// silent for `HEDGE_DELAY`, the next one is called at the same time.
    async fn send_call(
        &self,
        method: RpcMethod,
        request: &Bytes,
        deadline: Duration,
    ) -> Result<Bytes, ApiError> {
        let give_up_at = Instant::now() + deadline;
        let mut attempts = FuturesUnordered::new();
        let mut last_voter = self.preferred_voter()?;
        attempts.push(self.call_voter_once(last_voter.clone(), method, request, give_up_at));

        loop {
            let failed = tokio::select! {
                Some((number, answer)) = attempts.next() => match answer {
                    Err(error @ (ApiError::Unavailable { .. } | ApiError::Unimplemented(_))) => {
                        self.prefer_next_voter(number);
                        Some(error)
                    }
                    answered => return answered,
                },
                () = sleep(HEDGE_DELAY), if attempts.len() < MAX_CONCURRENT_ATTEMPTS => {
                    self.prefer_next_voter(last_voter.0);
                    None
                }
            };

            if let Some(error) = failed {
                if !attempts.is_empty() {
                    continue;
                }
                let pause = RETRY_BACKOFF.pause(0);
                if Instant::now() + pause >= give_up_at {
                    return Err(error);
                }
                sleep(pause).await;
            }
            last_voter = self.preferred_voter()?;
            attempts.push(self.call_voter_once(last_voter.clone(), method, request, give_up_at));
        }
    }

    /// Calls one voter once. The result includes its index.
    async fn call_voter_once(
        &self,
        (voter_index, channel): (usize, ProcessChannel),
        method: RpcMethod,
        request: &Bytes,
        give_up_at: Instant,
    ) -> (usize, Result<Bytes, ApiError>) {
        let left = give_up_at.saturating_duration_since(Instant::now());
        (voter_index, call_once(channel, method, request.clone(), left.min(ATTEMPT_DEADLINE)).await)
    }
}

/// A client for the presence group.
#[derive(Clone)]
pub struct VoterClient(pub(super) VoterTarget);

#[derive(Clone)]
pub(super) enum VoterTarget {
    Any(Arc<VoterPool>),
    One(ProcessChannel),
}

impl VoterClient {
    /// Calls one voter, without repeating failed calls.
    pub fn new(channel: ProcessChannel) -> Self {
        Self(VoterTarget::One(channel))
    }
}

impl CallSender for VoterClient {
    fn send_encoded_call(
        &self,
        route: CallRoute,
        method: RpcMethod,
        request: Bytes,
    ) -> EncodedAnswerFuture<'_> {
        match &self.0 {
            VoterTarget::Any(voters) => {
                Box::pin(async move { voters.send_call(method, &request, route.deadline).await })
            }
            VoterTarget::One(channel) => {
                Box::pin(call_once(channel.clone(), method, request, route.deadline))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::calls::RoleService;
    use frontdesk_proto::RoleRequest as _;
    use frontdesk_proto::internal::ReadClusterViewRequest;
    use tokio::time::timeout;
    use tonic::service::Routes;

    #[tokio::test]
    async fn voter_with_malformed_address_is_skipped() {
        let addresses = vec![Arc::from("not an address"), Arc::from("127.0.0.1:7100")];
        let voters = VoterPool::new(Arc::new(ChannelPool::new(None)), addresses);
        voters.preferred_index.store(0, Ordering::Relaxed);
        assert_eq!(voters.preferred_voter().unwrap().0, 1);
    }

    #[tokio::test(start_paused = true)]
    async fn process_returns_to_its_own_voter_once_that_answers() {
        let channels = Arc::new(ChannelPool::new(None));
        channels.set_own_address("b:1".into());
        let voters =
            VoterPool::new(channels.clone(), ["a:1", "b:1", "c:1"].map(Arc::<str>::from).into());
        let preferred = || voters.preferred_index.load(Ordering::Relaxed);
        let try_to_return = || timeout(OWN_VOTER_RETRY_INTERVAL * 3, voters.return_to_own_voter(2));
        assert_eq!(preferred(), 1);

        voters.prefer_next_voter(1);
        assert!(try_to_return().await.is_err());
        assert_eq!(preferred(), 2);

        let empty_view = |_, _| async { Ok(Bytes::new()) };
        let voter = RoleService::new(ReadClusterViewRequest::SERVICE, empty_view);
        let _services = channels.serve_own_address(voter.add_to_routes(Routes::default()));
        assert!(try_to_return().await.is_ok());
        assert_eq!(preferred(), 1);
    }
}
