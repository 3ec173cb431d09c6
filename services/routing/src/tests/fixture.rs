//! Routing between the fake roles. Agents and conversations are numbers, and conversation `n`
//! belongs to visitor `n`.

use crate::deps::RoutingDeps;
use crate::service::{RoutingService, start_routing};
use crate::settings::RoutingSettings;
use frontdesk_bus::{Bus as _, Subscription, SubscriptionItem};
use frontdesk_conversation::engine_config::EngineConfig;
use frontdesk_conversation::{
    Command, ConversationPhase, ConversationSummary, Offer, StartRequest,
};
use frontdesk_conversation_rpc::api::routing::Routing as _;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::ids::OfferId;
use frontdesk_core::principal::{Origin, Principal, UserRole};
use frontdesk_core::time::Millis;
use frontdesk_fakes::{
    FakeEngine, FakePresence, TestClock, at_second, start_request, test_gateway_id, test_principal,
};
use frontdesk_presence_core::{AgentProfile, AgentStatus, AgentView, PresenceAction};
use frontdesk_proto::internal::{DeliveryBatch, delivery::Kind};
use frontdesk_proto::v1::{ServerFrame, server_frame::Frame};
use frontdesk_rpc::api::presence::Presence;
use frontdesk_rpc::{ApiError, ShardOwnership};
use frontdesk_runtime::Supervisor;
use futures::FutureExt as _;
use prost::Message as _;
use std::cell::RefCell;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;
use uuid::Uuid;

pub(super) use frontdesk_fakes::{agent_id, conversation_id, demo_site};

pub(super) const OFFER_SECS: u64 = 20;
pub(super) const WRAP_UP_SECS: u64 = 30;
pub(super) const ANN: u128 = 10;
pub(super) const BOB: u128 = 11;
pub(super) const SUE: u128 = 12;

pub(super) fn principal(role: UserRole, n: u128) -> Principal {
    test_principal(role, Uuid::from_u128(n))
}

pub(super) struct RoutingFixture {
    pub(super) roles: FakeEngine,
    pub(super) clock: Arc<TestClock>,
    routing: RefCell<Option<(Arc<RoutingService>, Supervisor)>>,
    gateway: RefCell<Box<dyn Subscription>>,
}

impl RoutingFixture {
    /// Routing does not run yet.
    pub(super) fn new() -> Self {
        let clock = TestClock::running_from(at_second(1_700_000_000));
        let roles = FakeEngine::new(clock.clone());
        roles.sites.queue("sales").offer_timeout = Millis::from_secs(OFFER_SECS);
        roles.sites.queue("sales").wrap_up = Millis::from_secs(WRAP_UP_SECS);
        let gateway = roles.bus.subscribe_as_gateway(test_gateway_id()).into();
        Self { roles, clock, routing: RefCell::default(), gateway }
    }

    pub(super) fn start() -> Self {
        Self::start_with_config(|_| {})
    }

    pub(super) fn start_with_config(change: impl FnOnce(&mut EngineConfig)) -> Self {
        let fixture = Self::new();
        fixture.roles.sites.change_config(change);
        fixture.restart_routing();
        fixture
    }

    /// Ann is the only agent, has this capacity, and is offered conversation 1.
    pub(super) async fn with_offer_to_ann(capacity: u32) -> Self {
        let fixture = Self::start();
        fixture.connect_agent(ANN, capacity);
        fixture.open_conversation(1);
        fixture.let_tasks_run().await;
        fixture
    }

    pub(super) fn routing_deps(&self) -> RoutingDeps {
        RoutingDeps {
            sessions: <dyn Sessions>::with_deadlines(self.roles.sessions.clone()),
            presence: <dyn Presence>::with_deadlines(self.roles.presence.clone()),
            sites: self.roles.sites.clone(),
            bus: self.roles.bus.clone(),
            owned_shards: ShardOwnership::owning_all_shards(),
            clock: self.clock.clone(),
        }
    }

    /// Dropping the result aborts routing at any point, like a crash.
    pub(super) fn take_running_routing(&self) -> Supervisor {
        self.routing.take().unwrap().1
    }

    /// Aborts the instance that still runs, and ends all faults.
    pub(super) fn restart_routing(&self) {
        drop(self.routing.take());
        self.roles.calls.heal();
        let (service, running) = start_routing(self.routing_deps(), &RoutingSettings::default());
        *self.roles.sessions.routing.lock() = Some(service.clone());
        self.routing.replace(Some((service, running)));
    }

    pub(super) fn routing(&self) -> Arc<RoutingService> {
        self.routing.borrow().as_ref().unwrap().0.clone()
    }

    /// Advances the time second by second, including presence's timeouts.
    pub(super) async fn advance_seconds(&self, secs: u64) {
        for _ in 0..secs {
            sleep(Duration::from_secs(1)).await;
            self.roles.presence.expect_action(PresenceAction::Expire);
        }
    }

    /// Gives all tasks time to finish their current work.
    pub(super) async fn let_tasks_run(&self) {
        sleep(Duration::from_millis(20)).await;
    }

    pub(super) fn connect_agent(&self, agent: u128, capacity: u32) {
        let profile = AgentProfile { capacity, ..AgentProfile::default() };
        self.roles.presence.connect_agent(agent_id(agent), profile);
    }

    pub(super) fn disconnect_agent(&self, agent: u128) {
        self.roles.presence.disconnect_agent(agent_id(agent));
    }

    pub(super) fn set_agent_status(&self, agent: u128, status: AgentStatus) {
        self.roles.presence.set_status(agent_id(agent), status);
    }

    pub(super) fn agent_view(&self, agent: u128) -> Arc<AgentView> {
        self.roles.presence.agent_view(agent_id(agent))
    }

    pub(super) fn used_slots(&self, agent: u128) -> u32 {
        self.agent_view(agent).used_slots
    }

    /// Presence loses the reservation of an agent for a conversation.
    pub(super) fn drop_reservation(&self, agent: u128, n: u128) {
        self.roles.presence.expect_action(PresenceAction::Release {
            key: FakePresence::key_of(agent_id(agent)),
            conversation: conversation_id(n),
            wrap_up: Millis::ZERO,
            away_after_missed: None,
        });
    }

    pub(super) fn open_conversation(&self, n: u128) {
        self.open_conversation_in_language(n, "");
    }

    /// Opens the conversations 1 to `count`.
    pub(super) fn open_conversations(&self, count: u128) {
        (1..=count).for_each(|n| self.open_conversation(n));
    }

    pub(super) fn open_conversation_in_language(&self, n: u128, language: &str) {
        let start = StartRequest { language: language.into(), ..start_request("sales") };
        self.send_client_command(UserRole::Visitor, n, n, Command::Start(Box::new(start)));
    }

    /// It does not count as a step of routing.
    pub(super) fn send_client_command(&self, role: UserRole, by: u128, n: u128, command: Command) {
        let origin = Origin::Client(principal(role, by));
        self.roles.sessions.apply_command(conversation_id(n), &origin, &command).unwrap();
    }

    pub(super) fn summary_of(&self, n: u128) -> ConversationSummary {
        self.roles.sessions.summary(conversation_id(n))
    }

    pub(super) fn open_offer(&self, n: u128) -> Option<Offer> {
        crate::agent_notices::find_offer_in_phase(&self.summary_of(n).phase).cloned()
    }

    #[track_caller]
    pub(super) fn expect_offer(&self, n: u128, agent: u128) -> OfferId {
        let offer = self.open_offer(n).filter(|offer| offer.agent.id.as_u128() == agent);
        offer.unwrap_or_else(|| panic!("not offered to {agent}: {:?}", self.summary_of(n).phase)).id
    }

    pub(super) fn is_assigned(&self, n: u128, to: u128) -> bool {
        let phase = self.summary_of(n).phase;
        matches!(phase, ConversationPhase::Assigned { agent, .. } if agent.id.as_u128() == to)
    }

    pub(super) async fn accept_offer(&self, n: u128, by: u128) -> Result<(), ApiError> {
        let offer = self.expect_offer(n, by);
        let agent = principal(UserRole::Agent, by);
        self.routing().accept_offer(&agent, conversation_id(n), offer).await
    }

    /// A supervisor takes the conversation over, and an agent picks it.
    pub(super) async fn assign_to_caller(&self, n: u128, by: &Principal) -> Result<(), ApiError> {
        let assignee = by.to_participant();
        let is_pick = by.role == UserRole::Agent;
        self.routing().assign_conversation(by, conversation_id(n), &assignee, is_pick).await
    }

    pub(super) async fn decline_offer(&self, n: u128, by: u128) -> Result<(), ApiError> {
        let offer = self.expect_offer(n, by);
        let agent = principal(UserRole::Agent, by);
        self.routing().decline_offer(&agent, conversation_id(n), offer, "lunch").await
    }

    /// The notices that agents received since the last call, each with its assigned conversation.
    pub(super) fn take_notices(&self) -> Vec<(Option<Frame>, Vec<u8>)> {
        let mut gateway = self.gateway.borrow_mut();
        let mut notices = Vec::new();
        while let Some(Some(SubscriptionItem::Batch(batch))) = gateway.recv().now_or_never() {
            for delivery in DeliveryBatch::decode(batch).unwrap().deliveries {
                let Some(Kind::AgentNotice(notice)) = delivery.kind else { continue };
                let frame = ServerFrame::decode(notice.encoded_frame).unwrap().frame;
                notices.push((frame, notice.assigned_conversation_id.to_vec()));
            }
        }
        notices
    }
}
