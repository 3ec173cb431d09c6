//! A fake `sessions`: conversations in memory, and the ways in which a test changes them.

use crate::commit_log::FakeCommitLog;
use crate::{Calls, FakeQueueing, demo_site, start_request, test_gateway_id};
use bytes::Bytes;
use frontdesk_bus::{Bus as _, LocalBus};
use frontdesk_conversation::automation::rules::RuleEngine;
use frontdesk_conversation::commit_log::{CommitKind, LogEntry};
use frontdesk_conversation::erasure::PendingErasure;
use frontdesk_conversation::{
    Command, CommandOutcome, Conversation, ConversationSummary, Event, EventBody, VisitorConnection,
};
use frontdesk_conversation_proto::encode_event;
use frontdesk_conversation_rpc::api::routing::ConversationObserver;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{AgentId, ConversationId, NodeId, OfferId, Seq};
use frontdesk_core::principal::{Audience, Origin, Participant, Principal};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_proto::internal::delivery::Kind;
use frontdesk_proto::internal::{
    AgentNotice, Delivery, DeliveryBatch, EventDelivery, HintDelivery,
};
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_proto::v1::{ServerFrame, TypingPush};
use frontdesk_rpc::ApiError;
use frontdesk_runtime::clock::Clock;
use futures::FutureExt as _;
use parking_lot::Mutex;
use prost::Message as _;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::broadcast;
use uuid::Uuid;

pub(crate) struct FakeConversation {
    pub(crate) conversation: Conversation,
    /// The content of lists.
    pub(crate) listed_summary: ConversationSummary,
    pub(crate) events: Vec<Event>,
    pub(crate) gateways: BTreeSet<NodeId>,
}

pub struct FakeSessions {
    pub(crate) calls: Arc<Calls>,
    clock: Arc<dyn Clock>,
    pub(crate) bus: Arc<LocalBus>,
    queueing: Arc<FakeQueueing>,
    pub(crate) conversations: Mutex<BTreeMap<ConversationId, FakeConversation>>,
    pub(crate) commit_log: Mutex<FakeCommitLog>,
    pub(crate) owner_changes: broadcast::Sender<ShardId>,
    /// The routing under test, which learns of each change at once.
    pub routing: Mutex<Option<Arc<dyn ConversationObserver>>>,
    /// The most entries of a page or a list, as if they were large. It is 2 unless a test changes
    /// it, so that short tests need several pages.
    pub page_length: Mutex<usize>,
    /// Whether a message leaves the lists unchanged, as most messages do in the journal.
    pub lists_lag_behind_messages: Mutex<bool>,
    pub rules: Mutex<Option<RuleEngine>>,
    /// The owners' report about the visitors of all conversations.
    pub visitor_connection: Mutex<Option<VisitorConnection>>,
    /// The hints that other roles have sent to a conversation, and whether only for the staff.
    pub hints: Mutex<Vec<(ConversationId, bool, Frame)>>,
    pub pending_erasures: Mutex<BTreeMap<ConversationId, PendingErasure>>,
    /// Conversations whose events cannot be erased.
    pub damaged_conversations: Mutex<BTreeSet<ConversationId>>,
}

impl FakeSessions {
    pub(crate) fn new(
        calls: Arc<Calls>,
        clock: Arc<dyn Clock>,
        bus: Arc<LocalBus>,
        queueing: Arc<FakeQueueing>,
    ) -> Self {
        Self {
            calls,
            clock,
            bus,
            queueing,
            conversations: Mutex::default(),
            commit_log: Mutex::default(),
            owner_changes: broadcast::channel(16).0,
            routing: Mutex::default(),
            page_length: Mutex::new(2),
            lists_lag_behind_messages: Mutex::default(),
            rules: Mutex::default(),
            visitor_connection: Mutex::default(),
            hints: Mutex::default(),
            pending_erasures: Mutex::default(),
            damaged_conversations: Mutex::default(),
        }
    }

    /// Starts a conversation that waits in the queue `sales`.
    pub fn start_conversation(&self, visitor: &Principal) -> ConversationId {
        let id = ConversationId::from_uuid(Uuid::now_v7());
        let start = Command::Start(Box::new(start_request("sales")));
        self.apply_command(id, &Origin::Client(visitor.clone()), &start).unwrap();
        id
    }

    /// Offers a conversation for a minute, as routing does.
    pub fn offer_to_agent(&self, id: ConversationId, agent: AgentId) -> OfferId {
        let offer = OfferId::from_uuid(Uuid::now_v7());
        let agent = Participant::agent_participant(agent, "Ana");
        let expires_at = self.clock.now() + Millis::from_mins(1);
        self.apply_command(id, &Origin::System, &Command::Offer { offer, agent, expires_at })
            .unwrap();
        offer
    }

    pub fn apply_command(
        &self,
        id: ConversationId,
        origin: &Origin,
        command: &Command,
    ) -> Result<CommandOutcome, ApiError> {
        self.apply_command_at(id, origin, command, self.clock.now())
    }

    pub fn apply_command_at(
        &self,
        id: ConversationId,
        origin: &Origin,
        command: &Command,
        at: Timestamp,
    ) -> Result<CommandOutcome, ApiError> {
        let mut conversations = self.conversations.lock();
        let rules = self.rules.lock();
        let rules = rules.as_ref();
        let fields_before = conversations.get(&id).map(|stored| list_fields(&stored.conversation));
        let (stored, applied) = match conversations.entry(id) {
            Entry::Occupied(entry) => {
                let stored = entry.into_mut();
                let applied = stored.conversation.apply_with_rules(origin, command, rules, at)?;
                (stored, applied)
            }
            Entry::Vacant(entry) => {
                let (conversation, applied) = Conversation::start_with_rules(
                    id,
                    Default::default(),
                    origin,
                    command,
                    rules,
                    at,
                )?;
                let listed_summary = conversation.summary();
                let (events, gateways) = Default::default();
                let new = FakeConversation { conversation, listed_summary, events, gateways };
                (entry.insert(new), applied)
            }
        };
        applied.events.iter().for_each(|event| self.publish_event(stored, event));
        if let Some(entry) = build_log_entry(&stored.conversation, fields_before, &applied.events) {
            self.commit_log.lock().entries.push(entry);
        }
        stored.events.extend(applied.events);

        match (command, origin) {
            (Command::Send { .. }, _) if *self.lists_lag_behind_messages.lock() => {}
            (Command::Typing { typing, .. }, Origin::Client(by)) => {
                self.publish_typing(stored, by, *typing)
            }
            _ => {
                stored.listed_summary = stored.conversation.summary();
                self.notify_observers(Arc::new(stored.listed_summary.clone()));
            }
        }
        Ok(applied.outcome)
    }

    /// An observer never waits, and what it refuses is lost.
    fn notify_observers(&self, summary: Arc<ConversationSummary>) {
        let queueing: Arc<dyn ConversationObserver> = self.queueing.clone();
        for observer in [queueing].into_iter().chain(self.routing.lock().clone()) {
            drop(observer.observe_changed_conversations(vec![summary.clone()]).now_or_never());
        }
    }

    /// The journal loses a conversation, and nobody is notified.
    pub fn lose_conversation(&self, id: ConversationId) {
        self.conversations.lock().remove(&id);
    }

    /// All earlier positions lie outside the commit log from now on.
    pub fn forget_commit_log(&self) {
        self.commit_log.lock().forget_rows();
    }

    /// Later pages of the commit log name another run of the database.
    pub fn restart_database(&self) {
        self.commit_log.lock().database_run += 1;
    }

    /// Gives a conversation to a new owner, to which no gateway is attached.
    pub fn change_owner(&self, id: ConversationId) {
        self.conversations.lock().get_mut(&id).unwrap().gateways.clear();
        self.owner_changes.send(ShardId::of_conversation(id)).unwrap();
    }

    pub fn attached_gateway_count(&self, id: ConversationId) -> usize {
        self.conversations.lock()[&id].gateways.len()
    }

    pub fn summary(&self, id: ConversationId) -> ConversationSummary {
        self.conversations.lock()[&id].conversation.summary()
    }

    pub fn summaries(&self) -> Vec<ConversationSummary> {
        self.conversations.lock().values().map(|stored| stored.conversation.summary()).collect()
    }

    pub fn events(&self, id: ConversationId) -> Vec<Event> {
        self.conversations.lock()[&id].events.clone()
    }

    pub(crate) fn publish_event(&self, stored: &FakeConversation, event: &Event) {
        let (assigned, dismissed) = match &event.body {
            EventBody::Assigned { agent } => (agent.agent_id(), None),
            EventBody::GuestLeft { agent, dismissed: true } => (None, agent.agent_id()),
            _ => (None, None),
        };

        let readers = stored.conversation.staff_reader_ids();
        let delivery = EventDelivery {
            conversation_id: conversation_bytes(event.conversation),
            seq: event.seq.get(),
            previous_public_seq: event.previous_public_seq.get(),
            staff_only: event.body.audience() == Audience::Internal,
            encoded_event: encode_event(event),
            assigned_agent_id: assigned.map(agent_bytes).unwrap_or_default(),
            remaining_reader_ids: readers.iter().map(|id| id.as_bytes().to_vec().into()).collect(),
            dismissed_agent_id: dismissed.map(agent_bytes).unwrap_or_default(),
            ..Default::default()
        };
        self.publish(&stored.gateways, &Kind::Event(delivery));

        // In a cluster routing sends this, so a real routing under test sends it alone.
        if let Some(agent) = assigned.filter(|_| self.routing.lock().is_none()) {
            self.notify_agent(agent, Bytes::new(), Some(event.conversation));
        }
    }

    pub(crate) fn publish_typing(&self, stored: &FakeConversation, by: &Principal, typing: bool) {
        let id = stored.listed_summary.id;
        let push = TypingPush { conversation_id: id.to_string(), typing, ..Default::default() };
        let frame = ServerFrame { frame: Some(Frame::Typing(push)), ..Default::default() };
        let hint = HintDelivery {
            conversation_id: conversation_bytes(id),
            staff_only: false,
            excluded_participant_id: by.id.as_bytes().to_vec().into(),
            encoded_frame: frame.encode_to_vec().into(),
        };
        self.publish(&stored.gateways, &Kind::Hint(hint));
    }

    /// Sends a frame to all connections of an agent.
    pub(crate) fn notify_agent(
        &self,
        agent: AgentId,
        frame: Bytes,
        assigned: Option<ConversationId>,
    ) {
        let notice = AgentNotice {
            site: demo_site().to_string(),
            agent_id: agent_bytes(agent),
            encoded_frame: frame,
            assigned_conversation_id: assigned.map(conversation_bytes).unwrap_or_default(),
            trace: None,
        };
        self.publish([&test_gateway_id()], &Kind::AgentNotice(notice));
    }

    fn publish<'a>(&self, gateways: impl IntoIterator<Item = &'a NodeId>, kind: &Kind) {
        for gateway in gateways {
            let deliveries = vec![Delivery { kind: Some(kind.clone()) }];
            let batch = DeliveryBatch { deliveries, published_at_ms: 0 };
            self.bus.publish_to_gateway(gateway, batch.encode_to_vec().into());
        }
    }
}

/// The fields of lists that even a message may change.
type ListFields = (bool, usize, bool);

fn list_fields(conversation: &Conversation) -> ListFields {
    let alarm_count = conversation.remembered_alarm_count();
    (conversation.has_preview(), alarm_count, conversation.is_flagged_by_rule())
}

/// Like the real role, it counts only ordinary messages in a live chat as plain.
fn build_log_entry(
    conversation: &Conversation,
    fields_before: Option<ListFields>,
    events: &[Event],
) -> Option<LogEntry> {
    let after = Seq::new(events.first()?.seq.get() - 1);
    let is_plain_message = |event: &Event| {
        matches!(event.body, EventBody::Message { question: None, origin: None, .. })
            && !conversation.is_answer_for_absent_visitor(event)
    };
    let is_plain = conversation.phase().is_live()
        && fields_before == Some(list_fields(conversation))
        && events.iter().all(is_plain_message);

    let stored_summary = (!is_plain).then(|| conversation.summary());
    Some(LogEntry {
        site: conversation.site().clone(),
        conversation: conversation.id(),
        after,
        head: conversation.head_seq(),
        kind: CommitKind::of_commit(stored_summary.as_ref()),
    })
}

fn agent_bytes(agent: AgentId) -> Bytes {
    agent.as_bytes().to_vec().into()
}

fn conversation_bytes(id: ConversationId) -> Bytes {
    id.as_bytes().to_vec().into()
}
