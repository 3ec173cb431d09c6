//! Tests the role through the `Presence` trait, with a clock that the test controls.

use async_trait::async_trait;
use frontdesk_core::ids::{AgentId, ConnectionId, NodeId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_fakes::{conversation_id, demo_site};
use frontdesk_presence::{LocalRouter, PresenceService, PresenceSettings};
use frontdesk_presence_core::{
    AgentProfile, AgentStatus, AgentView, NodeRole, PresenceAction, build_node_id,
};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::presence::{NewAgentConnection, Presence, PresenceChange, ReserveRequest};
use frontdesk_runtime::clock::Clock;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;
use tokio::sync::{broadcast, watch};
use uuid::Uuid;

const START: Timestamp = Timestamp::from_millis(1_700_000_000_000);
/// Only stops tests that hang.
const WAIT_TIMEOUT: Duration = Duration::from_secs(30);

/// A clock that stands still until the test moves it.
struct ManualClock(watch::Sender<Timestamp>);

impl ManualClock {
    fn advance(&self, by: Millis) {
        self.0.send_modify(|now| *now = *now + by);
    }
}

#[async_trait]
impl Clock for ManualClock {
    fn now(&self) -> Timestamp {
        *self.0.borrow()
    }

    async fn sleep_until(&self, at: Timestamp) {
        let mut now = self.0.subscribe();
        now.wait_for(|now| *now >= at).await.expect("the clock was dropped before the role");
    }
}

struct PresenceFixture {
    service: Arc<PresenceService>,
    clock: Arc<ManualClock>,
    folder: TempDir,
}

impl PresenceFixture {
    async fn start() -> Self {
        let clock = Arc::new(ManualClock(watch::channel(START).0));
        Self::start_in_folder(tempfile::tempdir().expect("cannot create a folder"), clock).await
    }

    async fn start_in_folder(folder: TempDir, clock: Arc<ManualClock>) -> Self {
        let settings = PresenceSettings::for_single_voter(folder.path());
        let router = Arc::new(LocalRouter::default());
        let service =
            PresenceService::start_and_wait_for_leader(&settings, router, clock.clone()).await;
        let service = service.expect("cannot start presence");
        service.reachability_watch().confirm_service(clock.now());
        Self { service, clock, folder }
    }

    /// Lets time pass in which the agent could connect.
    fn serve_for(&self, seconds: u64) {
        for _ in 0..seconds {
            self.clock.advance(Millis::from_secs(1));
            self.service.reachability_watch().confirm_service(self.clock.now());
        }
    }

    async fn bring_agent_online(&self, capacity: u32) -> AgentView {
        self.join_node(1, NodeRole::Gateway).await;
        let profile = AgentProfile { name: Arc::from("Ann"), capacity, ..AgentProfile::default() };
        let connect = NewAgentConnection {
            site: demo_site(),
            agent: agent_id(),
            profile,
            gateway: gateway_id(1),
            connection: connection_id(),
        };
        let view =
            self.service.add_agent_connection(connect).await.expect("cannot connect the agent");
        assert_eq!(view.status, AgentStatus::Away);

        let site = demo_site();
        let set = self.service.set_agent_status(&site, agent_id(), AgentStatus::Online, "here");
        set.await.expect("cannot set the status")
    }

    async fn reserve_slot(&self, n: u128, duration: Millis) -> Result<(), ApiError> {
        let request = ReserveRequest {
            site: demo_site(),
            agent: agent_id(),
            conversation: conversation_id(n),
            slots: 1,
            expires_at: self.clock.now() + duration,
            queue_claim: None,
        };
        self.service.reserve_capacity(request).await
    }

    async fn confirm_reservation(&self, n: u128) -> Result<(), ApiError> {
        self.service.confirm_reservation(&demo_site(), agent_id(), conversation_id(n)).await
    }

    async fn join_node(&self, incarnation: u64, role: NodeRole) {
        self.service.join_node(gateway_id(incarnation), role).await.expect("cannot add the node");
    }

    async fn read_agent(&self) -> AgentView {
        let found = self
            .service
            .find_agent(&demo_site(), agent_id())
            .await
            .expect("cannot read from presence");
        found.expect("the agent has never connected")
    }
}

fn agent_id() -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(1))
}

fn connection_id() -> ConnectionId {
    ConnectionId::from_uuid(Uuid::from_u128(1))
}

fn gateway_id(incarnation: u64) -> NodeId {
    build_node_id("gw", incarnation).expect("not a valid name")
}

async fn wait_for_agent_change(
    changes: &mut broadcast::Receiver<PresenceChange>,
    wanted: impl Fn(&AgentView) -> bool,
) -> Arc<AgentView> {
    let matching_change = async {
        loop {
            let change = changes.recv().await.expect("presence has stopped");
            if wanted(&change.agent) {
                return change.agent;
            }
        }
    };
    tokio::time::timeout(WAIT_TIMEOUT, matching_change)
        .await
        .expect("timed out waiting for a change")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unconfirmed_reservation_expires() {
    let fixture = PresenceFixture::start().await;
    fixture.bring_agent_online(1).await;
    let mut changes = fixture.service.subscribe_presence_changes();
    fixture.reserve_slot(1, Millis::from_secs(20)).await.unwrap();
    assert!(matches!(
        fixture.reserve_slot(2, Millis::from_secs(20)).await,
        Err(ApiError::InvalidState(_))
    ));

    fixture.clock.advance(Millis::from_secs(19));
    assert_eq!(fixture.read_agent().await.used_slots, 1);
    wait_for_agent_change(&mut changes, |a| a.used_slots == 1).await;
    fixture.clock.advance(Millis::from_secs(1));
    wait_for_agent_change(&mut changes, |a| a.used_slots == 0).await;
    // The clock has not moved since, so the deadline itself must have woken the role.
    fixture.reserve_slot(2, Millis::from_secs(20)).await.unwrap();
    fixture.service.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn agent_without_gateway_goes_offline_after_grace_period() {
    let fixture = PresenceFixture::start().await;
    fixture.bring_agent_online(3).await;
    let mut changes = fixture.service.subscribe_presence_changes();
    let remove = PresenceAction::RemoveNode { node: gateway_id(1) };
    fixture.service.propose_action_or_fail(remove).await.unwrap();
    let disconnected = wait_for_agent_change(&mut changes, |a| a.gateways.is_empty()).await;
    assert_eq!(disconnected.status, AgentStatus::Online);
    fixture.serve_for(30);
    let offline = wait_for_agent_change(&mut changes, |a| a.status == AgentStatus::Offline).await;
    assert_eq!(offline.status_since, START + Millis::from_secs(30));
    fixture.service.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn grace_period_begins_again_after_a_stop_without_any_gateway() {
    let fixture = PresenceFixture::start().await;
    fixture.bring_agent_online(3).await;
    let remove = PresenceAction::RemoveNode { node: gateway_id(1) };
    fixture.service.propose_action_or_fail(remove).await.unwrap();
    fixture.service.shutdown().await;
    fixture.clock.advance(Millis::from_mins(5));

    let fixture = PresenceFixture::start_in_folder(fixture.folder, fixture.clock).await;
    fixture.join_node(2, NodeRole::Sessions).await;
    fixture.clock.advance(Millis::from_mins(5));
    fixture.join_node(2, NodeRole::Gateway).await;

    // Each command applies the deadlines that are due. The first 5 s still count as the outage.
    let status_after = async |seconds| {
        fixture.serve_for(seconds);
        fixture.service.propose_action_or_fail(PresenceAction::Expire).await.unwrap();
        fixture.read_agent().await.status
    };
    assert_eq!(status_after(1).await, AgentStatus::Online);
    assert_eq!(status_after(35).await, AgentStatus::Online);
    assert_eq!(status_after(29).await, AgentStatus::Online);
    assert_eq!(status_after(1).await, AgentStatus::Offline);
    fixture.service.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn released_slot_is_free_after_wrap_up() {
    let fixture = PresenceFixture::start().await;
    fixture.bring_agent_online(1).await;
    fixture.reserve_slot(1, Millis::from_secs(20)).await.unwrap();
    let site = demo_site();
    let agent = agent_id();
    fixture.confirm_reservation(1).await.unwrap();

    let mut changes = fixture.service.subscribe_presence_changes();
    let wrap_up = Millis::from_secs(10);
    for _ in 0..2 {
        let release =
            fixture.service.release_reservation(&site, agent, conversation_id(1), wrap_up);
        release.await.unwrap();
    }

    fixture.clock.advance(wrap_up);
    wait_for_agent_change(&mut changes, |a| a.used_slots == 0).await;
    fixture.service.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_requests_return_matching_api_errors() {
    let fixture = PresenceFixture::start().await;
    let site = demo_site();
    let unknown_agent = AgentId::from_uuid(Uuid::from_u128(99));
    let set = fixture.service.set_agent_status(&site, unknown_agent, AgentStatus::Online, "").await;
    assert!(matches!(set, Err(ApiError::NotFound(_))));
    assert_eq!(fixture.service.find_agent(&site, unknown_agent).await, Ok(None));

    let closed = fixture
        .service
        .remove_agent_connection(&site, unknown_agent, &gateway_id(1), connection_id())
        .await;
    assert_eq!(closed, Ok(()));

    fixture.bring_agent_online(1).await;
    let long = "x".repeat(201);
    let set = fixture.service.set_agent_status(&site, agent_id(), AgentStatus::Away, &long).await;
    assert!(matches!(set, Err(ApiError::InvalidArgument(_))));
    let confirm = fixture.confirm_reservation(8).await;
    assert!(matches!(confirm, Err(ApiError::InvalidState(_))));

    fixture.service.shutdown().await;
    let late = fixture.reserve_slot(1, Millis::from_secs(5)).await;
    assert!(matches!(late, Err(ApiError::Unavailable { .. })));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restart_keeps_agents_and_raises_epochs() {
    let fixture = PresenceFixture::start().await;
    fixture.bring_agent_online(2).await;
    fixture.reserve_slot(1, Millis::from_secs(60)).await.unwrap();
    fixture.confirm_reservation(1).await.unwrap();
    fixture.join_node(1, NodeRole::Sessions).await;
    let first = fixture.service.assign_all_conversation_shards(gateway_id(1)).await.unwrap();
    assert_eq!(first.len(), 256);
    fixture.service.shutdown().await;

    let PresenceFixture { clock, folder, .. } = fixture;
    let fixture = PresenceFixture::start_in_folder(folder, clock).await;
    for role in [NodeRole::Gateway, NodeRole::Sessions] {
        fixture.join_node(2, role).await;
    }
    let second = fixture.service.assign_all_conversation_shards(gateway_id(2)).await.unwrap();
    assert!(first.iter().zip(&second).all(|((_, old), (_, new))| new > old));
    let group = fixture.service.presence_group();
    assert!(group.read_local_state(|s| s.all_placements().all(|(_, p)| p.owner == gateway_id(2))));
    let view = fixture.read_agent().await;
    assert_eq!((view.used_slots, view.gateways.len()), (1, 0));
    let mut changes = fixture.service.subscribe_presence_changes();
    fixture.serve_for(30);
    wait_for_agent_change(&mut changes, |a| a.status == AgentStatus::Offline && a.used_slots == 1)
        .await;
    let stale = fixture.service.join_node(gateway_id(1), NodeRole::Gateway).await;
    assert!(matches!(stale, Err(ApiError::InvalidState(_))));
    fixture.service.shutdown().await;
}
