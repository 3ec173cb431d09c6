//! Conversations in memory, with the rules of `core`. As in the journal, a plain message does not
//! change the stored summary.

use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::conversation::{
    Command, Conversation, ConversationSummary, Event, StartRequest,
};
use frontdesk_core::ids::{ConversationId, NodeId, Seq, SiteId};
use frontdesk_core::principal::{Origin, Principal, UserRole};
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::event_to_proto;
use frontdesk_rpc::{
    ApiError, CommandEnvelope, CommandReplyFuture, ConversationOwner, ConversationPageStart,
    ConversationSummaryPage, EventPage, EventPageQuery, FollowedEvent, FollowedEventPage,
    GatewayAttachReply, GatewayAttachRequest, HeadNotice, Sessions,
};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use uuid::Uuid;

/// Small pages, so that short tests need several.
const EVENTS_PER_PAGE: usize = 3;
const SUMMARIES_PER_PAGE: usize = 70;

struct StoredChat {
    conversation: Conversation,
    summary: ConversationSummary,
    events: Vec<Event>,
}

#[derive(Default)]
pub(super) struct FakeSessions {
    chats: Mutex<BTreeMap<ConversationId, StoredChat>>,
    pub(super) is_away: AtomicBool,
}

pub(super) fn test_site_id() -> SiteId {
    "shop".parse().unwrap()
}

fn visitor_origin() -> Origin {
    let (site, role) = (test_site_id(), UserRole::Visitor);
    Origin::Client(Principal { site, role, id: Uuid::max(), name: "".into(), is_bot: false })
}

impl FakeSessions {
    pub(super) fn start_chat(&self, now: Timestamp) -> HeadNotice {
        let id = ConversationId::from_uuid(Uuid::now_v7());
        let start = Command::Start(StartRequest {
            queue: "general".parse().unwrap(),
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
        let (conversation, applied) =
            Conversation::start_conversation(id, &visitor_origin(), &start, now).unwrap();
        let chat =
            StoredChat { summary: conversation.summary(), conversation, events: applied.events };
        let head = chat.summary.head_seq;
        self.chats.lock().insert(id, chat);
        HeadNotice { conversation: id, head, changes_summary: true }
    }

    pub(super) fn send_message(&self, id: ConversationId, now: Timestamp) -> HeadNotice {
        let send = Command::Send {
            client_msg_id: Uuid::now_v7().to_string().parse().unwrap(),
            text: "Hello".into(),
            attachments: Vec::new(),
            previous_message: None,
        };
        self.apply_command(id, &send, now)
    }

    pub(super) fn apply_command(
        &self,
        id: ConversationId,
        command: &Command,
        now: Timestamp,
    ) -> HeadNotice {
        let mut chats = self.chats.lock();
        let chat = chats.get_mut(&id).unwrap();
        let is_erasure = matches!(command, Command::Erase { .. });
        let origin = if is_erasure { Origin::System } else { visitor_origin() };
        chat.events.extend(chat.conversation.apply_command(&origin, command, now).unwrap().events);
        let changes_summary = !matches!(command, Command::Send { .. });
        if changes_summary {
            chat.summary = chat.conversation.summary();
        }
        HeadNotice { conversation: id, head: chat.events.last().unwrap().seq, changes_summary }
    }

    fn check_available(&self) -> Result<(), ApiError> {
        match self.is_away.load(Ordering::Relaxed) {
            true => Err(ApiError::unavailable("sessions is away")),
            false => Ok(()),
        }
    }
}

#[async_trait]
impl ConversationOwner for FakeSessions {
    fn submit_command(&self, _: CommandEnvelope) -> CommandReplyFuture {
        CommandReplyFuture::from_future(async { Err(ApiError::Unimplemented("submit".into())) })
    }

    async fn attach_gateway(
        &self,
        _: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        Err(ApiError::Unimplemented("attach_gateway".into()))
    }

    async fn detach_gateway(&self, _: &NodeId, _: ConversationId) {}

    async fn read_event_page(&self, _: EventPageQuery) -> Result<EventPage, ApiError> {
        Err(ApiError::Unimplemented("read_event_page".into()))
    }

    fn send_hint_to_gateways(&self, _: ConversationId, _: bool, _: Bytes) {}
}

#[async_trait]
impl Sessions for FakeSessions {
    async fn list_changed_conversation_summaries(
        &self,
        site: Option<SiteId>,
        from: ConversationPageStart,
        _: u32,
    ) -> Result<ConversationSummaryPage, ApiError> {
        self.check_available()?;
        let mut summaries: Vec<_> = self.chats.lock().values().map(|c| c.summary.clone()).collect();
        summaries.retain(|s| site.is_some() || s.phase.is_live());
        summaries.retain(|s| (s.last_event_at, Some(s.id)) > (from.changed_since, from.after_id));
        summaries.sort_by_key(|summary| (summary.last_event_at, summary.id));
        summaries.truncate(SUMMARIES_PER_PAGE);
        let next_page = summaries.get(SUMMARIES_PER_PAGE - 1).map(|last| ConversationPageStart {
            changed_since: last.last_event_at,
            after_id: Some(last.id),
        });
        Ok(ConversationSummaryPage { summaries, next_page })
    }

    async fn follow_event_page(
        &self,
        conversation: ConversationId,
        after: Seq,
    ) -> Result<FollowedEventPage, ApiError> {
        self.check_available()?;
        let chats = self.chats.lock();
        let chat = &chats[&conversation];
        let later = &chat.events[after.get() as usize..];
        let to_wire = |event: &Event| FollowedEvent {
            previous_public_seq: event.previous_public_seq,
            event: event_to_proto(event),
        };
        Ok(FollowedEventPage {
            summary: chat.summary.clone(),
            events: later.iter().take(EVENTS_PER_PAGE).map(to_wire).collect(),
            has_more: later.len() > EVENTS_PER_PAGE,
        })
    }

    async fn read_stored_heads(&self, ids: Vec<ConversationId>) -> Result<Vec<Seq>, ApiError> {
        self.check_available()?;
        let chats = self.chats.lock();
        Ok(ids.iter().map(|id| Seq::new(chats[id].events.len() as u32)).collect())
    }
}
