//! Measures how many reservations per second three voters can agree on, and how long one takes.
//!
//! The voters run in this process, connected by gRPC over the loopback interface. Each syncs its
//! log to disk. Prints one line for each number of concurrent callers.

#![allow(clippy::disallowed_methods, reason = "tasks of a measurement need no names")]

use frontdesk_core::ids::{AgentId, ConnectionId, ConversationId, NodeId};
use frontdesk_core::presence::{
    AgentKey, AgentProfile, AgentStatus, NodeRole, PresenceAction, PresenceReply, RequestId,
    build_node_id,
};
use frontdesk_core::time::Millis;
use frontdesk_presence::{GroupSettings, GrpcTransport, PresenceGroup, VoterAddress, VoterDisk};
use frontdesk_rpc::{ChannelPool, LocalRoles, SystemClock};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::TcpListener;
use tonic::transport::Server;
use tonic::transport::server::TcpIncoming;
use uuid::Uuid;

/// As in the `frontdesk` binary.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const VOTER_COUNT: u64 = 3;
const AGENT_COUNT: u128 = 500;
const MEASURED_TIME: Duration = Duration::from_secs(10);

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let folder = tempfile::tempdir()?;
    let groups = start_voters(folder.path()).await?;
    let node = build_node_id("bench", 1)?;
    create_online_agents(&groups[0], &node).await?;
    println!("callers  reservations/s  p50 ms  p99 ms");
    for callers in [1, 16, 32, 64, 256] {
        let mut durations = measure_reservation_times(&groups, callers).await;
        durations.sort_unstable();
        let percentile_ms = |share: f64| {
            durations[((durations.len() - 1) as f64 * share) as usize].as_secs_f64() * 1e3
        };
        let reservations_per_second = durations.len() as f64 / MEASURED_TIME.as_secs_f64();
        println!(
            "{callers:>7}  {reservations_per_second:>14.0}  {:>6.2}  {:>6.2}",
            percentile_ms(0.5),
            percentile_ms(0.99)
        );
    }
    for group in groups {
        group.shutdown().await;
    }
    Ok(())
}

/// Starts three voters and waits for a leader.
async fn start_voters(
    folder: &std::path::Path,
) -> Result<Vec<PresenceGroup>, Box<dyn std::error::Error>> {
    let mut listeners = Vec::new();
    let mut founders = Vec::new();
    for id in 1..=VOTER_COUNT {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        founders.push(VoterAddress { id, address: listener.local_addr()?.to_string() });
        listeners.push(listener);
    }
    let mut groups = Vec::new();
    for (listener, peer) in listeners.into_iter().zip(&founders) {
        let group = PresenceGroup::open_voter(
            GroupSettings::default(),
            VoterDisk::Folder(folder.join(peer.id.to_string())),
            peer.id,
            founders.clone(),
            Arc::new(GrpcTransport::new(Arc::new(ChannelPool::new(None)))),
            Arc::new(SystemClock),
        )
        .await?;
        let roles = group.register_voter_services(LocalRoles::default());
        let server = Server::builder().add_routes(roles.into_routes());
        let incoming = TcpIncoming::from(listener).with_nodelay(Some(true));
        // The task ends with the process.
        tokio::spawn(server.serve_with_incoming(incoming));
        groups.push(group);
    }
    for group in &groups {
        group.wait_until_ready(Duration::from_secs(10)).await?;
    }
    Ok(groups)
}

fn agent_key(n: u128) -> Result<AgentKey, Box<dyn std::error::Error>> {
    Ok(AgentKey { site: "bench".parse()?, agent: AgentId::from_uuid(Uuid::from_u128(n + 1)) })
}

fn new_request_id() -> RequestId {
    RequestId::from_uuid(Uuid::now_v7())
}

/// Creates agents that are online and have free capacity.
async fn create_online_agents(
    group: &PresenceGroup,
    node: &NodeId,
) -> Result<(), Box<dyn std::error::Error>> {
    let join = PresenceAction::JoinNode {
        node: node.clone(),
        role: NodeRole::Gateway,
        address: "".into(),
        delivery_key: None,
    };
    group.propose_action(new_request_id(), join).await?;
    for n in 0..AGENT_COUNT {
        let key = agent_key(n)?;
        let profile = AgentProfile { name: "Ana".into(), capacity: 100, ..AgentProfile::default() };
        let connection = ConnectionId::from_uuid(Uuid::from_u128(n + 1));
        let gateway = node.clone();
        let connect = PresenceAction::Connect { key: key.clone(), profile, gateway, connection };
        group.propose_action(new_request_id(), connect).await?;
        let status = AgentStatus::Online;
        group
            .propose_action(
                new_request_id(),
                PresenceAction::SetStatus { key, status, reason: "".into() },
            )
            .await?;
    }
    Ok(())
}

/// Runs concurrent callers that reserve and release capacity through all voters in turn. Returns
/// the duration of each reservation.
async fn measure_reservation_times(groups: &[PresenceGroup], callers: u128) -> Vec<Duration> {
    let started = Instant::now();
    let tasks: Vec<_> = (0..callers)
        .map(|n| {
            let group = groups[n as usize % groups.len()].clone();
            tokio::spawn(async move {
                let mut durations = Vec::new();
                while started.elapsed() < MEASURED_TIME {
                    durations.extend(time_reserve_and_release(&group, n).await);
                }
                durations
            })
        })
        .collect();
    let mut all = Vec::new();
    for task in tasks {
        all.extend(task.await.unwrap_or_default());
    }
    all
}

async fn time_reserve_and_release(group: &PresenceGroup, n: u128) -> Option<Duration> {
    let key = agent_key(n % AGENT_COUNT).ok()?;
    let conversation = ConversationId::from_uuid(Uuid::now_v7());
    let expires_at = frontdesk_rpc::Clock::now(&SystemClock) + Millis::from_mins(1);
    let reserve = PresenceAction::Reserve {
        key: key.clone(),
        conversation,
        weight: 1,
        expires_at,
        queue_limit: None,
    };
    let started = Instant::now();
    let reply = group.propose_action(new_request_id(), reserve).await.ok()?;
    let duration = started.elapsed();
    let release = PresenceAction::Release {
        key,
        conversation,
        wrap_up: Millis::ZERO,
        away_after_missed: None,
    };
    group.propose_action(new_request_id(), release).await.ok()?;
    (!matches!(reply, PresenceReply::Refused(_))).then_some(duration)
}
