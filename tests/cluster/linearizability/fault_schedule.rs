//! Causes one fault after the other, in a random order from a seed.

use crate::cluster::linearizability::presence_group::{
    CLIENT_HOST, FOUNDER_HOSTS, JOINER_HOST, TestPresenceGroup,
};
use crate::cluster::linearizability::proxied_network::{HostNumber, LinkState};
use rand::RngExt as _;
use rand::rngs::SmallRng;
use rand::seq::{IndexedRandom as _, SliceRandom as _};
use std::ops::Range;
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::time::sleep;

/// Duration of a fault in milliseconds. An election takes about 1,000.
const FAULT_DURATION_MS: Range<u64> = 1_200..2_800;
/// Time between two faults, in milliseconds.
const PAUSE_BETWEEN_FAULTS_MS: Range<u64> = 300..900;

/// A kind of fault.
#[derive(Debug, Clone, Copy)]
enum PresenceGroupFault {
    /// The leader cannot reach the other voters. Clients can still reach it.
    LeaderCutFromVoters,
    /// Neither voters nor clients can reach the leader.
    LeaderCutFromEveryone,
    /// A follower cannot reach the other voters. Clients can still reach it.
    FollowerCutFromVoters,
    /// Some links fail in one direction.
    OneWayLinkFailures,
    /// A voter writes a snapshot, stops and restarts.
    RestartVoter,
    /// Another voter becomes the leader.
    TransferLeadership,
    /// The fourth voter joins while a link fails in one direction.
    AddVoter,
    /// A founder leaves while a link fails in one direction.
    RemoveVoter,
}

/// All faults of a run. Changes of the voters are far apart.
fn choose_fault_order(rng: &mut SmallRng) -> Vec<PresenceGroupFault> {
    use PresenceGroupFault::*;
    let mut faults = vec![
        LeaderCutFromVoters,
        LeaderCutFromVoters,
        LeaderCutFromEveryone,
        FollowerCutFromVoters,
        OneWayLinkFailures,
        OneWayLinkFailures,
        RestartVoter,
        RestartVoter,
        TransferLeadership,
    ];

    faults.shuffle(rng);
    faults.insert(3, AddVoter);
    faults.insert(7, RemoveVoter);
    faults
}

/// Causes and repairs all faults. Updates `used_hosts` with the voters that clients can use.
pub(crate) async fn cause_all_faults(
    group: &mut TestPresenceGroup,
    rng: &mut SmallRng,
    history_start: Instant,
    used_hosts: &watch::Sender<Vec<HostNumber>>,
) {
    for fault in choose_fault_order(rng) {
        println!("{:>7.3} s  {fault:?}", history_start.elapsed().as_secs_f64());
        cause_fault(fault, group, rng, used_hosts).await;
        group.network.open_all_links();
        sleep(Duration::from_millis(rng.random_range(PAUSE_BETWEEN_FAULTS_MS))).await;
    }
}

async fn cause_fault(
    fault: PresenceGroupFault,
    group: &mut TestPresenceGroup,
    rng: &mut SmallRng,
    used_hosts: &watch::Sender<Vec<HostNumber>>,
) {
    let link_state = if rng.random() { LinkState::Paused } else { LinkState::Cut };
    let fault_duration = Duration::from_millis(rng.random_range(FAULT_DURATION_MS));
    let hosts = group.running_hosts();
    match fault {
        PresenceGroupFault::LeaderCutFromVoters | PresenceGroupFault::LeaderCutFromEveryone => {
            let leader = group.wait_for_leader().await;
            group.network.set_links_between(leader, &hosts, link_state);
            if matches!(fault, PresenceGroupFault::LeaderCutFromEveryone) {
                group.network.set_link_state(CLIENT_HOST, leader, link_state);
            }
            sleep(fault_duration).await;
        }
        PresenceGroupFault::FollowerCutFromVoters => {
            let follower = choose_follower(group, rng).await;
            group.network.set_links_between(follower, &hosts, link_state);
            sleep(fault_duration).await;
        }
        PresenceGroupFault::OneWayLinkFailures => {
            for _ in 0..rng.random_range(1..=3) {
                break_random_link_one_way(group, rng, link_state);
            }
            sleep(fault_duration).await;
        }
        PresenceGroupFault::RestartVoter => {
            let host = *hosts.choose(rng).expect("no voter is running");
            // The snapshot may also be written later, while the voter stops.
            let _ = group.presence_service(host).presence_group().compact_log().await;
            group.stop_voter(host).await;
            sleep(fault_duration).await;
            group.start_voter(host).await;
        }
        PresenceGroupFault::TransferLeadership => {
            let follower = choose_follower(group, rng).await;
            group.request_leadership_transfer(follower).await;
        }
        PresenceGroupFault::AddVoter => {
            break_random_link_one_way(group, rng, link_state);
            let network = group.network.clone();
            let repair_links = async {
                sleep(fault_duration).await;
                network.open_all_links();
            };
            tokio::join!(group.add_joiner_as_voter(), repair_links);
            used_hosts.send_modify(|hosts| hosts.push(JOINER_HOST));
        }
        PresenceGroupFault::RemoveVoter => {
            let removed_host = *FOUNDER_HOSTS.choose(rng).expect("there are no founders");
            break_random_link_one_way(group, rng, link_state);
            let network = group.network.clone();
            let repair_links = async {
                sleep(fault_duration).await;
                network.open_all_links();
            };
            tokio::join!(group.remove_voter(removed_host), repair_links);
            // Until now clients could also read the outdated state of this voter.
            used_hosts.send_modify(|hosts| hosts.retain(|host| *host != removed_host));
            group.stop_voter(removed_host).await;
        }
    }
}

async fn choose_follower(group: &TestPresenceGroup, rng: &mut SmallRng) -> HostNumber {
    let leader = group.wait_for_leader().await;
    let others: Vec<HostNumber> =
        group.running_hosts().into_iter().filter(|host| *host != leader).collect();
    *others.choose(rng).expect("no other voter is running")
}

/// Breaks a link between two voters in one direction.
fn break_random_link_one_way(group: &TestPresenceGroup, rng: &mut SmallRng, link_state: LinkState) {
    let link_ends: Vec<HostNumber> = group.running_hosts().sample(rng, 2).copied().collect();
    group.network.set_link_state(link_ends[0], link_ends[1], link_state);
}
