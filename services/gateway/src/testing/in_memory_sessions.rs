//! A fake `sessions` role that keeps conversations in memory. `core` makes the decisions.

use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_bus::{Bus, LocalBus};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::conversation::{
    Command, CommandOutcome, Conversation, ConversationOpening, ConversationPhase,
    ConversationSummary, Event, EventBody, StartRequest, has_room_to_open,
};
use frontdesk_core::ids::{AgentId, ConversationId, NodeId, Seq, SiteId};
use frontdesk_core::principal::{Audience, Origin, Principal, UserRole};
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::{encode_event, event_to_proto};
use frontdesk_proto::internal::{
    AgentNotice, Delivery, DeliveryBatch, EventDelivery, HintDelivery, delivery::Kind,
};
use frontdesk_rpc::{
    ApiError, CommandEnvelope, CommandReplyFuture, ConversationFilter, ConversationOwner,
    EventPage, EventPageEntry, EventPageQuery, GatewayAttachReply, GatewayAttachRequest,
    ScannedEventPage, Sessions,
};
use prost::Message as _;
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use tokio::sync::broadcast;

#[derive(Default)]
struct InMemorySessionsState {
    conversations: HashMap<ConversationId, (Conversation, Vec<Event>)>,
    attached_gateways: HashMap<ConversationId, HashSet<NodeId>>,
}

pub(crate) struct InMemorySessions {
    bus: Arc<LocalBus>,
    state: Mutex<InMemorySessionsState>,
    owner_changes: broadcast::Sender<ShardId>,
    /// Whether gateways cannot attach.
    pub(crate) attaching_fails: AtomicBool,
}

impl InMemorySessions {
    pub(crate) fn new(bus: Arc<LocalBus>) -> Self {
        let owner_changes = broadcast::channel(16).0;
        Self { bus, state: Mutex::default(), owner_changes, attaching_fails: AtomicBool::default() }
    }

    /// Starts a conversation that waits for an agent.
    pub(crate) fn start_conversation(&self, visitor: &Principal) -> ConversationId {
        let id = ConversationId::from_uuid(uuid::Uuid::now_v7());
        let start = Command::Start(StartRequest {
            queue: "sales".parse().unwrap(),
            attributes: BTreeMap::new(),
            page: "".into(),
            language: "".into(),
            channel: None,
            extra_priority_minutes: 0,
            time_zone: None,
            consent_version: None,
            first_message: None,
            customer: None,
            invitation: None,
        });
        self.apply_command(id, &Origin::Client(visitor.clone()), &start).unwrap();
        id
    }

    /// Gives a conversation to a new owner, to which no gateway is attached.
    pub(crate) fn change_owner(&self, id: ConversationId) {
        self.state.lock().unwrap().attached_gateways.remove(&id);
        self.owner_changes.send(ShardId::of_conversation(id)).unwrap();
    }

    /// The number of gateways attached to a conversation.
    pub(crate) fn attached_gateway_count(&self, id: ConversationId) -> usize {
        self.state.lock().unwrap().attached_gateways.get(&id).map_or(0, HashSet::len)
    }

    /// Conversations in which the agent is a guest.
    pub(crate) fn conversations_with_guest(&self, agent: AgentId) -> Vec<ConversationId> {
        self.find_conversations(|summary| {
            summary.guests.iter().any(|guest| guest.agent_id() == Some(agent))
        })
    }

    /// Conversations with an open invitation or mention of the agent.
    pub(crate) fn conversations_with_open_request(&self, agent: AgentId) -> Vec<ConversationId> {
        self.find_conversations(|summary| {
            summary.attention_requests.iter().any(|request| request.agent == agent)
        })
    }

    fn find_conversations(
        &self,
        matches: impl Fn(&ConversationSummary) -> bool,
    ) -> Vec<ConversationId> {
        let state = self.state.lock().unwrap();
        let matching = state
            .conversations
            .iter()
            .filter(|(_, (conversation, _))| matches(&conversation.summary()));
        matching.map(|(id, _)| *id).collect()
    }

    /// Runs a command at once.
    pub(crate) fn apply_command(
        &self,
        id: ConversationId,
        origin: &Origin,
        command: &Command,
    ) -> Result<CommandOutcome, ApiError> {
        let mut state = self.state.lock().unwrap();
        let at = super::system_time();
        let step = match state.conversations.get_mut(&id) {
            Some((conversation, events)) => {
                let step = conversation.apply_command(origin, command, at)?;
                events.extend(step.events.iter().cloned());
                step
            }
            None => {
                let (conversation, step) =
                    Conversation::start_conversation(id, origin, command, at)?;
                state.conversations.insert(id, (conversation, step.events.clone()));
                step
            }
        };
        for event in &step.events {
            self.publish_event(&state, event);
        }
        Ok(step.outcome)
    }

    fn publish_event(&self, state: &InMemorySessionsState, event: &Event) {
        let assigned = match &event.body {
            EventBody::Assigned { agent } => agent.agent_id(),
            _ => None,
        };
        let dismissed = match &event.body {
            EventBody::GuestLeft { agent, dismissed: true } => agent.agent_id(),
            _ => None,
        };
        let readers = state.conversations[&event.conversation].0.staff_reader_ids();
        self.publish_to_attached_gateways(
            state,
            event.conversation,
            Kind::Event(EventDelivery {
                conversation_id: event.conversation.as_bytes().to_vec().into(),
                seq: event.seq.get(),
                previous_public_seq: event.previous_public_seq.get(),
                staff_only: event.body.audience() == Audience::Internal,
                encoded_event: encode_event(event),
                assigned_agent_id: assigned.map_or(Bytes::new(), |a| a.as_bytes().to_vec().into()),
                remaining_reader_ids: readers
                    .iter()
                    .map(|a| a.as_bytes().to_vec().into())
                    .collect(),
                dismissed_agent_id: dismissed
                    .map_or(Bytes::new(), |a| a.as_bytes().to_vec().into()),
                customer_visitor_id: Bytes::new(),
                trace: None,
            }),
        );
        if let Some(agent) = assigned {
            self.notify_agent(agent, Bytes::new(), Some(event.conversation));
        }
    }

    /// Sends a frame to all connections of an agent.
    pub(crate) fn notify_agent(
        &self,
        agent: AgentId,
        frame: Bytes,
        assigned_conversation: Option<ConversationId>,
    ) {
        let kind = Kind::AgentNotice(AgentNotice {
            site: super::demo_site().to_string(),
            agent_id: agent.as_bytes().to_vec().into(),
            encoded_frame: frame,
            assigned_conversation_id: assigned_conversation
                .map_or(Bytes::new(), |c| c.as_bytes().to_vec().into()),
        });
        self.publish_to_gateway(&"gateway-1".parse().unwrap(), kind);
    }

    fn publish_to_attached_gateways(
        &self,
        state: &InMemorySessionsState,
        id: ConversationId,
        kind: Kind,
    ) {
        for gateway in state.attached_gateways.get(&id).into_iter().flatten() {
            self.publish_to_gateway(gateway, kind.clone());
        }
    }

    fn publish_to_gateway(&self, gateway: &NodeId, kind: Kind) {
        let batch =
            DeliveryBatch { deliveries: vec![Delivery { kind: Some(kind) }], published_at_ms: 0 };
        self.bus.publish_to_gateway(gateway, batch.encode_to_vec().into());
    }

    fn find_visible_summary(
        &self,
        id: ConversationId,
        principal: Option<&Principal>,
    ) -> Result<ConversationSummary, ApiError> {
        let state = self.state.lock().unwrap();
        let not_found = || ApiError::NotFound("conversation".into());
        let (conversation, _) = state.conversations.get(&id).ok_or_else(not_found)?;
        let summary = conversation.summary();
        let is_allowed = principal.is_none_or(|w| {
            w.site == summary.site && (w.role != UserRole::Visitor || w.id == summary.visitor.id)
        });
        if is_allowed { Ok(summary) } else { Err(not_found()) }
    }
}

fn audience_of(principal: Option<&Principal>) -> Audience {
    match principal {
        Some(w) if w.role == UserRole::Visitor => Audience::Public,
        _ => Audience::Internal,
    }
}

#[async_trait]
impl ConversationOwner for InMemorySessions {
    fn submit_command(&self, envelope: CommandEnvelope) -> CommandReplyFuture {
        let result = self.apply_command(envelope.conversation, &envelope.origin, &envelope.command);
        if let (Ok(_), Command::Typing { typing, .. }) = (&result, &envelope.command)
            && let Origin::Client(principal) = &envelope.origin
        {
            let push = frontdesk_proto::v1::TypingPush {
                text: String::new(),
                conversation_id: envelope.conversation.to_string(),
                by: None,
                typing: *typing,
            };
            let frame = crate::live::frames::codec::build_push_frame(
                frontdesk_proto::v1::server_frame::Frame::Typing(push),
            );
            let kind = Kind::Hint(HintDelivery {
                conversation_id: envelope.conversation.as_bytes().to_vec().into(),
                staff_only: false,
                excluded_participant_id: principal.id.as_bytes().to_vec().into(),
                encoded_frame: frame.encode_to_vec().into(),
            });
            self.publish_to_attached_gateways(
                &self.state.lock().unwrap(),
                envelope.conversation,
                kind,
            );
        }
        CommandReplyFuture::from_future(async move { result })
    }

    async fn attach_gateway(
        &self,
        request: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        if self.attaching_fails.load(Ordering::SeqCst) {
            return Err(ApiError::unavailable("the journal does not answer"));
        }
        let summary = self.find_visible_summary(request.conversation, Some(&request.principal))?;
        let audience = audience_of(Some(&request.principal));
        let head =
            if audience == Audience::Public { summary.public_head_seq } else { summary.head_seq };
        if request.cursor > head {
            return Err(ApiError::InvalidArgument("the cursor is beyond the head".into()));
        }
        let mut state = self.state.lock().unwrap();
        state.attached_gateways.entry(request.conversation).or_default().insert(request.gateway);
        Ok(GatewayAttachReply { summary, audience, visible_head: head })
    }

    async fn detach_gateway(&self, gateway: &NodeId, conversation: ConversationId) {
        if let Some(gateways) = self.state.lock().unwrap().attached_gateways.get_mut(&conversation)
        {
            gateways.remove(gateway);
        }
    }

    async fn read_event_page(&self, query: EventPageQuery) -> Result<EventPage, ApiError> {
        self.find_visible_summary(query.conversation, query.principal.as_ref())?;
        let audience = audience_of(query.principal.as_ref());
        let state = self.state.lock().unwrap();
        let (_, event_log) = &state.conversations[&query.conversation];
        let is_on_page = |e: &&Event| {
            audience.may_see_event(e.body.audience())
                && if query.backwards {
                    query.exclusive_start == Seq::ZERO || e.seq < query.exclusive_start
                } else {
                    e.seq > query.exclusive_start
                }
        };
        let mut events: Vec<&Event> = event_log.iter().filter(is_on_page).collect();
        let limit = query.limit as usize;
        let has_more = events.len() > limit;
        if query.backwards {
            events.drain(..events.len().saturating_sub(limit));
        } else {
            events.truncate(limit);
        }
        let page_event = |e: &&Event| EventPageEntry {
            seq: e.seq,
            previous_seq: e.previous_visible_seq(audience),
            encoded_event: encode_event(e),
        };
        Ok(EventPage { events: events.iter().map(page_event).collect(), has_more })
    }

    fn send_hint_to_gateways(&self, _: ConversationId, _: bool, _: Bytes) {}

    fn subscribe_shard_owner_changes(&self) -> broadcast::Receiver<ShardId> {
        self.owner_changes.subscribe()
    }
}

#[async_trait]
impl Sessions for InMemorySessions {
    async fn scan_event_page(
        &self,
        conversation: ConversationId,
        audience: Audience,
        after: Seq,
    ) -> Result<ScannedEventPage, ApiError> {
        let state = self.state.lock().unwrap();
        let is_on_page = |e: &&Event| e.seq > after && audience.may_see_event(e.body.audience());
        let events = state.conversations[&conversation].1.iter().filter(is_on_page);
        Ok(ScannedEventPage { events: events.map(event_to_proto).collect(), next_page: None })
    }

    async fn begin_conversation_opening(
        &self,
        opening: &ConversationOpening,
    ) -> Result<(), ApiError> {
        let open = self.find_conversations(|summary| {
            summary.visitor.id == opening.visitor.as_uuid()
                && !matches!(summary.phase, ConversationPhase::Closed { .. })
        });
        match has_room_to_open(opening.conversation, open) {
            true => Ok(()),
            false => Err(ApiError::InvalidState("too many open conversations".into())),
        }
    }

    async fn end_conversation_opening(&self, _: &ConversationOpening) -> Result<(), ApiError> {
        Ok(())
    }

    async fn read_conversation_summary(
        &self,
        conversation: ConversationId,
        principal: Option<Principal>,
    ) -> Result<ConversationSummary, ApiError> {
        self.find_visible_summary(conversation, principal.as_ref())
    }

    async fn list_conversation_summaries(
        &self,
        _: Option<SiteId>,
        filter: ConversationFilter,
        limit: u32,
    ) -> Result<Vec<ConversationSummary>, ApiError> {
        let state = self.state.lock().unwrap();
        let is_wanted = |s: &ConversationSummary| match (&filter, &s.phase) {
            (ConversationFilter::InAnyQueue, phase) => {
                matches!(phase, ConversationPhase::Waiting | ConversationPhase::Offered(_))
            }
            (ConversationFilter::AllAssigned, phase) => {
                matches!(phase, ConversationPhase::Assigned { .. })
            }
            (ConversationFilter::OfVisitor(v), _) => s.visitor.id == v.as_uuid(),
            (ConversationFilter::OfAgent { agent, .. }, ConversationPhase::Offered(o)) => {
                o.agent.id == agent.as_uuid()
            }
            (
                ConversationFilter::OfAgent { agent, .. },
                ConversationPhase::Assigned { agent: a, .. },
            ) => a.id == agent.as_uuid(),
            (ConversationFilter::OfAgent { .. }, _) => false,
            _ => true,
        };
        let summaries = state.conversations.values().map(|(c, _)| c.summary());
        let mut list: Vec<ConversationSummary> = summaries.filter(is_wanted).collect();
        list.sort_by_key(|summary| Reverse((summary.last_event_at, summary.id)));
        list.truncate(limit as usize);
        Ok(list)
    }
}

impl InMemorySessions {
    /// Offers a conversation to an agent, as routing does.
    pub(crate) fn offer_to_agent(
        &self,
        id: ConversationId,
        agent: AgentId,
    ) -> frontdesk_core::ids::OfferId {
        let offer = frontdesk_core::ids::OfferId::from_uuid(uuid::Uuid::now_v7());
        let command = Command::Offer {
            offer,
            agent: frontdesk_core::principal::Participant::agent_participant(agent, "Ana"),
            expires_at: Timestamp::from_millis(super::system_time().as_millis() + 60_000),
        };
        self.apply_command(id, &Origin::System, &command).unwrap();
        offer
    }
}
