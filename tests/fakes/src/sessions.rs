//! A fake `sessions`: conversations in memory, and the ways in which a test changes them.

use crate::{Calls, FakeQueueing, start_request};
use frontdesk_bus::LocalBus;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::conversation::{
    Command, CommandOutcome, Conversation, ConversationSummary, Event, VisitorConnection,
};
use frontdesk_core::erasure::PendingErasure;
use frontdesk_core::ids::{AgentId, ConversationId, NodeId, OfferId};
use frontdesk_core::principal::{Origin, Participant, Principal};
use frontdesk_core::rules::RuleEngine;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::routing::ConversationObserver;
use frontdesk_runtime::clock::Clock;
use futures::FutureExt as _;
use parking_lot::Mutex;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::broadcast;
use uuid::Uuid;

pub(crate) struct StoredConversation {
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
    pub(crate) conversations: Mutex<BTreeMap<ConversationId, StoredConversation>>,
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
                let new = StoredConversation { conversation, listed_summary, events, gateways };
                (entry.insert(new), applied)
            }
        };
        applied.events.iter().for_each(|event| self.publish_event(stored, event));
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
}
