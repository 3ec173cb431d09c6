//! Runs two clusters on one journal. Each has a voter and a `sessions` process of its own, so both
//! count the same epochs. Whichever comes second must write nothing until an operator gives it the
//! journal, and the first must write nothing afterwards.

use super::simulated_clients::sleep_until_elapsed;
use super::simulated_desk::{build_desk, set_fake_desk};
use super::simulated_journal::SimulatedJournal;
use super::simulated_network::{INTERNAL_PORT, internal_channels, serve_routes};
use super::simulated_processes::{build_router, internal_address};
use crate::simulated_time_and_randomness::{elapsed_ms, set_elapsed_ms, simulate_on_this_thread};
use frontdesk_core::ids::ConversationId;
use frontdesk_desk_rpc::courier::CourierCalls;
use frontdesk_presence::{
    FounderSettings, GrpcRaftTransport, MemoryDisk, PresenceService, PresenceSettings, VoterDisk,
};
use frontdesk_presence_core::{NodeRole, PresenceAction, build_node_id};
use frontdesk_rpc::{ClusterClient, ClusterSettings, LocalRoles};
use frontdesk_runtime::clock::SystemClock;
use frontdesk_store::conformance::sample_data::single_record_append;
use frontdesk_store::journal::Append;
use frontdesk_store::postgres::OwnerGuard;
use frontdesk_store::postgres::ownership::OwnedDatabase;
use frontdesk_wiring::{Wiring, settle_ownership, take_over_databases};
use parking_lot::Mutex;
use rand::rngs::SmallRng;
use rand::{RngExt as _, SeedableRng as _};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;
use turmoil::Result;

/// The voter and the `sessions` process of each cluster.
const CLUSTERS: [(&str, &str); 2] = [("voter-a", "owner-a"), ("voter-b", "owner-b")];
const TIME_STEP_MS: u64 = 5;
const WRITE_PAUSE: Duration = Duration::from_millis(50);
const TAKEOVER_MS: u64 = 8_000;
const END_MS: u64 = 16_000;

#[derive(Debug, Clone, Copy)]
pub(crate) struct SecondClusterScene {
    /// The first owner's appends are held back from before the takeover until after it.
    pub(crate) is_first_frozen: bool,
    /// `false` is a bug: the processes write without asking whose journal it is.
    pub(crate) checks_the_owner: bool,
}

#[derive(Clone)]
struct SharedScene {
    scene: SecondClusterScene,
    journal: SimulatedJournal,
    /// The process that took the journal over, and the time at which that was complete.
    takeover: Arc<Mutex<Option<(&'static str, u64)>>>,
}

/// Returns the broken promises.
pub(crate) fn check_two_clusters(seed: u64, scene: SecondClusterScene) -> Vec<String> {
    // A new thread has not used any random numbers yet.
    let simulation = std::thread::spawn(move || find_broken_promises(&run_scene(seed, scene)));
    simulation.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

fn run_scene(seed: u64, scene: SecondClusterScene) -> SharedScene {
    simulate_on_this_thread(seed);
    let mut rng = SmallRng::seed_from_u64(seed);
    let journal = SimulatedJournal::new(None, SmallRng::seed_from_u64(rng.random()));
    let shared = SharedScene { scene, journal, takeover: Arc::default() };

    let mut sim = turmoil::Builder::new()
        .rng_seed(seed)
        .tick_duration(Duration::from_millis(TIME_STEP_MS))
        .simulation_duration(Duration::from_millis(2 * END_MS))
        .max_message_latency(Duration::from_millis(6))
        .tcp_capacity(65_536)
        .enable_random_order()
        .build();
    for (voter, owner) in CLUSTERS {
        sim.host(voter, move || run_only_voter(voter));
        // Both may find the journal empty.
        let start_ms = 2_000 + rng.random_range(0..30);
        let shared = shared.clone();
        sim.host(owner, move || run_owner(shared.clone(), voter, owner, start_ms));
    }

    let frozen_ms = TAKEOVER_MS - rng.random_range(100..1_000)..TAKEOVER_MS + 3_000;
    for ms in (0..END_MS).step_by(TIME_STEP_MS as usize) {
        set_elapsed_ms(ms);
        let first = shared.journal.lock_data().applied_appends.first().cloned();
        if let Some(first) = first {
            let is_frozen = scene.is_first_frozen && frozen_ms.contains(&ms);
            shared.journal.lock_data().set_process_frozen(&first.process, is_frozen);
        }
        sim.step().expect("a process failed");
        shared.journal.apply_due_appends();
    }
    shared
}

async fn run_only_voter(name: &str) -> Result {
    let settings = PresenceSettings {
        folder: PathBuf::new(),
        voter_id: 1,
        founders: vec![FounderSettings { id: 1, address: internal_address(name) }],
        ready_timeout_secs: 30,
        node_ttl_secs: 3,
    };
    let transport = Arc::new(GrpcRaftTransport::new(internal_channels()));
    let disk = VoterDisk::Memory(MemoryDisk::new()?);
    let presence =
        PresenceService::start_with_voter_disk(disk, &settings, transport, Arc::new(SystemClock))
            .await?;

    let roles = presence.presence_group().register_voter_services(LocalRoles::default());
    Ok(serve_routes(INTERNAL_PORT, build_router(roles)).await?)
}

async fn run_owner(shared: SharedScene, voter: &str, name: &'static str, start_ms: u64) -> Result {
    sleep_until_elapsed(start_ms).await;
    let settings = ClusterSettings {
        node: build_node_id(name, rand::random())?,
        roles: vec![NodeRole::Sessions],
        address: internal_address(name).into(),
        voter_addresses: vec![internal_address(voter).into()],
    };
    let (mut wiring, cluster) = Wiring::join_cluster(settings, internal_channels());

    let databases: [Box<dyn OwnedDatabase>; 1] = [Box::new(shared.journal.clone())];
    while shared.scene.checks_the_owner
        && settle_ownership(&cluster, &databases, &OwnerGuard::default()).await.is_err()
    {
        sleep(WRITE_PAUSE).await;
        if elapsed_ms() >= TAKEOVER_MS {
            take_over_databases(&cluster, &databases).await?;
            *shared.takeover.lock() = Some((name, elapsed_ms()));
        }
    }

    set_fake_desk(&mut wiring.peers, &build_desk(1, 1));
    wiring.peers.courier = Some(CourierCalls::absent());
    wiring.start_sessions(&Default::default(), shared.journal.connect_process(name), &[]).await?;
    let serving = serve_routes(INTERNAL_PORT, build_router(wiring.finish_start()));
    tokio::select! {
        result = serving => Ok(result?),
        result = keep_writing(&shared, &cluster, name) => result,
    }
}

/// Appends with the epochs that the group assigns, and ignores every rejection. It also keeps asking
/// for new epochs, so that a former owner would catch up if it could.
async fn keep_writing(shared: &SharedScene, cluster: &ClusterClient, name: &str) -> Result {
    let journal = shared.journal.connect_process(name);
    loop {
        sleep(WRITE_PAUSE).await;
        let conversation = ConversationId::from_uuid(uuid::Uuid::now_v7());
        let append = single_record_append(conversation, 0, 0);
        let shard = append.shard;
        let view = cluster.watch_cluster_view().borrow().clone();
        let Some(placement) = view.shard_placement(NodeRole::Sessions, shard) else { continue };
        // The append is on its way also if nobody waits for the outcome.
        drop(journal.append(Append { epoch: placement.epoch, ..append }));

        let node = cluster.own_node_id().clone();
        let role = NodeRole::Sessions;
        cluster
            .propose_action(PresenceAction::AssignShards { role, shards: vec![shard], node })
            .await?;
    }
}

fn find_broken_promises(shared: &SharedScene) -> Vec<String> {
    let takeover = *shared.takeover.lock();
    let journal = shared.journal.lock_data();
    let Some(first) = journal.applied_appends.first() else {
        return vec!["nobody wrote, so the run proves nothing".to_owned()];
    };

    let mut broken = Vec::new();
    for append in &journal.applied_appends {
        // An append may arrive in the step in which the takeover completes.
        let owner = match takeover {
            Some((second, at_ms)) if append.applied_at_ms > at_ms => second,
            _ => &first.process,
        };
        if append.process != owner {
            let process = &append.process;
            let at_ms = append.applied_at_ms;
            broken.push(format!("P5: at {at_ms} ms, {process} wrote to the journal of {owner}"));
        }
    }
    if journal.applied_appends.iter().all(|append| append.process == first.process) {
        broken.push("the second cluster never wrote after the takeover".to_owned());
    }
    broken
}
