//! Simulates a change of shift on a cluster. Very many visitors wait, then all agents sign in
//! within a short time while the leader of the presence group is killed. Every visitor must be
//! served once by one agent, and no agent may exceed its capacity.

mod agent;
mod report;

use crate::cluster::TestCluster;
use agent::ShiftAgent;
use frontdesk_client::{ClientSession, ClientSessionSettings, GatewayAddress, Login, Transport};
use futures::stream::{self, StreamExt as _};
use parking_lot::Mutex;
use report::ShiftRecord;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

const TRANSPORT: Transport = Transport::WebSocketProtobuf;
const AGENT_CAPACITY: usize = 4;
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

/// Runs a shift on a new cluster and prints its figures. Panics when a promise is broken.
pub async fn run_shift(size: ShiftSize) {
    let cluster = TestCluster::start(&["--extra-agents", &size.agent_count.to_string()]).await;
    let cluster = cluster.allow_fault_warnings();
    let addresses: Vec<GatewayAddress> =
        cluster.gateway_urls().iter().map(|url| url.parse().expect("invalid address")).collect();
    let tokens = prepare_agents(&cluster).await;
    let end_of_shift = watch::Sender::new(());
    let opened_at = Instant::now();
    let site_key = &cluster.ready_message().site_key;
    let firsts = (0..size.conversation_count).step_by(CONVERSATIONS_PER_VISITOR);
    let arrivals = firsts.zip(addresses.iter().cycle()).map(|(first, address)| {
        let count = CONVERSATIONS_PER_VISITOR.min(size.conversation_count - first);
        start_conversations(address.clone(), Login::visitor(site_key), count)
    });
    let mut arrivals = stream::iter(arrivals).buffer_unordered(MAX_CONNECTING_VISITORS);
    let mut visitors = JoinSet::new();
    while let Some((visitor, ids)) = arrivals.next().await {
        visitors.spawn(wait_and_check_events(visitor, ids, end_of_shift.subscribe()));
    }
    drop(arrivals);
    println!("{size:?}\ntime until all wait: {:.1?}", opened_at.elapsed());

    let usage_before = report::measure_usage(&cluster);
    let started_at = Instant::now();
    let record = Arc::new(Mutex::new(ShiftRecord::default()));
    let mut agents = JoinSet::new();
    for (n, token) in tokens.into_iter().enumerate() {
        let mut settings = ClientSessionSettings::new(addresses[0].clone(), TRANSPORT, token);
        settings.addresses.clone_from(&addresses);
        settings.addresses.rotate_left(n % addresses.len());
        let delay = size.sign_in_period.mul_f64(n as f64 / size.agent_count as f64);
        let agent = ShiftAgent::new(n, ClientSession::new(settings), record.clone());
        agents.spawn(agent.work(started_at + delay, size.handling_time));
    }
    sleep_until(started_at + size.sign_in_period / 2).await;
    cluster.send_signal("kill", &["raft-leader"]);
    let leader_killed_at = Instant::now();
    tokio::select! {
        biased;
        ended = agents.join_next() => panic!("an agent has stopped: {ended:?}"),
        () = wait_until_resolved(&record, size.conversation_count) => {}
    }
    record.lock().print_figures(started_at, leader_killed_at);
    report::print_matching_rounds(&cluster).await;
    report::print_usage_since(&cluster, &usage_before);

    drop((agents, end_of_shift));
    visitors.join_all().await;
    cluster.stop();
}

/// Gives the agents a realistic capacity, and gets their tokens before the shift. Otherwise the run
/// would mainly measure the hashing of passwords.
async fn prepare_agents(cluster: &TestCluster) -> Vec<String> {
    let gateway = cluster.gateway(0);
    let accounts = gateway.accounts.iter().filter(|account| account.email.starts_with("agent-"));
    let mut document = String::from("queues: [{ name: general, wrap_up: 0s }]\nagents:\n");
    for (n, email) in (1..).zip(accounts.clone().map(|account| &account.email)) {
        document +=
            &format!("  - {{ email: {email}, name: Agent {n}, capacity: {AGENT_CAPACITY} }}\n");
    }
    gateway.replace_document(&document);
    let sign_ins = stream::iter(accounts).map(|account| gateway.sign_in(account));
    sign_ins.buffer_unordered(MAX_CONCURRENT_SIGN_INS).map(|token| token.token).collect().await
}

async fn start_conversations(
    address: GatewayAddress,
    login: Login,
    count: usize,
) -> (ClientSession, Vec<String>) {
    let settings = ClientSessionSettings::sign_in(address, TRANSPORT, login, "").await;
    let mut visitor = ClientSession::new(settings.expect("cannot get a visitor's token"));
    let mut ids = Vec::new();
    for _ in 0..count {
        ids.push(visitor.start_conversation("").await.expect("cannot start").conversation_id);
    }
    (visitor, ids)
}

/// The shift ends when the channel closes.
async fn wait_and_check_events(
    mut visitor: ClientSession,
    ids: Vec<String>,
    mut end_of_shift: watch::Receiver<()>,
) {
    tokio::select! {
        _ = end_of_shift.changed() => {}
        () = async { while visitor.next_update().await.is_ok() {} } => {}
    }
    for id in ids {
        let mut last_seq = 0;
        let mut types = Vec::new();
        for push in visitor.read_events_after(&id, 0).await.expect("cannot read").events {
            assert_eq!(push.previous_seq, last_seq, "{id} has a gap");
            let event = push.event.expect("the push has no event");
            last_seq = event.seq;
            types.extend(event.body.map(|body| body.type_name()));
        }
        types.retain(|name| ["assigned", "resolved"].contains(name));
        assert_eq!(types, ["assigned", "resolved"], "{id}");
    }
}

async fn wait_until_resolved(record: &Mutex<ShiftRecord>, total: usize) {
    let mut resolved = 0;
    let mut progress_at = Instant::now();
    while resolved < total {
        sleep(PROGRESS_POLL_INTERVAL).await;
        let count = record.lock().resolved_count;
        if count > resolved {
            (resolved, progress_at) = (count, Instant::now());
        }
        assert!(progress_at.elapsed() < STALL_TIMEOUT, "only {resolved} of {total} are served");
    }
}
