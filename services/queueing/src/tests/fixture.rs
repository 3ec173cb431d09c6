//! Queueing between the fake roles. Conversation `n` belongs to visitor `n`, and times are seconds
//! since the start of the test. Queueing learns of a change only from `notify` or by itself.

use crate::deps::QueueingDeps;
use crate::service::{QueueingService, start_queueing};
use crate::settings::QueueingSettings;
use crate::site_group::{SiteGroup, SiteGroupMessage};
use frontdesk_conversation::automation::rules::{Rule, RuleEngine};
use frontdesk_conversation::queue::{QueueLimits, WaitingConversation};
use frontdesk_conversation::{Command, ConversationSummary, TransferTarget, VisitorConnection};
use frontdesk_conversation_rpc::api::queueing::{QueueKey, QueuePosition, Queueing as _};
use frontdesk_conversation_rpc::api::routing::ConversationObserver as _;
use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_core::ids::{ConversationId, OfferId};
use frontdesk_core::principal::{Origin, Participant, UserRole};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_fakes::{
    FakeEngine, FakePresence, TestClock, new_message, start_request, test_principal,
};
use frontdesk_presence_core::{AgentProfile, PresenceAction};
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::ShardOwnership;
use frontdesk_rpc::api::presence::Presence;
use frontdesk_runtime::clock::Clock as _;
use frontdesk_runtime::{Supervisor, tasks};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use uuid::Uuid;

pub(super) use frontdesk_fakes::{
    Fault, at_second, conversation_id, demo_site, queue_id, test_agent_id,
};

type Summary = Arc<ConversationSummary>;

pub(super) fn queue_key(name: &str) -> QueueKey {
    QueueKey { site: demo_site(), queue: queue_id(name) }
}

pub(super) async fn sleep_secs(seconds: u64) {
    tokio::time::sleep(Duration::from_secs(seconds)).await;
}

pub(super) async fn notify(queueing: &QueueingService, changed: impl Into<Vec<Summary>>) {
    queueing.observe_changed_conversations(changed.into()).await.unwrap();
}

/// The conversations of a queue that have no open offer, in order.
pub(super) async fn waiting_in(
    queueing: &QueueingService,
    queue: &str,
) -> Vec<WaitingConversation> {
    let queue = queue_id(queue);
    let (reply, answer) = oneshot::channel();
    let inspect = move |group: &SiteGroup| {
        let site = group.sites.get(&demo_site());
        let waiting =
            site.map(|site| site.queues.unoffered_conversations(&queue).cloned().collect());
        reply.send(waiting.unwrap_or_default()).unwrap();
    };

    let message = SiteGroupMessage::Inspect(Box::new(inspect));
    let mailbox = queueing.groups.mailbox_of_site(&demo_site());
    assert!(mailbox.try_send(Some(demo_site()), message).is_ok());
    answer.await.unwrap()
}

/// Returns when the comparison that follows is over.
pub(super) async fn report_gap(queueing: &QueueingService) {
    queueing.observe_gap().await.unwrap();
    sleep_secs(2).await;
}

pub(super) async fn position_of(queueing: &QueueingService, n: u128) -> QueuePosition {
    queueing.find_queue_position(&demo_site(), conversation_id(n)).await.unwrap().unwrap()
}

fn visitor(n: u128) -> Origin {
    Origin::Client(test_principal(UserRole::Visitor, Uuid::from_u128(n)))
}

fn agent() -> Origin {
    Origin::Client(test_principal(UserRole::Agent, test_agent_id().as_uuid()))
}

pub(super) struct QueueingFixture {
    pub(super) roles: FakeEngine,
    clock: Arc<TestClock>,
}

impl QueueingFixture {
    /// The site has the queues `sales`, whose target is one minute, and `night`.
    pub(super) fn new() -> Self {
        let clock = TestClock::running_from(Timestamp::ZERO);
        let roles = FakeEngine::new(clock.clone());
        roles.sites.queue("sales").answer_within = Some(Millis::from_secs(60));
        drop(roles.sites.queue("night"));
        Self { roles, clock }
    }

    pub(super) fn queueing_deps(&self) -> QueueingDeps {
        QueueingDeps {
            sessions: <dyn Sessions>::with_deadlines(self.roles.sessions.clone()),
            presence: <dyn Presence>::with_deadlines(self.roles.presence.clone()),
            sites: self.roles.sites.clone(),
            owned_shards: ShardOwnership::owning_all_shards(),
            clock: self.clock.clone(),
        }
    }

    pub(super) fn start_queueing(&self) -> (Arc<QueueingService>, Supervisor) {
        start_queueing(self.queueing_deps(), &QueueingSettings::default())
    }

    /// Returns a second later, when the queues have been rebuilt.
    pub(super) async fn start_ready_queueing(&self) -> (Arc<QueueingService>, Supervisor) {
        let started = self.start_queueing();
        sleep_secs(1).await;
        started
    }

    /// Starts a single group. It ends when its mailbox is dropped.
    pub(super) fn start_site_group(
        &self,
        owned_shards: ShardOwnership,
    ) -> mpsc::Sender<SiteGroupMessage> {
        let deps = QueueingDeps { owned_shards, ..self.queueing_deps() };
        let group = SiteGroup::new(&deps);
        let (mailbox, messages) = mpsc::channel(16);
        let no_requests = frontdesk_rpc::fair_channel(1).1;
        tasks::spawn("queueing.site_group", group.run_site_group(messages, no_requests));
        mailbox
    }

    pub(super) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    /// Applies to the queue `sales`.
    pub(super) fn set_queue_limits(&self, limits: QueueLimits) {
        self.roles.sites.queue("sales").limits = limits;
    }

    pub(super) fn set_rules(&self, rules: impl Into<Vec<Rule>>) {
        self.roles.sites.change_config(|site| Arc::make_mut(&mut site.rules).rules = rules.into());
        let site = self.roles.sites.site_config();
        let engine = RuleEngine::new(site.rules.clone(), site.calendars.clone());
        *self.roles.sessions.rules.lock() = Some(engine.with_ticket_policy(site.ticket_policy()));
    }

    /// Applies to the queue `sales`.
    pub(super) fn set_visitor_gone_after(&self, secs: u64) {
        self.roles.sites.queue("sales").visitor_gone_after = Millis::from_secs(secs);
    }

    pub(super) fn set_visitor_connection(&self, connection: VisitorConnection) {
        *self.roles.sessions.visitor_connection.lock() = Some(connection);
    }

    pub(super) fn summary_request_count(&self) -> usize {
        self.roles.calls.count("read_conversation_summary")
    }

    pub(super) fn connect_agent(&self, capacity: u32) {
        let profile = AgentProfile { capacity, ..AgentProfile::default() };
        self.roles.presence.connect_agent(test_agent_id(), profile);
    }

    /// The agent's slots are all taken.
    pub(super) fn connect_busy_agent(&self, capacity: u32) {
        self.connect_agent(capacity);
        self.roles.presence.expect_action(PresenceAction::Reserve {
            key: FakePresence::key_of(test_agent_id()),
            conversation: conversation_id(0),
            weight: capacity,
            expires_at: self.now() + Millis::from_mins(1),
            queue_limit: None,
        });
    }

    pub(super) fn latest_summary(&self, n: u128) -> Summary {
        Arc::new(self.roles.sessions.summary(conversation_id(n)))
    }

    fn apply_as(&self, origin: &Origin, n: u128, command: &Command, at: Timestamp) -> Summary {
        self.roles.sessions.apply_command_at(conversation_id(n), origin, command, at).unwrap();
        self.latest_summary(n)
    }

    pub(super) fn apply_command(&self, n: u128, command: &Command, at: Timestamp) -> Summary {
        self.apply_as(&Origin::System, n, command, at)
    }

    pub(super) fn open_conversation(&self, n: u128, at: u64) -> Summary {
        self.apply_as(
            &visitor(n),
            n,
            &Command::Start(Box::new(start_request("sales"))),
            at_second(at),
        )
    }

    pub(super) fn offer_conversation(&self, n: u128, at: u64) -> Summary {
        let offer = OfferId::from_uuid(Uuid::from_u128(n));
        let expires_at = at_second(at + 20);
        let agent = Participant::agent_participant(test_agent_id(), "Ana");
        self.apply_command(n, &Command::Offer { offer, agent, expires_at }, at_second(at))
    }

    pub(super) fn accept_conversation(&self, n: u128, at: u64) -> Summary {
        let offer = OfferId::from_uuid(Uuid::from_u128(n));
        self.apply_command(n, &Command::Accept { offer, agent: test_agent_id() }, at_second(at))
    }

    pub(super) fn resolve_conversation(&self, n: u128, at: u64) -> Summary {
        self.apply_command(n, &Command::RESOLVE, at_second(at))
    }

    pub(super) fn record_finished_chat(&self, n: u128, [opened, accepted, resolved]: [u64; 3]) {
        self.open_conversation(n, opened);
        self.offer_conversation(n, accepted);
        self.accept_conversation(n, accepted);
        self.resolve_conversation(n, resolved);
    }

    /// The visitor or the agent sends a message now.
    pub(super) fn send_message(&self, n: u128, by_visitor: bool) {
        let sender = if by_visitor { visitor(n) } else { agent() };
        self.apply_as(&sender, n, &new_message("hm"), self.now());
    }

    pub(super) fn transfer_to_queue(&self, n: u128, queue: &str, at: u64) -> Summary {
        let target = TransferTarget::Queue(queue_id(queue));
        let transfer = Command::Transfer { target, note: "".into(), warm: false };
        self.apply_as(&agent(), n, &transfer, at_second(at))
    }

    fn take_pushes(&self) -> impl Iterator<Item = (ConversationId, v1::QueuePosition)> {
        let hints = std::mem::take(&mut *self.roles.sessions.hints.lock());
        hints.into_iter().map(|hint| match hint {
            (id, false, Frame::QueuePosition(push)) if push.conversation_id == id.to_string() => {
                (id, push)
            }
            other => panic!("queueing sends only positions, each to its visitor: {other:?}"),
        })
    }

    /// The opening times that visitors received since the last call.
    pub(super) fn take_opening_times(&self) -> Vec<(ConversationId, Option<i64>)> {
        self.take_pushes().map(|(id, push)| (id, push.opens_at.map(|at| at.seconds))).collect()
    }

    /// The updates that visitors received since the last call.
    pub(super) fn take_position_updates(&self) -> Vec<(ConversationId, u32, bool)> {
        self.take_pushes().map(|(id, push)| (id, push.position, push.has_agents_online)).collect()
    }
}
