//! The other roles, as lists that a test can change.

use crate::service::{QueueingDeps, QueueingService, RunningQueueing, start_queueing};
use crate::settings::QueueingSettings;
use crate::site_group::{SiteGroup, SiteGroupMessage};
use frontdesk_core::conversation::{
    Command, Conversation, ConversationSummary, Event, StartRequest, TransferTarget,
    VisitorConnection,
};
use frontdesk_core::ids::{AgentId, ConversationId, OfferId, QueueId, SiteId};
use frontdesk_core::presence::{AgentProfile, AgentStatus, AgentView};
use frontdesk_core::principal::{Origin, Participant, Principal, UserRole};
use frontdesk_core::queue::{AlarmRule, QueueLimits};
use frontdesk_core::site::opening_hours::OpeningHours;
use frontdesk_core::statistics::{ConversationRecord, RecordBuilder};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_proto::v1::QueuePosition;
use frontdesk_rpc::{PresenceChange, QueueKey, ShardOwnership};
use frontdesk_telemetry::tasks;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::sync::{broadcast, mpsc};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

pub(super) fn site_id() -> SiteId {
    "shop".parse().unwrap()
}

pub(super) fn queue_id(name: &str) -> QueueId {
    name.parse().unwrap()
}

pub(super) fn queue_key(name: &str) -> QueueKey {
    QueueKey { site: site_id(), queue: queue_id(name) }
}

pub(super) fn conversation_id(n: u128) -> ConversationId {
    ConversationId::from_uuid(Uuid::from_u128(n))
}

pub(super) fn timestamp(secs: u64) -> Timestamp {
    Timestamp::from_millis(secs * 1_000)
}

fn ann() -> Participant {
    Participant::agent_participant(AgentId::from_uuid(Uuid::from_u128(10)), "Ann")
}

fn opened_conversation(n: u128, waiting_since: u64) -> (Conversation, Vec<Event>) {
    let start = StartRequest {
        queue: queue_id("sales"),
        attributes: BTreeMap::new(),
        page: "".into(),
        language: "".into(),
        channel: None,
        time_zone: None,
        consent_version: None,
        extra_priority_minutes: 0,
        first_message: None,
        customer: None,
        invitation: None,
    };
    let (site, role, name) = (site_id(), UserRole::Visitor, "".into());
    let origin =
        Origin::Client(Principal { site, role, id: Uuid::from_u128(n), name, is_bot: false });
    let opened = Conversation::start_conversation(
        conversation_id(n),
        &origin,
        &Command::Start(start),
        timestamp(waiting_since),
    );
    let (conversation, step) = opened.unwrap();
    (conversation, step.events)
}

#[derive(Default)]
pub(super) struct QueueingFixtureState {
    pub(super) conversations: BTreeMap<ConversationId, Conversation>,
    pub(super) agents: Vec<Arc<AgentView>>,
    pub(super) hints: Vec<QueuePosition>,
    pub(super) is_unavailable: bool,
    pub(super) priority_minutes: u32,
    /// Alarms of the queue `sales`, whose target is one minute.
    pub(super) alarm_rules: Vec<AlarmRule>,
    /// Applies to every queue.
    pub(super) return_transfer_after: Option<Millis>,
    /// The visitor state that conversation owners report.
    pub(super) visitor_connection: Option<VisitorConnection>,
    /// Number of requests for a conversation's state.
    pub(super) summary_requests: usize,
    /// Applies to the queue `sales`.
    pub(super) limits: QueueLimits,
    /// Applies to the queue `sales`.
    pub(super) opening_hours: Option<OpeningHours>,
    pub(super) records: Vec<ConversationRecord>,
}

pub(super) struct QueueingFixture {
    state: Mutex<QueueingFixtureState>,
    pub(super) agent_changes: broadcast::Sender<PresenceChange>,
    started_at: Instant,
}

impl QueueingFixture {
    pub(super) fn new() -> Arc<Self> {
        Arc::new(Self {
            state: Mutex::default(),
            agent_changes: broadcast::channel(16).0,
            started_at: Instant::now(),
        })
    }

    pub(super) fn lock_state(&self) -> MutexGuard<'_, QueueingFixtureState> {
        self.state.lock().unwrap()
    }

    pub(super) fn queueing_deps(self: &Arc<Self>) -> QueueingDeps {
        QueueingDeps {
            sessions: self.clone(),
            presence: self.clone(),
            desk: self.clone(),
            owned_shards: ShardOwnership::owning_all_shards(),
            clock: {
                let fixture = self.clone();
                Arc::new(move || fixture.now())
            },
        }
    }

    pub(super) fn start_queueing(self: &Arc<Self>) -> (Arc<QueueingService>, RunningQueueing) {
        start_queueing(self.queueing_deps(), &QueueingSettings::default())
    }

    /// Starts a single group. It ends when its mailbox is dropped.
    pub(super) fn start_site_group(
        self: &Arc<Self>,
        owned_shards: ShardOwnership,
    ) -> mpsc::Sender<SiteGroupMessage> {
        let deps = QueueingDeps { owned_shards, ..self.queueing_deps() };
        let group = SiteGroup::new(broadcast::channel(16).0, &deps);
        let (mailbox, messages) = mpsc::channel(16);
        let stop = CancellationToken::new();
        let no_requests = frontdesk_rpc::fair_channel(1).1;
        tasks::spawn("queueing.site_group", group.run_until_stopped(messages, no_requests, stop));
        mailbox
    }

    /// Seconds since the start of the test.
    pub(super) fn now(&self) -> Timestamp {
        timestamp(0) + Millis::from(self.started_at.elapsed())
    }

    pub(super) fn set_queue_limits(
        &self,
        limits: QueueLimits,
        opening_hours: Option<OpeningHours>,
    ) {
        let mut state = self.lock_state();
        (state.limits, state.opening_hours) = (limits, opening_hours);
    }

    /// Applies to the queue `sales`.
    pub(super) fn set_alarm_rules(
        &self,
        alarm_rules: Vec<AlarmRule>,
        return_transfer_after: Option<Millis>,
    ) {
        let mut state = self.lock_state();
        (state.alarm_rules, state.return_transfer_after) = (alarm_rules, return_transfer_after);
    }

    /// Sets the visitor state that conversation owners report.
    pub(super) fn set_visitor_connection(&self, connection: VisitorConnection) {
        self.lock_state().visitor_connection = Some(connection);
    }

    pub(super) fn summary_request_count(&self) -> usize {
        self.lock_state().summary_requests
    }

    /// The visitor or the agent sends a message now.
    pub(super) fn send_message(&self, n: u128, by_visitor: bool) {
        let now = self.now();
        let mut state = self.lock_state();
        let conversation = state.conversations.get_mut(&conversation_id(n)).unwrap();
        let (role, sender_id) = match by_visitor {
            true => (UserRole::Visitor, Uuid::from_u128(n)),
            false => (UserRole::Agent, ann().id),
        };
        let principal =
            Principal { site: site_id(), role, id: sender_id, name: "".into(), is_bot: false };
        let client_msg_id = now.as_millis().to_string().parse().unwrap();
        let (text, attachments, previous_message) = ("hm".into(), vec![], None);
        let command = Command::Send { client_msg_id, text, attachments, previous_message };
        conversation.apply_command(&Origin::Client(principal), &command, now).unwrap();
    }

    /// The agent transfers the conversation to another queue.
    pub(super) fn transfer_to_queue(
        &self,
        n: u128,
        queue_name: &str,
        now: u64,
    ) -> Arc<ConversationSummary> {
        let mut state = self.lock_state();
        let conversation = state.conversations.get_mut(&conversation_id(n)).unwrap();
        let role = UserRole::Agent;
        let principal =
            Principal { site: site_id(), role, id: ann().id, name: "Ann".into(), is_bot: false };
        let target = TransferTarget::Queue(queue_id(queue_name));
        let command = Command::Transfer { target, note: "".into(), warm: false };
        conversation.apply_command(&Origin::Client(principal), &command, timestamp(now)).unwrap();
        Arc::new(conversation.summary())
    }

    pub(super) fn latest_summary(&self, n: u128) -> Arc<ConversationSummary> {
        Arc::new(self.lock_state().conversations[&conversation_id(n)].summary())
    }

    /// The opening times that visitors received since the last call.
    pub(super) fn take_opening_times(&self) -> Vec<(ConversationId, Option<u64>)> {
        let hints = std::mem::take(&mut self.lock_state().hints);
        let opening_seconds = |h: &QueuePosition| Some(h.opens_at.as_ref()?.seconds.unsigned_abs());
        hints.iter().map(|h| (h.conversation_id.parse().unwrap(), opening_seconds(h))).collect()
    }

    /// Records a finished conversation, with the times when it started to wait, was accepted and
    /// was closed.
    pub(super) fn record_finished_chat(
        &self,
        n: u128,
        [waiting_since, accepted_at, closed_at]: [u64; 3],
    ) {
        let (mut conversation, events) = opened_conversation(n, waiting_since);
        let mut record_builder = RecordBuilder::new(conversation_id(n));
        events.iter().for_each(|event| record_builder.apply_event(event));
        let offer = OfferId::from_uuid(Uuid::from_u128(n));
        let offer_command =
            Command::Offer { offer, agent: ann(), expires_at: timestamp(accepted_at + 20) };
        let accept_command = Command::Accept { offer, agent: ann().agent_id().unwrap() };
        for (command, now) in [
            (offer_command, accepted_at),
            (accept_command, accepted_at),
            (Command::Close, closed_at),
        ] {
            let step =
                conversation.apply_command(&Origin::System, &command, timestamp(now)).unwrap();
            step.events.iter().for_each(|event| record_builder.apply_event(event));
        }
        self.lock_state().records.push(record_builder.into_record());
    }

    /// Opens a conversation that has waited since this time.
    pub(super) fn open_conversation(
        &self,
        n: u128,
        waiting_since: u64,
    ) -> Arc<ConversationSummary> {
        let conversation = opened_conversation(n, waiting_since).0;
        let summary = Arc::new(conversation.summary());
        self.lock_state().conversations.insert(conversation_id(n), conversation);
        summary
    }

    pub(super) fn apply_command(
        &self,
        n: u128,
        command: &Command,
        now: Timestamp,
    ) -> Arc<ConversationSummary> {
        let mut state = self.lock_state();
        let conversation = state.conversations.get_mut(&conversation_id(n)).unwrap();
        conversation.apply_command(&Origin::System, command, now).unwrap();
        Arc::new(conversation.summary())
    }

    pub(super) fn offer_conversation(&self, n: u128, now: u64) -> Arc<ConversationSummary> {
        let offer = OfferId::from_uuid(Uuid::from_u128(n));
        let expires_at = timestamp(now + 20);
        self.apply_command(n, &Command::Offer { offer, agent: ann(), expires_at }, timestamp(now))
    }

    pub(super) fn accept_conversation(&self, n: u128, now: u64) -> Arc<ConversationSummary> {
        let offer = OfferId::from_uuid(Uuid::from_u128(n));
        let agent = ann().agent_id().unwrap();
        self.apply_command(n, &Command::Accept { offer, agent }, timestamp(now))
    }

    pub(super) fn close_conversation(&self, n: u128, now: u64) -> Arc<ConversationSummary> {
        self.apply_command(n, &Command::Close, timestamp(now))
    }

    /// The visitor ends the conversation.
    pub(super) fn close_as_visitor(&self, n: u128, now: u64) {
        let mut state = self.lock_state();
        let conversation = state.conversations.get_mut(&conversation_id(n)).unwrap();
        let role = UserRole::Visitor;
        let principal = Principal {
            site: site_id(),
            role,
            id: Uuid::from_u128(n),
            name: "".into(),
            is_bot: false,
        };
        conversation
            .apply_command(&Origin::Client(principal), &Command::Close, timestamp(now))
            .unwrap();
    }

    pub(super) fn erase_conversation(&self, n: u128) {
        self.lock_state().conversations.remove(&conversation_id(n));
    }

    pub(super) fn set_unavailable(&self, is_unavailable: bool) {
        self.lock_state().is_unavailable = is_unavailable;
    }

    /// Sets the priority of every queue, in minutes.
    pub(super) fn set_priority_minutes(&self, minutes: u32) {
        self.lock_state().priority_minutes = minutes;
    }

    pub(super) fn connect_agent(&self, capacity: u32, used_slots: u32, revision: u64) {
        let view = Arc::new(AgentView {
            site: site_id(),
            id: ann().agent_id().unwrap(),
            profile: AgentProfile { name: "".into(), capacity, ..AgentProfile::default() },
            status: AgentStatus::Online,
            status_reason: "".into(),
            status_since: timestamp(0),
            used_slots,
            reservations: vec![],
            idle_since: timestamp(0),
            last_assigned_at: timestamp(0),
            missed_offers: 0,
            gateways: vec![("gw-1".parse().unwrap(), 1)],
            revision,
        });
        self.lock_state().agents = vec![view.clone()];
        let _ = self.agent_changes.send(PresenceChange { agent: view });
    }

    /// The updates that visitors received since the last call.
    pub(super) fn take_position_updates(&self) -> Vec<(ConversationId, u32, bool)> {
        let hints = std::mem::take(&mut self.lock_state().hints);
        hints
            .into_iter()
            .map(|h| (h.conversation_id.parse().unwrap(), h.position, h.has_agents_online))
            .collect()
    }
}
