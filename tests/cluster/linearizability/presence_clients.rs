//! Clients of the presence group. They reserve, release and read slots at any voter, with time
//! limits, and record everything for the checker.

use crate::cluster::linearizability::checker::{
    CAPACITY, ReservedSlots, SlotAnswer, SlotOperation, SlotRequest,
};
use crate::cluster::linearizability::presence_group::{
    FOUNDER_HOSTS, JOINER_HOST, TestVoterClient,
};
use crate::cluster::linearizability::proxied_network::{HostNumber, ProxiedNetwork};
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AgentId, ConnectionId, ConversationId, SiteId};
use frontdesk_core::time::Millis;
use frontdesk_presence::PresenceService;
use frontdesk_presence_core::{
    AgentKey, AgentProfile, AgentStatus, AgentView, NodeRole, PresenceAction, PresenceRejection,
    build_node_id,
};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::presence::{NewAgentConnection, Presence as _, ReserveRequest};
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use frontdesk_tests::deadline::wait_until;
use parking_lot::{MappedMutexGuard, Mutex, MutexGuard};
use rand::rngs::SmallRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use uuid::Uuid;

pub(crate) const AGENT_NUMBERS: Range<u32> = 1..6;
const RESERVATION_WEIGHTS: Range<u32> = 1..4;
/// Much longer than a test, but within the group's maximum. So no reservation of a history expires.
const RESERVATION_DURATION: Millis = Millis::from_mins(9);
/// Pause between two requests of a client, in milliseconds.
const REQUEST_PAUSE_MS: Range<u64> = 2..20;
/// Pause after a request without an answer. Each such request makes the check more expensive.
const PAUSE_UNANSWERED: Duration = Duration::from_millis(300);
/// How long a client waits for an answer, in milliseconds.
const ANSWER_TIMEOUT_MS: Range<u64> = 600..1_800;
/// How long a client waits when there is no fault.
const FAULTLESS_ANSWER_TIMEOUT: Duration = Duration::from_secs(4);

fn test_site_id() -> SiteId {
    "acme".parse().expect("invalid name")
}

fn agent_id(agent_number: u32) -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(agent_number.into()))
}

fn conversation_id(conversation_number: u32) -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(conversation_number.into()))
}

/// Brings all agents online. They stay online.
async fn bring_agents_online(voter_client: &TestVoterClient) {
    let gateway = build_node_id("gateway", 1).expect("invalid name");
    for agent in AGENT_NUMBERS {
        let request = NewAgentConnection {
            site: test_site_id(),
            agent: agent_id(agent),
            profile: AgentProfile {
                name: Arc::from("Ann"),
                capacity: CAPACITY,
                ..AgentProfile::default()
            },
            gateway: gateway.clone(),
            connection: ConnectionId::from_uuid(Uuid::from_u128(agent.into())),
        };
        wait_until("an agent is online", async || {
            let node = gateway.clone();
            let role = NodeRole::Gateway;
            let address = "gateway:1".into();
            let join = PresenceAction::JoinNode {
                node,
                role,
                address,
                delivery_key: None,
                newest_format: DataFormat::NEWEST,
            };

            voter_client.cluster_client.propose_action(join).await.ok()?;
            voter_client.presence.add_agent_connection(request.clone()).await.ok()?;
            let site = test_site_id();
            let agent = agent_id(agent);
            voter_client.presence.set_agent_status(&site, agent, AgentStatus::Online, "").await.ok()
        })
        .await;
    }
}

pub(crate) struct PresenceClients {
    voters: BTreeMap<HostNumber, TestVoterClient>,
    pub(crate) history_start: Instant,
    history: Mutex<Vec<SlotOperation>>,
    /// Conversations that may have slots at each agent.
    possible_reservations: Mutex<BTreeMap<u32, BTreeSet<u32>>>,
    next_conversation: AtomicU32,
}

impl PresenceClients {
    pub(crate) async fn connect(network: &ProxiedNetwork) -> Self {
        let hosts = FOUNDER_HOSTS.into_iter().chain([JOINER_HOST]);
        let voters: BTreeMap<_, _> =
            hosts.map(|host| (host, TestVoterClient::connect_to_voter(host, network))).collect();
        bring_agents_online(&voters[&FOUNDER_HOSTS[0]]).await;
        let (history, possible_reservations) = Default::default();
        let history_start = Instant::now();
        let next_conversation = AtomicU32::new(1);
        Self { voters, history_start, history, possible_reservations, next_conversation }
    }

    /// Returns the history.
    pub(crate) async fn stop(self) -> Vec<SlotOperation> {
        for voter in self.voters.into_values() {
            voter.stop_client_tasks().await;
        }
        self.history.into_inner()
    }

    async fn send_and_record(
        &self,
        host: HostNumber,
        agent: u32,
        request: SlotRequest,
        limit: Duration,
    ) -> Option<SlotAnswer> {
        let called_at = self.history_start.elapsed();
        let sending = send_slot_request(&self.voters[&host], agent, request);
        let received = timeout(limit, sending).await.ok().flatten();
        let answer = received.clone().map(|answer| (self.history_start.elapsed(), answer));
        self.history.lock().push(SlotOperation { agent, request, called_at, answer });
        received
    }

    pub(crate) async fn request_until_answered(
        &self,
        host: HostNumber,
        agent: u32,
        request: SlotRequest,
    ) {
        let send = || self.send_and_record(host, agent, request, FAULTLESS_ANSWER_TIMEOUT);
        wait_until(format!("host {host} answers {request:?}"), send).await;
    }

    /// Acts as one client until `hosts` is empty.
    pub(crate) async fn send_random_requests(
        &self,
        seed: u64,
        hosts: watch::Receiver<Vec<HostNumber>>,
    ) {
        let mut rng = SmallRng::seed_from_u64(seed);
        loop {
            let Some(host) = hosts.borrow().choose(&mut rng).copied() else { return };
            let limit = Duration::from_millis(rng.random_range(ANSWER_TIMEOUT_MS));
            let agent = rng.random_range(AGENT_NUMBERS);
            let request = self.choose_request(agent, &mut rng);
            match (request, self.send_and_record(host, agent, request, limit).await) {
                (_, None) => sleep(PAUSE_UNANSWERED).await,
                (SlotRequest::Release { conversation }, _)
                | (SlotRequest::Reserve { conversation, .. }, Some(SlotAnswer::TooFewFreeSlots)) => {
                    self.lock_possible_reservations(agent).remove(&conversation);
                }
                // A request without an answer may still have taken effect.
                (_, Some(SlotAnswer::Reserved(slots))) => {
                    self.lock_possible_reservations(agent).extend(slots.keys());
                }
                _ => {}
            }
            sleep(Duration::from_millis(rng.random_range(REQUEST_PAUSE_MS))).await;
        }
    }

    fn lock_possible_reservations(&self, agent: u32) -> MappedMutexGuard<'_, BTreeSet<u32>> {
        MutexGuard::map(self.possible_reservations.lock(), |all| all.entry(agent).or_default())
    }

    fn choose_request(&self, agent: u32, rng: &mut SmallRng) -> SlotRequest {
        let mut possible = self.lock_possible_reservations(agent);
        let known = Vec::from_iter(possible.iter().copied()).choose(rng).copied();
        let conversation = match (rng.random_range(0..10), known) {
            (0..3, Some(conversation)) => return SlotRequest::Release { conversation },
            (3, Some(conversation)) => conversation,
            (0..7, _) => self.next_conversation.fetch_add(1, Ordering::Relaxed),
            _ => return SlotRequest::Read,
        };
        possible.insert(conversation);
        SlotRequest::Reserve { conversation, weight: rng.random_range(RESERVATION_WEIGHTS) }
    }
}

/// Sends a request to a voter. `None` means that it is not known whether it took effect.
async fn send_slot_request(
    voter_client: &TestVoterClient,
    agent: u32,
    slot_request: SlotRequest,
) -> Option<SlotAnswer> {
    let site = test_site_id();
    let presence = &voter_client.presence;
    let result = match slot_request {
        SlotRequest::Reserve { conversation, weight } => {
            let request = ReserveRequest {
                site,
                agent: agent_id(agent),
                conversation: conversation_id(conversation),
                slots: weight,
                expires_at: SystemClock.now() + RESERVATION_DURATION,
                queue_claim: None,
            };
            presence.reserve_capacity(request).await.map(|()| SlotAnswer::Granted)
        }
        SlotRequest::Release { conversation } => {
            let conversation = conversation_id(conversation);
            let released =
                presence.release_reservation(&site, agent_id(agent), conversation, Millis::ZERO);
            released.await.map(|()| SlotAnswer::Released)
        }
        SlotRequest::Read => presence
            .find_agent(&site, agent_id(agent))
            .await
            .map(|view| reserved_slots_of_view(view.as_ref())),
    };

    match result {
        Ok(answer) => Some(answer),
        Err(ApiError::InvalidState(reason)) if reason == PresenceRejection::NoRoom.to_string() => {
            Some(SlotAnswer::TooFewFreeSlots)
        }
        Err(
            error @ (ApiError::InvalidState(_)
            | ApiError::NotFound(_)
            | ApiError::InvalidArgument(_)),
        ) => panic!("{slot_request:?} was refused: {error}"),
        Err(_) => None,
    }
}

/// The reserved slots in a view of an agent.
fn reserved_slots_of_view(view: Option<&AgentView>) -> SlotAnswer {
    let view = view.expect("the agent is unknown");
    let reserved_slots = view.reservations.iter();
    let reserved_slots: ReservedSlots =
        reserved_slots.map(|r| (r.conversation.as_uuid().as_u128() as u32, r.weight)).collect();
    assert_eq!(reserved_slots.values().sum::<u32>(), view.used_slots, "{reserved_slots:?}");
    SlotAnswer::Reserved(reserved_slots)
}

/// Reads the current state of one voter, which may be outdated.
pub(crate) fn read_possibly_stale_slots(service: &PresenceService, agent: u32) -> SlotAnswer {
    let key = AgentKey { site: test_site_id(), agent: agent_id(agent) };
    service.presence_group().read_local_state(|state| {
        reserved_slots_of_view(state.find_agent(&key).map(|view| &**view))
    })
}
