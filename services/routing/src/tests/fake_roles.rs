//! Implements the other roles' traits, as far as routing uses them.

use super::fixture::{RoutingFixture, site_id};
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_bus::{Bus, PublishOutcome, Subscription};
use frontdesk_core::conversation::{Conversation, ConversationSummary};
use frontdesk_core::ids::{AgentId, AttachmentId, ConversationId, NodeId, QueueId, SiteId};
use frontdesk_core::presence::{AgentKey, AgentView, PresenceAction, PresenceReply};
use frontdesk_core::principal::Principal;
use frontdesk_core::queue::WaitingConversation;
use frontdesk_proto::internal::{DeliveryBatch, delivery::Kind};
use frontdesk_rpc::*;
use prost::Message as _;
use std::sync::Arc;
use tokio::sync::broadcast;

#[async_trait]
impl PresenceBackend for RoutingFixture {
    async fn propose_action(&self, action: PresenceAction) -> Result<PresenceReply, ApiError> {
        self.count_step_or_hang().await;
        let reply = self.apply_presence_action(action);
        self.count_step_or_hang().await;
        Ok(reply)
    }
    async fn find_agent_view(&self, key: AgentKey) -> Result<Option<AgentView>, ApiError> {
        Ok(self.lock_state().presence_state.find_agent(&key).map(|view| view.as_ref().clone()))
    }
    async fn list_agent_views(&self, _: Option<&SiteId>) -> Result<Vec<Arc<AgentView>>, ApiError> {
        Ok(self.lock_state().presence_state.agents().cloned().collect())
    }
    fn subscribe_agent_changes(&self) -> broadcast::Receiver<PresenceChange> {
        self.agent_changes.subscribe()
    }
}

#[async_trait]
impl ConversationOwner for RoutingFixture {
    fn submit_command(&self, envelope: CommandEnvelope) -> CommandReplyFuture {
        let fixture = self.self_ref.upgrade().unwrap();
        CommandReplyFuture::from_future(async move {
            fixture.count_step_or_hang().await;
            let result = fixture.apply_command(envelope).await;
            fixture.count_step_or_hang().await;
            result
        })
    }

    async fn attach_gateway(
        &self,
        _: GatewayAttachRequest,
    ) -> Result<GatewayAttachReply, ApiError> {
        unreachable!("routing attaches no gateways")
    }

    async fn detach_gateway(&self, _: &NodeId, _: ConversationId) {}

    async fn read_event_page(&self, _: EventPageQuery) -> Result<EventPage, ApiError> {
        unreachable!("routing reads no history")
    }

    fn send_hint_to_gateways(&self, _: ConversationId, _: bool, _: Bytes) {}
}

#[async_trait]
impl Sessions for RoutingFixture {
    async fn read_conversation_summary(
        &self,
        conversation: ConversationId,
        _: Option<Principal>,
    ) -> Result<ConversationSummary, ApiError> {
        let state = self.lock_state();
        let found = state.conversations.get(&conversation);
        found.map(Conversation::summary).ok_or_else(|| ApiError::NotFound("conversation".into()))
    }

    async fn list_changed_conversation_summaries(
        &self,
        _: Option<SiteId>,
        _: ConversationPageStart,
        _: u32,
    ) -> Result<ConversationSummaryPage, ApiError> {
        let is_open = |s: &ConversationSummary| s.phase.is_live();
        let summaries = self.all_summaries().into_iter().filter(is_open).collect();
        Ok(ConversationSummaryPage { summaries, next_page: None })
    }

    async fn list_statistics_records(
        &self,
        _: &SiteId,
        _: ConversationPageStart,
        _: u32,
    ) -> Result<StatisticsRecordPage, ApiError> {
        unreachable!("routing reads no records")
    }
}

#[async_trait]
impl ConversationObserver for RoutingFixture {
    async fn observe_changed_conversations(
        &self,
        _: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError> {
        Ok(())
    }
}

#[async_trait]
impl Queueing for RoutingFixture {
    async fn list_waiting_conversations(
        &self,
        queue: &QueueKey,
        limit: u32,
    ) -> Result<Vec<WaitingConversation>, ApiError> {
        // Panics without the lock, which would otherwise be poisoned.
        let panics = std::mem::take(&mut self.lock_state().next_queue_read_panics);
        assert!(!panics, "on purpose");
        let state = self.lock_state();
        Ok(state
            .queues
            .unoffered_conversations(&queue.queue)
            .take(limit as usize)
            .cloned()
            .collect())
    }

    async fn list_active_queues(&self) -> Result<Vec<QueueKey>, ApiError> {
        let state = self.lock_state();
        let key = |queue: &QueueId| QueueKey { site: site_id(), queue: queue.clone() };
        Ok(state.queues.non_empty_queues().map(key).collect())
    }

    async fn list_site_queues(&self, _: &SiteId) -> Result<Vec<QueueView>, ApiError> {
        unreachable!("routing shows no queues")
    }

    async fn find_queue_position(
        &self,
        _: &SiteId,
        _: ConversationId,
    ) -> Result<Option<QueuePosition>, ApiError> {
        unreachable!("routing shows no positions")
    }
}

impl QueueChangeSource for RoutingFixture {
    fn subscribe_queue_changes(&self) -> broadcast::Receiver<QueueChange> {
        self.queue_changes.subscribe()
    }
}

#[async_trait]
impl Desk for RoutingFixture {
    async fn find_site_by_widget_key(&self, _: &str) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        Ok(None)
    }
    async fn find_site_config(&self, _: &SiteId) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        Ok(Some(self.config.clone()))
    }
    async fn list_site_configs(&self) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        Ok(vec![self.config.clone()])
    }
    async fn sign_in_with_password(&self, _: PasswordSignIn) -> Result<AgentAccount, ApiError> {
        unreachable!("routing checks no sign-ins")
    }
    async fn find_agent_account(
        &self,
        _: &SiteId,
        _: AgentId,
    ) -> Result<Option<Arc<AgentAccount>>, ApiError> {
        Ok(None)
    }
    async fn add_attachment_record(&self, _: AttachmentRecord) -> Result<(), ApiError> {
        unreachable!("routing stores no files")
    }
    async fn find_attachment_record(
        &self,
        _: &SiteId,
        _: AttachmentId,
    ) -> Result<Option<AttachmentRecord>, ApiError> {
        Ok(None)
    }
}

impl Bus for RoutingFixture {
    fn publish_to_gateway(&self, _: &NodeId, payload: Bytes) -> PublishOutcome {
        let batch = DeliveryBatch::decode(payload).unwrap();
        let notices = batch.deliveries.into_iter().filter_map(|d| match d.kind {
            Some(Kind::AgentNotice(notice)) => Some(notice),
            _ => None,
        });
        self.lock_state().published_notices.extend(notices);
        PublishOutcome::Accepted
    }
    fn subscribe_as_gateway(&self, _: NodeId) -> Box<dyn Subscription> {
        unreachable!("routing subscribes to nothing")
    }
}
