//! The calls that the fake `sessions` answers.

use crate::FakeSessions;
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_conversation::access::{ReadAuthority, SystemRight};
use frontdesk_conversation::commit_log::{LogPage, LogPosition};
use frontdesk_conversation::conversation_record::RecordBuilder;
use frontdesk_conversation::customer_inbox::{InboxPosition, InboxWatchList, StoredInbox};
use frontdesk_conversation::erasure::{ErasedDataRemnants, PendingErasure};
use frontdesk_conversation::{
    Command, CommandEnvelope, ConversationOpening, ConversationSummary, Event, TimerFilter,
    TimerPosition, may_open_conversation,
};
use frontdesk_conversation_proto::{encode_event, event_to_proto};
use frontdesk_conversation_rpc::api::command_reply::CommandReplyFuture;
use frontdesk_conversation_rpc::api::sessions::{
    ConversationFilter, ConversationOwner, ConversationPageStart, ConversationSummaryPage,
    EventPage, EventPageEntry, EventPageQuery, FollowedEvent, FollowedEventPage,
    GatewayAttachReply, GatewayAttachRequest, HintReaders, ScannedEventPage, Sessions,
    StatisticsRecordPage, TimerPage,
};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, NodeId, Seq, SiteId, VisitorId};
use frontdesk_core::principal::{Audience, Origin, Principal, UserRole};
use frontdesk_proto::ApiError;
use frontdesk_proto::v1::ServerFrame;
use prost::Message as _;
use std::cmp::Reverse;
use tokio::sync::broadcast;

fn is_selected(summary: &ConversationSummary, filter: &ConversationFilter) -> bool {
    match filter {
        ConversationFilter::OfVisitor(visitor) => summary.visitor.id == visitor.as_uuid(),
        ConversationFilter::OfAgent { agent, .. } => summary.working_agent() == Some(*agent),
        ConversationFilter::WithIds(ids) => ids.contains(&summary.id),
        ConversationFilter::AllOfSite => true,
    }
}

impl FakeSessions {
    /// Counts a call that changes nothing, and lets it fail.
    async fn admit(&self, call: &'static str) -> Result<(), ApiError> {
        self.calls.answer("sessions", call, || Ok(())).await
    }

    fn find_visible_summary(
        &self,
        id: ConversationId,
        reader: Option<&Principal>,
    ) -> Result<ConversationSummary, ApiError> {
        let summary =
            self.conversations.lock().get(&id).map(|stored| stored.conversation.summary());
        let is_visible = |s: &ConversationSummary| {
            reader.is_none_or(|r| {
                r.site == s.site
                    && (r.role != UserRole::Visitor || r.id == s.visitor.id)
                    && (s.phase.is_live() || s.is_within_limits_of(r))
            })
        };
        summary.filter(is_visible).ok_or_else(|| ApiError::NotFound("conversation".into()))
    }

    fn list(&self, is_wanted: impl Fn(&ConversationSummary) -> bool) -> Vec<ConversationSummary> {
        let conversations = self.conversations.lock();
        conversations
            .values()
            .map(|stored| &stored.listed_summary)
            .filter(|s| is_wanted(s))
            .cloned()
            .collect()
    }

    /// Cuts a list to one page. Returns the page's last entry if more follow.
    fn cut_to_page<'a, T>(&self, list: &'a mut Vec<T>) -> Option<&'a T> {
        let length = *self.page_length.lock();
        let has_more = list.len() > length;
        list.truncate(length);
        list.last().filter(|_| has_more)
    }

    fn page_of_changes(
        &self,
        from: ConversationPageStart,
        is_wanted: impl Fn(&ConversationSummary) -> bool,
    ) -> ConversationSummaryPage {
        let position = |s: &ConversationSummary| (s.last_event_at, Some(s.id));
        let mut summaries =
            self.list(|s| is_wanted(s) && position(s) > (from.changed_since, from.after_id));
        summaries.sort_by_key(position);
        let last = self.cut_to_page(&mut summaries).map(position);
        let next_page =
            last.map(|(changed_since, after_id)| ConversationPageStart { changed_since, after_id });
        ConversationSummaryPage { summaries, next_page }
    }

    fn visible_events(&self, id: ConversationId, audience: Audience, after: Seq) -> Vec<Event> {
        let mut events = self.events(id);
        events.retain(|event| event.seq > after && audience.may_see_event(event.body.audience()));
        events
    }
}

#[async_trait]
impl ConversationOwner for FakeSessions {
    fn submit_command(&self, envelope: CommandEnvelope) -> CommandReplyFuture {
        let apply =
            || self.apply_command(envelope.conversation, &envelope.origin, &envelope.command);
        CommandReplyFuture::from_future(self.calls.answer("sessions", "submit_command", apply))
    }

    async fn attach_gateway(
        &self,
        request: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        self.admit("attach_gateway").await?;
        let id = request.conversation;
        let reader = Some(&request.principal);
        let summary = self.find_visible_summary(id, reader)?;
        let audience = request.principal.audience();
        let visible_head =
            if audience == Audience::Public { summary.public_head_seq } else { summary.head_seq };
        if request.cursor > visible_head {
            return Err(ApiError::InvalidArgument("the cursor is beyond the head".into()));
        }
        self.conversations.lock().get_mut(&id).unwrap().gateways.insert(request.gateway);
        Ok(GatewayAttachReply { summary, audience, visible_head, first_page: None })
    }

    async fn detach_gateway(&self, gateway: &NodeId, id: ConversationId) {
        if let Some(stored) = self.conversations.lock().get_mut(&id) {
            stored.gateways.remove(gateway);
        }
    }

    async fn notify_visitor_left(&self, _: &NodeId, _: ConversationId) {}

    async fn read_event_page(&self, query: EventPageQuery) -> Result<EventPage, ApiError> {
        self.admit("read_event_page").await?;
        let id = query.conversation;
        let reader = query.authority.caller();
        let bound = query.exclusive_start;
        self.find_visible_summary(id, reader)?;

        let audience = query.authority.audience();
        let limit = query.limit as usize;
        let mut events = self.visible_events(id, audience, Seq::ZERO);
        events.retain(|event| match query.backwards {
            true => bound == Seq::ZERO || event.seq < bound,
            false => event.seq > bound,
        });

        let skipped = if query.backwards { events.len().saturating_sub(limit) } else { 0 };
        let page = events.iter().skip(skipped).take(limit).map(|event| EventPageEntry {
            seq: event.seq,
            previous_seq: event.previous_visible_seq(audience),
            encoded_event: encode_event(event),
        });
        let has_more = events.len() > limit;
        Ok(EventPage { events: page.collect(), has_more, ..Default::default() })
    }

    fn send_hint_to_gateways(
        &self,
        id: ConversationId,
        readers: HintReaders,
        encoded_frame: Bytes,
    ) {
        let frame = ServerFrame::decode(encoded_frame).unwrap().frame.unwrap();
        self.hints.lock().push((id, readers != HintReaders::Everyone, frame));
    }

    fn subscribe_shard_owner_changes(&self) -> broadcast::Receiver<ShardId> {
        self.owner_changes.subscribe()
    }
}

#[async_trait]
impl Sessions for FakeSessions {
    async fn apply_system_command(
        &self,
        conversation: ConversationId,
        command: &Command,
    ) -> Result<ConversationSummary, ApiError> {
        let apply = || {
            self.apply_command(conversation, &Origin::System, command)?;
            Ok(self.summary(conversation))
        };
        self.calls.answer("sessions", "apply_system_command", apply).await
    }

    async fn read_conversation_summary(
        &self,
        id: ConversationId,
        authority: ReadAuthority,
    ) -> Result<ConversationSummary, ApiError> {
        self.admit("read_conversation_summary").await?;
        let mut summary = self.find_visible_summary(id, authority.caller())?;
        summary.alarm_tracker.visitor_connection = *self.visitor_connection.lock();
        Ok(summary)
    }

    async fn list_conversation_summaries(
        &self,
        site: SiteId,
        filter: ConversationFilter,
        limit: u32,
        _: SystemRight,
    ) -> Result<Vec<ConversationSummary>, ApiError> {
        self.admit("list_conversation_summaries").await?;
        let mut list = self.summaries();
        list.retain(|s| s.site == site && is_selected(s, &filter));
        list.sort_by_key(|summary| Reverse((summary.last_event_at, summary.id)));
        list.truncate((limit as usize).min(*self.page_length.lock()));
        Ok(list)
    }

    async fn list_changed_conversation_summaries(
        &self,
        site: Option<SiteId>,
        from: ConversationPageStart,
        _: u32,
        _: SystemRight,
    ) -> Result<ConversationSummaryPage, ApiError> {
        self.admit("list_changed_conversation_summaries").await?;
        Ok(self.page_of_changes(from, |s| {
            site.as_ref().map_or(s.phase.is_live(), |site| s.site == *site)
        }))
    }

    async fn list_visitor_conversation_summaries(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        from: ConversationPageStart,
        _: u32,
        _: SystemRight,
    ) -> Result<ConversationSummaryPage, ApiError> {
        self.admit("list_visitor_conversation_summaries").await?;
        Ok(self.page_of_changes(from, |s| s.site == *site && s.visitor.id == visitor.as_uuid()))
    }

    async fn read_stored_inbox(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        _: Option<InboxPosition>,
        _: u32,
    ) -> Result<StoredInbox, ApiError> {
        self.admit("read_stored_inbox").await?;
        let own = self.list(|s| s.site == *site && s.visitor.id == visitor.as_uuid());
        Ok(StoredInbox { unsettled: own.iter().map(|s| s.id).collect(), ..StoredInbox::default() })
    }

    async fn watch_customer_inboxes(&self, _: &InboxWatchList) -> Result<(), ApiError> {
        self.admit("watch_customer_inboxes").await
    }

    async fn list_timers(
        &self,
        filter: &TimerFilter,
        after: Option<TimerPosition>,
        _: u32,
    ) -> Result<TimerPage, ApiError> {
        self.admit("list_timers").await?;
        let mut summaries = self.list(|summary| filter.position_of(summary) > after);
        summaries.sort_by_key(|summary| filter.position_of(summary));
        let next_page = self.cut_to_page(&mut summaries).and_then(|last| filter.position_of(last));
        Ok(TimerPage { summaries, next_page })
    }

    async fn begin_conversation_opening(
        &self,
        opening: &ConversationOpening,
    ) -> Result<(), ApiError> {
        self.admit("begin_conversation_opening").await?;
        let open = self.list(|s| s.visitor.id == opening.visitor.as_uuid() && s.phase.is_live());
        match may_open_conversation(opening.conversation, open.iter().map(|summary| summary.id)) {
            true => Ok(()),
            false => Err(ApiError::InvalidState("too many open conversations".into())),
        }
    }

    async fn end_conversation_opening(&self, _: &ConversationOpening) -> Result<(), ApiError> {
        self.admit("end_conversation_opening").await
    }

    async fn list_statistics_records(
        &self,
        site: &SiteId,
        from: ConversationPageStart,
        _: u32,
        _: bool,
    ) -> Result<StatisticsRecordPage, ApiError> {
        self.admit("list_statistics_records").await?;
        let page = self.page_of_changes(from, |summary| summary.site == *site);
        let records = page.summaries.iter().map(|summary| {
            let mut builder = RecordBuilder::new(summary.id);
            self.events(summary.id).iter().for_each(|event| builder.apply_event(event));
            builder.into_record()
        });
        Ok(StatisticsRecordPage { records: records.collect(), next_page: page.next_page })
    }

    async fn scan_event_page(
        &self,
        id: ConversationId,
        audience: Audience,
        after: Seq,
        _: SystemRight,
    ) -> Result<ScannedEventPage, ApiError> {
        self.admit("scan_event_page").await?;
        let mut events = self.visible_events(id, audience, after);
        let next_page = self.cut_to_page(&mut events).map(|last| last.seq);
        Ok(ScannedEventPage { events: events.iter().map(event_to_proto).collect(), next_page })
    }

    async fn follow_event_page(
        &self,
        id: ConversationId,
        after: Seq,
        _: SystemRight,
    ) -> Result<FollowedEventPage, ApiError> {
        self.admit("follow_event_page").await?;
        self.find_visible_summary(id, None)?;
        let mut events = self.visible_events(id, Audience::Internal, after);
        let has_more = self.cut_to_page(&mut events).is_some();
        let events = events.iter().map(|event| FollowedEvent {
            previous_public_seq: event.previous_public_seq,
            event: event_to_proto(event),
        });
        let summary = self.conversations.lock()[&id].listed_summary.clone();
        Ok(FollowedEventPage { summary, events: events.collect(), has_more })
    }

    async fn follow_event_pages(
        &self,
        starts: Vec<(ConversationId, Seq)>,
        _: SystemRight,
    ) -> Result<Vec<Option<FollowedEventPage>>, ApiError> {
        Ok(vec![None; starts.len()])
    }

    async fn read_stored_heads(&self, ids: Vec<ConversationId>) -> Result<Vec<Seq>, ApiError> {
        self.admit("read_stored_heads").await?;
        let conversations = self.conversations.lock();
        let head = |id: &ConversationId| {
            conversations.get(id).map_or(Seq::ZERO, |c| c.conversation.head_seq())
        };
        Ok(ids.iter().map(head).collect())
    }

    async fn read_commit_log(&self, after: &LogPosition) -> Result<LogPage, ApiError> {
        self.admit("read_commit_log").await?;
        let page_length = *self.page_length.lock();
        Ok(self.commit_log.lock().read_page(after, page_length))
    }

    async fn add_pending_erasures(&self, erasures: Vec<PendingErasure>) -> Result<(), ApiError> {
        let add = || {
            for erasure in erasures {
                self.pending_erasures.lock().entry(erasure.conversation).or_insert(erasure);
            }
            Ok(())
        };
        self.calls.answer("sessions", "add_pending_erasures", add).await
    }

    async fn list_pending_erasures(
        &self,
        after: Option<ConversationId>,
        limit: u32,
    ) -> Result<Vec<PendingErasure>, ApiError> {
        self.admit("list_pending_erasures").await?;
        let pending = self.pending_erasures.lock();
        let later = pending.values().filter(|erasure| Some(erasure.conversation) > after);
        Ok(later.take(limit as usize).cloned().collect())
    }

    /// Erases one event at a time.
    async fn erase_next_events(
        &self,
        id: ConversationId,
        after: Seq,
    ) -> Result<Option<Seq>, ApiError> {
        let erase = || {
            if self.damaged_conversations.lock().contains(&id) {
                return Err(ApiError::Internal("damaged".into()));
            }
            let mut conversations = self.conversations.lock();
            let events = &mut conversations.get_mut(&id).unwrap().events;
            Ok(events.get_mut(after.get() as usize).map(|event| {
                *event = event.clone().with_content_erased();
                event.seq
            }))
        };
        self.calls.answer("sessions", "erase_next_events", erase).await
    }

    async fn erase_removed_message(&self, id: ConversationId, seq: Seq) -> Result<(), ApiError> {
        self.admit("erase_removed_message").await?;

        let mut conversations = self.conversations.lock();
        let mut events = conversations.get_mut(&id).into_iter().flat_map(|one| &mut one.events);
        if let Some(event) = events.find(|event| event.seq == seq) {
            *event = event.clone().with_message_removed();
        }
        Ok(())
    }

    async fn delete_erased_conversations(
        &self,
        mut ids: Vec<ConversationId>,
    ) -> Result<Vec<ConversationId>, ApiError> {
        self.admit("delete_erased_conversations").await?;
        let pending = self.pending_erasures.lock();
        let mut conversations = self.conversations.lock();
        conversations.retain(|id, stored| {
            !ids.contains(id) || pending.contains_key(id) || !stored.conversation.is_erased()
        });
        ids.retain(|id| conversations.contains_key(id));
        Ok(ids)
    }

    async fn finish_erasures(
        &self,
        ids: Vec<ConversationId>,
    ) -> Result<ErasedDataRemnants, ApiError> {
        let finish = || {
            self.pending_erasures.lock().retain(|id, _| !ids.contains(id));
            Ok(ErasedDataRemnants::None)
        };
        self.calls.answer("sessions", "finish_erasures", finish).await
    }
}
