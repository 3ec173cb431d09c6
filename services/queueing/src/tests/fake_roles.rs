//! Implements the other roles' traits, as far as queueing uses them.

use super::fixture::{QueueingFixture, queue_id, site_id};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_core::conversation::{Conversation, ConversationSummary};
use frontdesk_core::ids::{AgentId, AttachmentId, CalendarId, ConversationId, NodeId, SiteId};
use frontdesk_core::presence::{AgentKey, AgentView, PresenceAction, PresenceReply};
use frontdesk_core::principal::Principal;
use frontdesk_core::site::opening_hours::OpeningHours;
use frontdesk_core::statistics::ConversationRecord;
use frontdesk_core::tickets::{TicketFilter, TicketPosition};
use frontdesk_core::time::Millis;
use frontdesk_proto::v1::{ServerFrame, server_frame::Frame};
use frontdesk_rpc::TicketPage;
use frontdesk_rpc::*;
use prost::Message as _;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::broadcast;

#[async_trait]
impl ConversationOwner for QueueingFixture {
    fn submit_command(&self, envelope: CommandEnvelope) -> CommandReplyFuture {
        let now = self.now();
        let mut state = self.lock_state();
        if state.is_unavailable {
            return CommandReplyFuture::from_future(async { Err(ApiError::unavailable("test")) });
        }
        let conversation = state.conversations.get_mut(&envelope.conversation).unwrap();
        let step = conversation.apply_command(&envelope.origin, &envelope.command, now).unwrap();
        CommandReplyFuture::from_future(async move { Ok(step.outcome) })
    }

    async fn attach_gateway(
        &self,
        _: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        unreachable!("queueing attaches no gateways")
    }

    async fn detach_gateway(&self, _: &NodeId, _: ConversationId) {}

    async fn read_event_page(&self, _: EventPageQuery) -> Result<EventPage, ApiError> {
        unreachable!("queueing reads no history")
    }

    fn send_hint_to_gateways(
        &self,
        conversation: ConversationId,
        staff_only: bool,
        encoded_frame: Bytes,
    ) {
        let Some(Frame::QueuePosition(push)) = ServerFrame::decode(encoded_frame).unwrap().frame
        else {
            panic!("queueing sends only queue positions")
        };
        assert!(!staff_only);
        assert_eq!(push.conversation_id, conversation.to_string());
        self.lock_state().hints.push(push);
    }
}

#[async_trait]
impl Sessions for QueueingFixture {
    async fn read_conversation_summary(
        &self,
        conversation: ConversationId,
        _: Option<Principal>,
    ) -> Result<ConversationSummary, ApiError> {
        let mut state = self.lock_state();
        if state.is_unavailable {
            return Err(ApiError::unavailable("test"));
        }
        state.summary_requests += 1;
        let summary = state.conversations.get(&conversation).map(Conversation::summary);
        let mut summary = summary.ok_or_else(|| ApiError::NotFound("conversation".into()))?;
        summary.alarm_tracker.visitor_connection = state.visitor_connection;
        Ok(summary)
    }

    async fn list_conversation_summaries(
        &self,
        _: Option<SiteId>,
        _: ConversationFilter,
        _: u32,
    ) -> Result<Vec<ConversationSummary>, ApiError> {
        unreachable!("queueing lists no conversations by filter")
    }

    /// Pages of two conversations, so that there are several pages.
    async fn list_changed_conversation_summaries(
        &self,
        site: Option<SiteId>,
        from: ConversationPageStart,
        _: u32,
    ) -> Result<ConversationSummaryPage, ApiError> {
        let state = self.lock_state();
        if state.is_unavailable {
            return Err(ApiError::unavailable("test"));
        }
        let mut listed: Vec<_> = state.conversations.values().map(Conversation::summary).collect();
        listed.retain(|s| site.is_some() || s.phase.is_live());
        listed.retain(|s| (s.last_event_at, Some(s.id)) > (from.changed_since, from.after_id));
        listed.sort_by_key(|s| (s.last_event_at, s.id));
        let has_more = listed.len() > 2;
        listed.truncate(2);
        let next = listed.last().map(|s| ConversationPageStart {
            changed_since: s.last_event_at,
            after_id: Some(s.id),
        });
        Ok(ConversationSummaryPage { summaries: listed, next_page: next.filter(|_| has_more) })
    }

    /// Pages of two conversations, so that there are several pages.
    async fn list_tickets(
        &self,
        filter: &TicketFilter,
        after: Option<TicketPosition>,
        _: u32,
    ) -> Result<TicketPage, ApiError> {
        let state = self.lock_state();
        let mut summaries: Vec<_> =
            state.conversations.values().map(Conversation::summary).collect();
        summaries.retain(|summary| filter.position_of(summary) > after);
        summaries.sort_by_key(|summary| filter.position_of(summary));
        summaries.truncate(2);
        let next_page = summaries.get(1).and_then(|last| filter.position_of(last));
        Ok(TicketPage { summaries, next_page })
    }

    async fn list_statistics_records(
        &self,
        _: &SiteId,
        from: ConversationPageStart,
        _: u32,
    ) -> Result<StatisticsRecordPage, ApiError> {
        let records = self.lock_state().records.clone();
        let changed = |record: &ConversationRecord| {
            let ended = record.episodes.last().and_then(|episode| episode.ended);
            ended.is_some_and(|(at, _)| at >= from.changed_since)
        };
        let records = records.into_iter().filter(changed).collect();
        Ok(StatisticsRecordPage { records, next_page: None })
    }
}

#[async_trait]
impl PresenceBackend for QueueingFixture {
    async fn propose_action(&self, _: PresenceAction) -> Result<PresenceReply, ApiError> {
        unreachable!("queueing sends no presence commands")
    }
    async fn find_agent_view(&self, _: AgentKey) -> Result<Option<AgentView>, ApiError> {
        Ok(None)
    }
    async fn list_agent_views(&self, _: Option<&SiteId>) -> Result<Vec<Arc<AgentView>>, ApiError> {
        Ok(self.lock_state().agents.clone())
    }
    fn subscribe_agent_changes(&self) -> broadcast::Receiver<PresenceChange> {
        self.agent_changes.subscribe()
    }
}

#[async_trait]
impl Desk for QueueingFixture {
    async fn find_site_by_widget_key(&self, _: &str) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        Ok(None)
    }
    async fn find_site_config(&self, name: &SiteId) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        Ok(self.list_site_configs().await?.into_iter().find(|s| s.id == *name))
    }
    async fn list_site_configs(&self) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        let state = self.lock_state();
        let calendar = "office".parse().unwrap();
        let calendars = state.opening_hours.clone().map(|hours| (calendar, Arc::new(hours)));
        let calendars: BTreeMap<CalendarId, Arc<OpeningHours>> = calendars.into_iter().collect();
        let sales = QueueConfig {
            priority_minutes: state.priority_minutes,
            limits: state.limits.clone(),
            alarms: state.alarm_rules.clone(),
            answer_within: Some(Millis::from_secs(60)),
            return_transfer_after: state.return_transfer_after,
            hours: calendars.keys().next().cloned(),
            ..QueueConfig::queue_with_defaults(queue_id("sales"))
        };
        let return_transfer_after = state.return_transfer_after;
        let night = QueueConfig {
            return_transfer_after,
            ..QueueConfig::queue_with_defaults(queue_id("night"))
        };
        Ok(vec![Arc::new(SiteConfig {
            id: site_id(),
            default_queue: queue_id("sales"),
            queues: vec![sales, night],
            calendars,
            ..SiteConfig::default()
        })])
    }
    async fn sign_in_with_password(&self, _: PasswordSignIn) -> Result<AgentAccount, ApiError> {
        unreachable!("queueing checks no sign-ins")
    }
    async fn find_agent_account(
        &self,
        _: &SiteId,
        _: AgentId,
    ) -> Result<Option<Arc<AgentAccount>>, ApiError> {
        Ok(None)
    }
    async fn add_attachment_record(&self, _: AttachmentRecord) -> Result<(), ApiError> {
        unreachable!("queueing stores no files")
    }
    async fn find_attachment_record(
        &self,
        _: &SiteId,
        _: AttachmentId,
    ) -> Result<Option<AttachmentRecord>, ApiError> {
        Ok(None)
    }
}
