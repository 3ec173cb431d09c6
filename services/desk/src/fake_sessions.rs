//! Conversations in memory for tests, with the actual rules of `core`.

use crate::tests::demo_site_id;
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::conversation::{
    Command, CommandOutcome, ContactDetails, Conversation, ConversationSummary, Event, StartRequest,
};
use frontdesk_core::ids::{ConversationId, NodeId, Seq, SiteId, VisitorId};
use frontdesk_core::principal::{Audience, Origin, Principal, UserRole};
use frontdesk_core::site::privacy::{ErasedDataRemnants, PendingErasure};
use frontdesk_core::statistics::RecordBuilder;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::convert::event_to_proto;
use frontdesk_rpc::{
    ApiError, Clock, CommandEnvelope, CommandReplyFuture, ConversationFilter, ConversationOwner,
    ConversationPageStart, ConversationSummaryPage, EventPage, EventPageQuery, GatewayAttachReply,
    GatewayAttachRequest, ScannedEventPage, Sessions, StatisticsRecordPage,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use uuid::Uuid;

/// In milliseconds. Tests set the time.
#[derive(Default)]
pub(crate) struct TestClock(pub(crate) AtomicU64);

impl Clock for TestClock {
    fn now(&self) -> Timestamp {
        Timestamp::from_millis(self.0.load(Ordering::Relaxed))
    }
}

#[derive(Default)]
pub(crate) struct FakeSessions {
    pub(crate) clock: Arc<TestClock>,
    conversations: Mutex<BTreeMap<ConversationId, (Conversation, Vec<Event>)>>,
    pub(crate) pending_erasures: Mutex<BTreeMap<ConversationId, PendingErasure>>,
    /// Conversations whose events cannot be erased.
    pub(crate) damaged_conversations: Mutex<BTreeSet<ConversationId>>,
}

impl FakeSessions {
    pub(crate) fn start_conversation(&self, visitor: VisitorId, email: &str) -> ConversationId {
        self.start_conversation_with(visitor, |start| {
            start.attributes.insert("email".into(), email.into());
        })
    }

    pub(crate) fn start_conversation_with(
        &self,
        visitor: VisitorId,
        adapt: impl FnOnce(&mut StartRequest),
    ) -> ConversationId {
        let id = ConversationId::from_uuid(Uuid::now_v7());
        let mut start = StartRequest {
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
        };
        adapt(&mut start);
        self.apply_visitor_command(id, visitor, &Command::Start(start));
        id
    }

    /// The visitor leaves a contact address.
    pub(crate) fn provide_contact_email(
        &self,
        id: ConversationId,
        visitor: VisitorId,
        email: &str,
    ) {
        let contact =
            ContactDetails { email: email.into(), phone: "".into(), text: "call me".into() };
        self.apply_visitor_command(id, visitor, &Command::ProvideContact(contact));
    }

    pub(crate) fn close_conversation(&self, id: ConversationId, visitor: VisitorId) {
        self.apply_visitor_command(id, visitor, &Command::Close);
    }

    pub(crate) fn rate_conversation(&self, id: ConversationId, visitor: VisitorId) {
        self.apply_visitor_command(id, visitor, &Command::Rate { score: 5, comment: "".into() });
    }

    fn apply_visitor_command(&self, id: ConversationId, visitor: VisitorId, command: &Command) {
        let (role, name) = (UserRole::Visitor, Arc::from(""));
        let principal =
            Principal { site: demo_site_id(), role, id: visitor.as_uuid(), name, is_bot: false };
        self.apply_command(id, &Origin::Client(principal), command).unwrap();
    }

    fn apply_command(
        &self,
        id: ConversationId,
        origin: &Origin,
        command: &Command,
    ) -> Result<CommandOutcome, ApiError> {
        let mut conversations = self.conversations.lock().unwrap();
        let now = self.clock.now();
        if let Some((conversation, events)) = conversations.get_mut(&id) {
            let applied = conversation.apply_command(origin, command, now)?;
            events.extend(applied.events);
            return Ok(applied.outcome);
        }
        let (conversation, applied) = Conversation::start_conversation(id, origin, command, now)?;
        conversations.insert(id, (conversation, applied.events));
        Ok(applied.outcome)
    }

    pub(crate) fn conversation_events(&self, id: ConversationId) -> Vec<Event> {
        self.conversations.lock().unwrap()[&id].1.clone()
    }

    /// Conversations from a place on, longest unchanged first.
    fn conversations_changed_since(
        &self,
        page_start: ConversationPageStart,
    ) -> Vec<ConversationSummary> {
        let conversations = self.conversations.lock().unwrap();
        let all = conversations.values().map(|(conversation, _)| conversation.summary());
        let is_after = |s: &ConversationSummary| {
            s.last_event_at > page_start.changed_since
                || s.last_event_at == page_start.changed_since && Some(s.id) > page_start.after_id
        };
        let mut found: Vec<_> = all.filter(is_after).collect();
        found.sort_by_key(|summary| (summary.last_event_at, summary.id));
        found
    }
}

#[async_trait]
impl ConversationOwner for FakeSessions {
    fn submit_command(&self, envelope: CommandEnvelope) -> CommandReplyFuture {
        let outcome =
            self.apply_command(envelope.conversation, &envelope.origin, &envelope.command);
        CommandReplyFuture::from_future(std::future::ready(outcome))
    }

    async fn attach_gateway(
        &self,
        _: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        Err(ApiError::Unimplemented("attach".into()))
    }

    async fn detach_gateway(&self, _: &NodeId, _: ConversationId) {}

    async fn read_event_page(&self, _: EventPageQuery) -> Result<EventPage, ApiError> {
        Err(ApiError::Unimplemented("read_event_page".into()))
    }

    fn send_hint_to_gateways(&self, _: ConversationId, _: bool, _: Bytes) {}
}

/// Ends a page after two conversations, as if they were large.
fn cut_short_page(mut summaries: Vec<ConversationSummary>) -> ConversationSummaryPage {
    let has_more = summaries.len() > 2;
    summaries.truncate(2);
    let next_page = summaries.last().filter(|_| has_more).map(|last| ConversationPageStart {
        changed_since: last.last_event_at,
        after_id: Some(last.id),
    });
    ConversationSummaryPage { summaries, next_page }
}

#[async_trait]
impl Sessions for FakeSessions {
    async fn list_changed_conversation_summaries(
        &self,
        _: Option<SiteId>,
        page_start: ConversationPageStart,
        _: u32,
    ) -> Result<ConversationSummaryPage, ApiError> {
        Ok(cut_short_page(self.conversations_changed_since(page_start)))
    }

    /// The newest two, as if they were large.
    async fn list_conversation_summaries(
        &self,
        _: Option<SiteId>,
        _: ConversationFilter,
        _: u32,
    ) -> Result<Vec<ConversationSummary>, ApiError> {
        let start = ConversationPageStart { changed_since: Timestamp::ZERO, after_id: None };
        Ok(self.conversations_changed_since(start).into_iter().rev().take(2).collect())
    }

    async fn list_visitor_conversation_summaries(
        &self,
        _: &SiteId,
        visitor: VisitorId,
        page_start: ConversationPageStart,
        _: u32,
    ) -> Result<ConversationSummaryPage, ApiError> {
        let mut found = self.conversations_changed_since(page_start);
        found.retain(|summary| summary.visitor.id == visitor.as_uuid());
        Ok(cut_short_page(found))
    }

    /// Returns one event at a time.
    async fn scan_event_page(
        &self,
        id: ConversationId,
        _: Audience,
        after: Seq,
    ) -> Result<ScannedEventPage, ApiError> {
        let next = self.conversation_events(id).into_iter().find(|event| event.seq > after);
        let events = next.iter().map(event_to_proto).collect();
        Ok(ScannedEventPage { events, next_page: next.map(|event| event.seq) })
    }

    async fn add_pending_erasures(&self, erasures: Vec<PendingErasure>) -> Result<(), ApiError> {
        let mut pending = self.pending_erasures.lock().unwrap();
        for erasure in erasures {
            pending.entry(erasure.conversation).or_insert(erasure);
        }
        Ok(())
    }

    async fn list_pending_erasures(
        &self,
        after: Option<ConversationId>,
        limit: u32,
    ) -> Result<Vec<PendingErasure>, ApiError> {
        let pending = self.pending_erasures.lock().unwrap();
        let later = pending.values().filter(|erasure| Some(erasure.conversation) > after);
        Ok(later.take(limit as usize).cloned().collect())
    }

    /// Erases one event at a time.
    async fn erase_next_events(
        &self,
        id: ConversationId,
        after: Seq,
    ) -> Result<Option<Seq>, ApiError> {
        if self.damaged_conversations.lock().unwrap().contains(&id) {
            return Err(ApiError::Internal("damaged".into()));
        }
        let mut conversations = self.conversations.lock().unwrap();
        let events = &mut conversations.get_mut(&id).unwrap().1;
        Ok(events.get_mut(after.get() as usize).map(|event| {
            *event = event.clone().with_content_erased();
            event.seq
        }))
    }

    async fn finish_erasures(
        &self,
        conversations: Vec<ConversationId>,
    ) -> Result<ErasedDataRemnants, ApiError> {
        self.pending_erasures.lock().unwrap().retain(|id, _| !conversations.contains(id));
        Ok(ErasedDataRemnants::None)
    }

    /// Returns two at a time, so that there are several pages.
    async fn list_statistics_records(
        &self,
        _: &SiteId,
        page_start: ConversationPageStart,
        _: u32,
    ) -> Result<StatisticsRecordPage, ApiError> {
        let ConversationSummaryPage { summaries: found, next_page: next } =
            cut_short_page(self.conversations_changed_since(page_start));
        let records = found.iter().map(|summary| {
            let mut builder = RecordBuilder::new(summary.id);
            self.conversation_events(summary.id)
                .iter()
                .for_each(|event| builder.apply_event(event));
            builder.into_record()
        });
        Ok(StatisticsRecordPage { records: records.collect(), next_page: next })
    }
}
