//! Measures how many reservations per second three voters can agree on. Each is released again.
//!
//! The voters run in this process, connected by gRPC over the loopback interface. Each syncs its
//! log to disk. The time is that of one reservation and its release, as each caller sees it.

#![allow(clippy::disallowed_methods, reason = "tasks of a measurement need no names")]

use criterion::{Criterion, Throughput, criterion_group, criterion_main};
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AgentId, ConnectionId, ConversationId};
use frontdesk_core::time::Millis;
use frontdesk_presence::{
    GroupSettings, GrpcRaftTransport, PresenceGroup, VoterAddress, VoterDisk,
};
use frontdesk_presence_core::{
    AgentKey, AgentProfile, AgentStatus, NodeRole, PresenceAction, PresenceReply, RequestId,
    build_node_id,
};
use frontdesk_rpc::{ChannelPool, LocalRoles};
use frontdesk_runtime::clock::SystemClock;
use futures::future::join_all;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tonic::transport::Server;
use tonic::transport::server::TcpIncoming;
use uuid::Uuid;

/// As in the `frontdesk` binary.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const VOTER_COUNT: u64 = 3;
const AGENT_COUNT: u128 = 500;

fn measure_reservations(criterion: &mut Criterion) {
    let runtime = Runtime::new().expect("cannot start the runtime");
    let folder = tempfile::tempdir().expect("cannot create a temporary folder");
    let voters = runtime.block_on(start_voters(folder.path())).expect("cannot start the voters");
    runtime.block_on(create_online_agents(&voters[0])).expect("cannot create the agents");
    let mut group = criterion.benchmark_group("reservations");
    for callers in [1, 16, 64, 256] {
        group.sample_size(10).throughput(Throughput::Elements(callers as u64));
        group.bench_function(format!("{callers} callers"), |bencher| {
            bencher.to_async(&runtime).iter_custom(|rounds| run_callers(&voters, callers, rounds));
        });
    }
    for voter in voters {
        runtime.block_on(voter.shutdown());
    }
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
            Arc::new(GrpcRaftTransport::new(Arc::new(ChannelPool::new(None)))),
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
async fn create_online_agents(group: &PresenceGroup) -> Result<(), Box<dyn std::error::Error>> {
    let node = build_node_id("bench", 1)?;
    let join = PresenceAction::JoinNode {
        node: node.clone(),
        role: NodeRole::Gateway,
        address: "".into(),
        delivery_key: None,
        newest_format: DataFormat::NEWEST,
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

/// The callers use all voters in turn.
async fn run_callers(voters: &[PresenceGroup], callers: usize, rounds: u64) -> Duration {
    let started_at = Instant::now();
    let tasks = voters.iter().cloned().cycle().zip(0..callers as u128).map(|(voter, agent)| {
        tokio::spawn(async move {
            for _ in 0..rounds {
                reserve_and_release(&voter, agent).await;
            }
        })
    });
    join_all(tasks).await.into_iter().for_each(|task| task.expect("a caller failed"));
    started_at.elapsed()
}

async fn reserve_and_release(group: &PresenceGroup, agent: u128) {
    let key = agent_key(agent).expect("a valid key");
    let conversation = ConversationId::from_uuid(Uuid::now_v7());
    let expires_at = frontdesk_runtime::clock::Clock::now(&SystemClock) + Millis::from_mins(1);
    let reserve = PresenceAction::Reserve {
        key: key.clone(),
        conversation,
        weight: 1,
        expires_at,
        queue_limit: None,
    };
    let reply = group.propose_action(new_request_id(), reserve).await.expect("cannot reserve");
    assert!(!matches!(reply, PresenceReply::Rejected(_)), "{reply:?}");

    let release = PresenceAction::Release {
        key,
        conversation,
        wrap_up: Millis::ZERO,
        away_after_missed: None,
    };
    group.propose_action(new_request_id(), release).await.expect("cannot release");
}

criterion_group!(benches, measure_reservations);
criterion_main!(benches);
