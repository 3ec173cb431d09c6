//! The other roles in memory: the actual state machines for conversations, presence and queues
//! behind the traits. Tests can let routing crash at any step.

use crate::service::{RoutingDeps, RoutingService, RunningRouting, start_routing};
use crate::settings::RoutingSettings;
use frontdesk_core::conversation::{
    Command, CommandOutcome, Conversation, ConversationSummary, StartRequest,
};
use frontdesk_core::ids::{AgentId, ConnectionId, ConversationId, NodeId, QueueId, SiteId};
use frontdesk_core::presence::{
    AgentKey, AgentProfile, AgentStatus, AgentView, NodeRole, PresenceAction, PresenceCommand,
    PresenceReply, PresenceState, RequestId, build_node_id,
};
use frontdesk_core::principal::{Origin, Principal, UserRole};
use frontdesk_core::queue::{PriorityAndWeight, SiteQueues};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_proto::internal::AgentNotice;
use frontdesk_proto::v1::{ServerFrame, server_frame::Frame};
use frontdesk_rpc::*;
use prost::Message as _;
use std::collections::BTreeMap;
use std::future::pending;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::time::Duration;
use tokio::sync::broadcast;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

pub(super) const OFFER_SECS: u64 = 20;
pub(super) const WRAP_UP_SECS: u64 = 30;
const PRIORITY_AND_WEIGHT: PriorityAndWeight = PriorityAndWeight { priority_minutes: 0, weight: 1 };

pub(super) fn site_id() -> SiteId {
    "shop".parse().unwrap()
}

pub(super) fn sales_queue_id() -> QueueId {
    "sales".parse().unwrap()
}

pub(super) fn agent_id(id: u128) -> AgentId {
    AgentId::from_uuid(Uuid::from_u128(id))
}

pub(super) fn conversation_id(id: u128) -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(id))
}

pub(super) fn test_principal(role: UserRole, id: u128) -> Principal {
    Principal { site: site_id(), role, id: Uuid::from_u128(id), name: "".into(), is_bot: false }
}

fn gateway_id() -> NodeId {
    build_node_id("gw", 1).unwrap()
}

pub(super) struct RoutingFixtureState {
    pub(super) conversations: BTreeMap<ConversationId, Conversation>,
    pub(super) presence_state: PresenceState,
    last_log_index: u64,
    pub(super) queues: SiteQueues,
    pub(super) published_notices: Vec<AgentNotice>,
    /// Remaining steps. After the last one routing hangs as if it had crashed.
    steps_before_crash: Option<usize>,
    routing_service: Option<Arc<RoutingService>>,
    /// Whether notifications are lost.
    loses_notifications: bool,
    pub(super) next_queue_read_panics: bool,
}

pub(super) struct RoutingFixture {
    state: Mutex<RoutingFixtureState>,
    pub(super) agent_changes: broadcast::Sender<PresenceChange>,
    pub(super) queue_changes: broadcast::Sender<QueueChange>,
    started_at: Instant,
    /// In milliseconds.
    pub(super) clock_error: AtomicU64,
    pub(super) config: Arc<SiteConfig>,
    /// For futures that outlive the borrow of a trait's `&self`.
    pub(super) self_ref: Weak<Self>,
}

impl RoutingFixture {
    pub(super) fn new() -> Arc<Self> {
        Self::with_site_config(|_| {})
    }

    /// Creates a fixture with a changed site configuration.
    pub(super) fn with_site_config(change: impl FnOnce(&mut SiteConfig)) -> Arc<Self> {
        let queue = QueueConfig {
            offer_timeout: Millis::from_secs(OFFER_SECS),
            wrap_up: Millis::from_secs(WRAP_UP_SECS),
            ..QueueConfig::queue_with_defaults(sales_queue_id())
        };
        let mut config = SiteConfig {
            id: site_id(),
            default_queue: sales_queue_id(),
            queues: vec![queue],
            ..SiteConfig::default()
        };
        change(&mut config);
        let fixture = Arc::new_cyclic(|self_ref| Self {
            state: Mutex::new(RoutingFixtureState {
                conversations: BTreeMap::new(),
                presence_state: PresenceState::default(),
                last_log_index: 0,
                queues: SiteQueues::default(),
                published_notices: vec![],
                steps_before_crash: None,
                routing_service: None,
                loses_notifications: false,
                next_queue_read_panics: false,
            }),
            agent_changes: broadcast::channel(256).0,
            queue_changes: broadcast::channel(256).0,
            started_at: Instant::now(),
            clock_error: AtomicU64::new(0),
            config: Arc::new(config),
            self_ref: self_ref.clone(),
        });
        let join_gateway = PresenceAction::JoinNode {
            node: gateway_id(),
            role: NodeRole::Gateway,
            address: "".into(),
            delivery_key: None,
        };
        fixture.expect_presence_action(join_gateway);
        fixture
    }

    pub(super) fn lock_state(&self) -> MutexGuard<'_, RoutingFixtureState> {
        self.state.lock().unwrap()
    }

    pub(super) fn now(&self) -> Timestamp {
        Timestamp::from_millis(1_700_000_000_000 + self.clock_error.load(Ordering::Relaxed))
            + Millis::from(self.started_at.elapsed())
    }

    pub(super) fn routing_deps(self: &Arc<Self>) -> RoutingDeps {
        let clock: Arc<dyn Clock> = {
            let fixture = self.clone();
            Arc::new(move || fixture.now())
        };
        RoutingDeps {
            sessions: self.clone(),
            presence: self.clone(),
            queueing: self.clone(),
            desk: self.clone(),
            bus: self.clone(),
            owned_shards: frontdesk_rpc::ShardOwnership::owning_all_shards(),
            clock,
        }
    }

    /// Starts routing. An instance that is still running is aborted at any point.
    pub(super) fn start_routing(self: &Arc<Self>) -> RunningRouting {
        let (service, running) = start_routing(self.routing_deps(), &RoutingSettings::default());
        self.lock_state().routing_service = Some(service);
        running
    }

    pub(super) fn routing_service(&self) -> Arc<RoutingService> {
        self.lock_state().routing_service.clone().unwrap()
    }

    pub(super) fn set_steps_before_crash(&self, steps_before_crash: Option<usize>) {
        self.lock_state().steps_before_crash = steps_before_crash;
    }

    pub(super) fn set_loses_notifications(&self, loses_notifications: bool) {
        self.lock_state().loses_notifications = loses_notifications;
    }

    /// Every changing call passes here twice: before and after it takes effect.
    pub(super) async fn count_step_or_hang(&self) {
        let is_crashed = match &mut self.lock_state().steps_before_crash {
            None => false,
            Some(0) => true,
            Some(left) => {
                *left -= 1;
                false
            }
        };
        if is_crashed {
            pending::<()>().await;
        }
    }

    /// Advances the time second by second, including presence's timeouts.
    pub(super) async fn advance_seconds(&self, secs: u64) {
        for _ in 0..secs {
            sleep(Duration::from_secs(1)).await;
            self.expect_presence_action(PresenceAction::Expire);
        }
    }

    /// Gives all tasks time to finish their current work.
    pub(super) async fn let_tasks_run(&self) {
        sleep(Duration::from_millis(20)).await;
    }

    /// Applies a command to presence at once, and returns the reply.
    pub(super) fn apply_presence_action(&self, action: PresenceAction) -> PresenceReply {
        let mut state = self.lock_state();
        state.last_log_index += 1;
        let (index, now) = (state.last_log_index, self.now());
        let request = RequestId::from_uuid(Uuid::now_v7());
        let applied = state
            .presence_state
            .apply_command(index, PresenceCommand { request, proposed_at: now, action });
        drop(state);
        for agent in applied.changed_agents {
            let _ = self.agent_changes.send(PresenceChange { agent });
        }
        applied.reply
    }

    /// Sends a command that presence must not refuse.
    pub(super) fn expect_presence_action(&self, action: PresenceAction) {
        let reply = self.apply_presence_action(action);
        assert!(!matches!(reply, PresenceReply::Refused(_)), "{reply}");
    }

    pub(super) fn connect_agent(&self, id: u128, capacity: u32) {
        self.connect_agent_with_profile(id, AgentProfile { capacity, ..AgentProfile::default() });
    }

    pub(super) fn connect_agent_with_profile(&self, id: u128, profile: AgentProfile) {
        let connection = ConnectionId::from_uuid(Uuid::from_u128(id));
        let (key, gateway) = (agent_key(id), gateway_id());
        self.expect_presence_action(PresenceAction::Connect { key, profile, gateway, connection });
        self.set_agent_status(id, AgentStatus::Online);
    }

    pub(super) fn disconnect_agent(&self, id: u128) {
        let connection = ConnectionId::from_uuid(Uuid::from_u128(id));
        let action =
            PresenceAction::Disconnect { key: agent_key(id), gateway: gateway_id(), connection };
        self.expect_presence_action(action);
    }

    pub(super) fn set_agent_status(&self, id: u128, status: AgentStatus) {
        let reason = "".into();
        self.expect_presence_action(PresenceAction::SetStatus {
            key: agent_key(id),
            status,
            reason,
        });
    }

    /// Presence loses the reservation of an agent for a conversation.
    pub(super) fn drop_reservation(&self, id: u128, conversation: u128) {
        let (conversation, wrap_up) = (conversation_id(conversation), Millis::ZERO);
        self.expect_presence_action(PresenceAction::Release {
            key: agent_key(id),
            conversation,
            wrap_up,
            away_after_missed: None,
        });
    }

    /// A visitor opens the conversation with this number.
    pub(super) async fn open_conversation(&self, id: u128) {
        self.open_conversation_in_language(id, "").await;
    }

    /// Like `open_conversation`, with the visitor's language.
    pub(super) async fn open_conversation_in_language(&self, id: u128, language: &str) {
        let start = StartRequest {
            queue: sales_queue_id(),
            attributes: BTreeMap::new(),
            page: "".into(),
            language: language.into(),
            channel: None,
            time_zone: None,
            consent_version: None,
            extra_priority_minutes: 0,
            first_message: None,
            customer: None,
            invitation: None,
        };
        let origin = Origin::Client(test_principal(UserRole::Visitor, id));
        let opened = Conversation::start_conversation(
            conversation_id(id),
            &origin,
            &Command::Start(start),
            self.now(),
        );
        let conversation = opened.unwrap().0;
        let summary = Arc::new(conversation.summary());
        self.lock_state().conversations.insert(conversation_id(id), conversation);
        self.announce_summary(summary).await;
    }

    /// A client sends a command. It does not count as a step of routing.
    pub(super) async fn send_client_command(
        &self,
        role: UserRole,
        id: u128,
        conversation: u128,
        command: Command,
    ) {
        let origin = Origin::Client(test_principal(role, id));
        let conversation = conversation_id(conversation);
        self.apply_command(CommandEnvelope { conversation, origin, command }).await.unwrap();
    }

    pub(super) async fn apply_command(
        &self,
        envelope: CommandEnvelope,
    ) -> Result<CommandOutcome, ApiError> {
        let (summary, outcome) = {
            let mut state = self.lock_state();
            let found = state.conversations.get_mut(&envelope.conversation);
            let conversation = found.ok_or_else(|| ApiError::NotFound("conversation".into()))?;
            let step =
                conversation.apply_command(&envelope.origin, &envelope.command, self.now())?;
            (Arc::new(conversation.summary()), step.outcome)
        };
        self.announce_summary(summary).await;
        Ok(outcome)
    }

    async fn announce_summary(&self, summary: Arc<ConversationSummary>) {
        let (change, router) = {
            let mut state = self.lock_state();
            let service = state.routing_service.clone().filter(|_| !state.loses_notifications);
            (state.queues.apply_summary(&summary, PRIORITY_AND_WEIGHT), service)
        };
        for queue in change.changed_queues {
            let _ =
                self.queue_changes.send(QueueChange { queue: QueueKey { site: site_id(), queue } });
        }
        if let Some(service) = router {
            let _ = service.observe_changed_conversations(vec![summary]).await;
        }
    }

    pub(super) fn summary_of(&self, id: u128) -> ConversationSummary {
        self.lock_state().conversations[&conversation_id(id)].summary()
    }

    pub(super) fn all_summaries(&self) -> Vec<ConversationSummary> {
        self.lock_state().conversations.values().map(Conversation::summary).collect()
    }

    pub(super) fn agent_view(&self, id: u128) -> Arc<AgentView> {
        self.lock_state().presence_state.find_agent(&agent_key(id)).unwrap().clone()
    }

    pub(super) fn all_agent_views(&self) -> Vec<Arc<AgentView>> {
        self.lock_state().presence_state.agents().cloned().collect()
    }

    /// The notices that agents received since the last call.
    pub(super) fn take_notices(&self) -> Vec<(Option<Frame>, Vec<u8>)> {
        let notices = std::mem::take(&mut self.lock_state().published_notices);
        let frame = |bytes: &[u8]| ServerFrame::decode(bytes).unwrap().frame;
        notices
            .into_iter()
            .map(|n| (frame(&n.encoded_frame), n.assigned_conversation_id.to_vec()))
            .collect()
    }
}

fn agent_key(id: u128) -> AgentKey {
    AgentKey { site: site_id(), agent: agent_id(id) }
}
