//! Sets the clock of a process to the median of the voters' clocks. All processes then agree on the
//! time, and the clock of one machine never decides it.

use super::channels::ChannelPool;
use super::voters::VoterClient;
use crate::api::voter::Voter as _;
use frontdesk_core::cluster::steady_time::median_of_voter_times;
use frontdesk_runtime::Job;
use frontdesk_runtime::clock::{COMPARISON_INTERVAL, SteadyClock, read_system_time};
use futures::future::join_all;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout};

/// A later answer says too little about the time.
const ANSWER_DEADLINE: Duration = Duration::from_secs(1);
/// A voter this close to the own system's clock counts as equal, because NTP is more exact than one
/// call.
const AGREEMENT_MARGIN: Duration = Duration::from_millis(250);

/// The clock of this process, and the voters that it follows.
#[derive(Clone)]
pub struct VoterClocks {
    clock: Arc<SteadyClock>,
    channels: Arc<ChannelPool>,
    addresses: Vec<Arc<str>>,
}

/// A voter's time since the Unix epoch, read between two instants.
struct VoterTime {
    time: Duration,
    asked_at: Instant,
    answered_at: Instant,
}

impl VoterTime {
    fn estimate_current_time(&self, system_time: Duration, now: Instant) -> Duration {
        let uncertainty = (self.answered_at - self.asked_at) / 2;
        let estimate = self.time.saturating_add(uncertainty + (now - self.answered_at));
        let agrees = estimate.abs_diff(system_time) <= AGREEMENT_MARGIN + uncertainty;
        if agrees { system_time } else { estimate }
    }
}

impl VoterClocks {
    pub fn new(channels: Arc<ChannelPool>, addresses: Vec<Arc<str>>) -> Self {
        Self { clock: Arc::default(), channels, addresses }
    }

    pub fn own_clock(&self) -> Arc<SteadyClock> {
        self.clock.clone()
    }

    /// Runs until the task is aborted.
    pub fn into_job(self) -> Job {
        Job::every("cluster.clock", COMPARISON_INTERVAL, move || {
            let clocks = self.clone();
            async move { clocks.compare_with_voters().await }
        })
    }

    /// Asks the voters now, unless they have answered before.
    pub(super) async fn set_clock_once(&self) {
        if !self.clock.has_seen_reference() {
            self.compare_with_voters().await;
        }
    }

    /// Without answers from a majority, the clock continues by itself.
    async fn compare_with_voters(&self) {
        let answers = join_all(self.addresses.iter().map(|address| self.ask_voter(address))).await;
        let system_time = read_system_time();
        let now = Instant::now();
        let estimate = |answer: &VoterTime| answer.estimate_current_time(system_time, now);
        let times = answers.iter().flatten().map(estimate).collect();
        let own_time = self.clock.time_since_epoch();
        if let Some(median) = median_of_voter_times(times, self.addresses.len(), own_time) {
            self.clock.follow_reference(median);
        }
    }

    async fn ask_voter(&self, address: &str) -> Option<VoterTime> {
        let voter = VoterClient::new(self.channels.channel_to(address).ok()?);
        let asked_at = Instant::now();
        let time = timeout(ANSWER_DEADLINE, voter.read_system_time()).await.ok()?.ok()?;
        let time = Duration::from_millis(time.as_millis());
        let answered_at = Instant::now();
        // If this process was frozen meanwhile, the answer is there before the timeout is noticed.
        (answered_at - asked_at <= ANSWER_DEADLINE).then_some(VoterTime {
            time,
            asked_at,
            answered_at,
        })
    }
}
