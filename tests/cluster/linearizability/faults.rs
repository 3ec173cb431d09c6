//! Checks the histories of a real presence group during faults and changes of voters.

use crate::cluster::linearizability::checker::{SlotAnswer, SlotRequest, check_linearizability};
use crate::cluster::linearizability::fault_schedule::cause_all_faults;
use crate::cluster::linearizability::presence_clients::{
    AGENT_NUMBERS, PresenceClients, read_possibly_stale_slots,
};
use crate::cluster::linearizability::presence_group::{FOUNDER_HOSTS, TestPresenceGroup};
use crate::cluster::linearizability::proxied_network::LinkState;
use frontdesk_tests::deadline::with_timeout;
use futures::future::join_all;
use rand::rngs::SmallRng;
use rand::{RngExt as _, SeedableRng as _};
use std::time::Duration;
use tokio::sync::watch;

const CLIENT_COUNT: u32 = 6;
/// Only detects a hanging test. A run takes about 40 s.
const RUN_TIMEOUT: Duration = Duration::from_secs(240);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reservations_are_linearizable_under_faults_and_voter_changes() {
    let seed = std::env::var("LINEARIZABILITY_SEED");
    let seed: u64 = seed.map_or_else(|_| rand::random(), |seed| seed.parse().unwrap());
    println!("LINEARIZABILITY_SEED={seed}");
    let mut rng = SmallRng::seed_from_u64(seed);
    let mut group = TestPresenceGroup::start_founders().await;
    let clients = PresenceClients::connect(&group.network).await;
    let used_hosts = watch::Sender::new(FOUNDER_HOSTS.to_vec());
    let run_client = |_| clients.send_random_requests(rng.random(), used_hosts.subscribe());
    let requests = join_all((0..CLIENT_COUNT).map(run_client));
    let faults = async {
        cause_all_faults(&mut group, &mut rng, clients.history_start, &used_hosts).await;
        used_hosts.send_replace(Vec::new())
    };
    let (_, last_hosts) = tokio::join!(requests, with_timeout(RUN_TIMEOUT, "all faults", faults));
    // These reads find wrong states that no client has read.
    for host in last_hosts {
        for agent in AGENT_NUMBERS {
            clients.request_until_answered(host, agent, SlotRequest::Read).await;
        }
    }
    let history = clients.stop().await;
    group.stop_all_voters().await;

    let answers = Vec::from_iter(history.iter().filter_map(|step| Some(&step.answer.as_ref()?.1)));
    println!("{} operations, {} of them answered", history.len(), answers.len());
    for answer in [&SlotAnswer::Granted, &SlotAnswer::TooFewFreeSlots] {
        assert!(answers.contains(&answer), "a run without {answer:?} proves nothing");
    }
    assert_eq!(check_linearizability(&history), Ok(()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn checker_finds_stale_read_of_disconnected_voter() {
    let mut group = TestPresenceGroup::start_founders().await;
    let clients = PresenceClients::connect(&group.network).await;
    let agent = AGENT_NUMBERS.start;
    let leader = group.wait_for_leader().await;
    let follower = FOUNDER_HOSTS.into_iter().find(|host| *host != leader).unwrap();
    // A voter that answers has applied all earlier changes, so it knows the agents.
    clients.request_until_answered(follower, agent, SlotRequest::Read).await;
    group.network.set_links_between(follower, &FOUNDER_HOSTS, LinkState::Cut);
    let reserve = SlotRequest::Reserve { conversation: 1, weight: 1 };
    clients.request_until_answered(leader, agent, reserve).await;
    let stale_answer = read_possibly_stale_slots(group.presence_service(follower), agent);
    group.network.open_all_links();
    clients.request_until_answered(follower, agent, SlotRequest::Read).await;
    let mut history = clients.stop().await;
    group.stop_all_voters().await;

    assert_eq!(check_linearizability(&history), Ok(()));
    let last_read = history.last_mut().unwrap();
    last_read.answer.as_mut().unwrap().1 = stale_answer;
    let blamed = vec![last_read.clone()];
    assert_eq!(check_linearizability(&history), Err(blamed));
}
