//! Simulates a change of shift on a cluster. Very many visitors wait, then all agents sign in
//! within a short time while the leader of the presence group is killed. Every visitor must be
//! served once by one agent, and no agent may exceed its capacity.

mod agent;
mod assignment_record;
mod matching_rounds;
mod process_usage;
mod visitor;

use crate::cluster::TestCluster;
use assignment_record::ShiftRecord;
use frontdesk_client::{GatewayAddress, TokenClient};
use futures::stream::{self, StreamExt as _};
pub use matching_rounds::MatchingRounds;
pub use process_usage::ProcessUsage;
use std::collections::BTreeMap;
use std::fmt::{self, Write as _};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

const AGENT_CAPACITY: u32 = 4;
/// The protocol allows a visitor this many open conversations.
const CONVERSATIONS_PER_VISITOR: usize = 5;
/// The server hashes passwords on two cores.
const MAX_CONCURRENT_SIGN_INS: usize = 8;
/// Visitors who connect at the same time.
const MAX_CONNECTING_VISITORS: usize = 32;
/// The run fails after this time without progress.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
const PROGRESS_POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The size of the shift.
#[derive(Debug, Clone, Copy)]
pub struct ShiftSize {
    /// Number of agents.
    pub agent_count: usize,
    /// Number of waiting conversations.
    pub conversation_count: usize,
    /// All agents sign in during this time. The leader is killed in the middle of it.
    pub sign_in_period: Duration,
    /// How long an agent needs for a chat.
    pub handling_time: Duration,
}

#[derive(Debug, Clone)]
pub struct ShiftReport {
    size: ShiftSize,
    /// Empty when all promises were kept.
    pub violations: Vec<String>,
    /// Time until all conversations were waiting.
    pub time_to_fill_queue: Duration,
    /// Time from the first sign-in until all conversations were served.
    pub time_to_serve_all: Duration,
    /// The longest time without an assignment after the leader was killed, while visitors waited
    /// and agents had free slots.
    pub longest_assignment_pause: Duration,
    /// The most assignments in one second.
    pub max_assignments_per_second: usize,
    /// How long freed slots stayed free: median and 99th percentile.
    pub slot_refill_times: (Duration, Duration),
    pub matching_rounds: MatchingRounds,
    /// CPU time since the first sign-in and memory at the end, by kind of process.
    pub usage_by_kind: BTreeMap<String, ProcessUsage>,
}

impl fmt::Display for ShiftReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ShiftSize { agent_count, conversation_count, sign_in_period, handling_time } =
            self.size;
        writeln!(
            f,
            "{conversation_count} conversations wait. {agent_count} agents with {AGENT_CAPACITY} slots each sign in"
        )?;
        writeln!(f, "within {sign_in_period:?} and need {handling_time:?} for each chat.")?;
        writeln!(
            f,
            "  time until all wait                {:>8.1} s",
            self.time_to_fill_queue.as_secs_f64()
        )?;
        writeln!(
            f,
            "  time until all are served          {:>8.1} s",
            self.time_to_serve_all.as_secs_f64()
        )?;
        let rate = conversation_count as f64 / self.time_to_serve_all.as_secs_f64();
        writeln!(f, "  assignments per second, mean       {rate:>8.1}")?;
        writeln!(f, "  assignments per second, maximum    {:>8}", self.max_assignments_per_second)?;
        let longest_pause = self.longest_assignment_pause.as_secs_f64();
        writeln!(f, "  longest time without an assignment")?;
        writeln!(f, "    after the leader was killed      {longest_pause:>8.1} s")?;
        let (slot_p50, slot_p99) =
            (self.slot_refill_times.0.as_secs_f64(), self.slot_refill_times.1.as_secs_f64());
        writeln!(f, "  time until a free slot is used, p50{slot_p50:>8.2} s")?;
        writeln!(f, "                                  p99{slot_p99:>8.2} s")?;
        let MatchingRounds { round_count, total_duration, p99_duration } = self.matching_rounds;
        let mean = total_duration.as_secs_f64() * 1e3 / round_count.max(1) as f64;
        writeln!(f, "  matching rounds                    {round_count:>8}")?;
        writeln!(f, "    mean                             {mean:>8.1} ms")?;
        writeln!(
            f,
            "    p99, upper bound                 {:>8.1} ms",
            p99_duration.as_secs_f64() * 1e3
        )?;
        for (kind, ProcessUsage { cpu_time, resident_bytes }) in &self.usage_by_kind {
            let (cpu_time, mib) = (cpu_time.as_secs_f64(), resident_bytes / (1024 * 1024));
            writeln!(f, "  {kind:<16} {cpu_time:>8.1} s of CPU {mib:>8} MiB")?;
        }
        write!(f, "  violations                         {:>8}", self.violations.len())
    }
}

/// Arguments that `cluster up` needs for a shift.
pub fn cluster_arguments(size: &ShiftSize) -> Vec<String> {
    vec!["--extra-agents".into(), size.agent_count.to_string()]
}

/// Runs a shift on a cluster that was started with [`cluster_arguments`]. Panics when the cluster
/// does not work at all.
pub async fn run_shift(cluster: &TestCluster, size: ShiftSize) -> ShiftReport {
    set_agent_capacity(cluster, size.agent_count);
    let addresses: Vec<GatewayAddress> =
        cluster.gateway_urls().iter().map(|a| a.parse().expect("invalid address")).collect();
    let tokens = sign_in_agents(cluster, &addresses[0], size.agent_count).await;

    let shift_record = Arc::new(ShiftRecord::default());
    let (end_sender, end_receiver) = watch::channel(false);
    let fill_started = Instant::now();
    let mut visitors = JoinSet::new();
    let visitor_count = size.conversation_count.div_ceil(CONVERSATIONS_PER_VISITOR);
    let site_key = &cluster.ready_message().site_key;
    let mut arriving_visitors = stream::iter(0..visitor_count)
        .map(|n| {
            let conversation_count = CONVERSATIONS_PER_VISITOR
                .min(size.conversation_count - n * CONVERSATIONS_PER_VISITOR);
            visitor::open_waiting_conversations(
                addresses[n % addresses.len()].clone(),
                site_key.clone(),
                conversation_count,
            )
        })
        .buffer_unordered(MAX_CONNECTING_VISITORS);
    while let Some(visitor) = arriving_visitors.next().await {
        shift_record.add_waiting_conversations(visitor.conversation_ids());
        visitors.spawn(visitor.wait_and_count_events(end_receiver.clone()));
    }
    drop(arriving_visitors);
    let time_to_fill_queue = fill_started.elapsed();

    let usage_before = process_usage::measure_usage_by_kind(&cluster.processes());
    let sign_in_started = Instant::now();
    let mut agents = JoinSet::new();
    for (n, token) in tokens.into_iter().enumerate() {
        let sign_in_at =
            sign_in_started + size.sign_in_period.mul_f64(n as f64 / size.agent_count as f64);
        let addresses = addresses.clone();
        let (shift_record, end_receiver) = (shift_record.clone(), end_receiver.clone());
        agents.spawn(async move {
            sleep_until(sign_in_at).await;
            agent::run_shift_agent(
                addresses,
                n,
                token,
                size.handling_time,
                shift_record,
                end_receiver,
            )
            .await;
        });
    }
    sleep_until(sign_in_started + size.sign_in_period / 2).await;
    cluster.send_signal("kill", &["raft-leader"]);
    let leader_killed_at = Instant::now();
    wait_until_all_served(&shift_record).await;
    let time_to_serve_all = sign_in_started.elapsed();
    let matching_rounds = matching_rounds::read_matching_rounds(cluster).await;
    let usage_by_kind = usage_since(cluster, &usage_before);

    end_sender.send_replace(true);
    while let Some(result) = agents.join_next().await {
        result.expect("an agent's task panicked");
    }
    while let Some(event_counts) = visitors.join_next().await {
        shift_record.add_event_counts(event_counts.expect("a visitor's task panicked"));
    }
    ShiftReport {
        size,
        violations: shift_record.find_violations(AGENT_CAPACITY),
        time_to_fill_queue,
        time_to_serve_all,
        longest_assignment_pause: shift_record.longest_assignment_pause(leader_killed_at),
        max_assignments_per_second: shift_record.max_assignments_per_second(sign_in_started),
        slot_refill_times: shift_record.slot_refill_percentiles(),
        matching_rounds,
        usage_by_kind,
    }
}

/// For a process that was killed in the meantime, only its replacement counts.
fn usage_since(
    cluster: &TestCluster,
    usage_before: &BTreeMap<String, ProcessUsage>,
) -> BTreeMap<String, ProcessUsage> {
    let mut usage_by_kind = process_usage::measure_usage_by_kind(&cluster.processes());
    for (kind, usage) in &mut usage_by_kind {
        let earlier = usage_before.get(kind).copied().unwrap_or_default();
        usage.cpu_time = usage.cpu_time.saturating_sub(earlier.cpu_time);
    }
    usage_by_kind
}

/// Accounts are created with a higher capacity than real agents have.
fn set_agent_capacity(cluster: &TestCluster, agent_count: usize) {
    let mut site_configuration =
        String::from("queues:\n  - name: general\n    wrap_up: 0s\nagents:\n");
    for n in 1..=agent_count {
        let _ = writeln!(
            site_configuration,
            "  - {{ email: agent-{n}@demo.example, name: Agent {n}, capacity: {AGENT_CAPACITY} }}"
        );
    }
    cluster.gateway(0).replace_document(&site_configuration);
}

/// Gets the tokens of all agents before the shift. Otherwise the run would mainly measure the
/// hashing of passwords.
async fn sign_in_agents(
    cluster: &TestCluster,
    address: &GatewayAddress,
    agent_count: usize,
) -> Vec<String> {
    let ready = cluster.ready_message();
    let token_client = TokenClient::new(address).expect("cannot create the token client");
    let accounts = ready.agents.iter().filter(|a| a.email.starts_with("agent-")).take(agent_count);
    let sign_ins = stream::iter(accounts.cloned())
        .map(|account| {
            let (token_client, site) = (token_client.clone(), ready.site.clone());
            async move {
                let password = account.password.expect("the account has no password");
                let token = token_client.sign_in(&site, &account.email, &password).await;
                token.expect("the agent cannot sign in").token
            }
        })
        .buffer_unordered(MAX_CONCURRENT_SIGN_INS);
    let tokens: Vec<String> = sign_ins.collect().await;
    assert_eq!(tokens.len(), agent_count, "the cluster has too few agents");
    tokens
}

async fn wait_until_all_served(shift_record: &ShiftRecord) {
    let mut last_progress = (shift_record.count_unserved_conversations(), Instant::now());
    while last_progress.0 > 0 {
        sleep(PROGRESS_POLL_INTERVAL).await;
        let waiting_count = shift_record.count_unserved_conversations();
        if waiting_count < last_progress.0 {
            last_progress = (waiting_count, Instant::now());
        }
        assert!(
            last_progress.1.elapsed() < STALL_TIMEOUT,
            "no progress for {STALL_TIMEOUT:?}: {waiting_count} conversations are not served"
        );
    }
}
