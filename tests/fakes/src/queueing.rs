//! A fake `queueing`: the queues of the demo site, without timers and estimates.

use crate::{Calls, demo_site};
use async_trait::async_trait;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::queue::{PriorityAndWeight, SiteQueues};
use frontdesk_conversation_rpc::api::queueing::{QueueKey, QueuePosition, QueueView, Queueing};
use frontdesk_conversation_rpc::api::routing::ConversationObserver;
use frontdesk_core::ids::{ConversationId, QueueId, SiteId};
use frontdesk_rpc::ApiError;
use parking_lot::Mutex;
use std::sync::Arc;

pub struct FakeQueueing {
    calls: Arc<Calls>,
    queues: Mutex<SiteQueues>,
}

fn key_of(queue: &QueueId) -> QueueKey {
    QueueKey { site: demo_site(), queue: queue.clone() }
}

impl FakeQueueing {
    pub(crate) fn new(calls: Arc<Calls>) -> Self {
        Self { calls, queues: Mutex::default() }
    }
}

#[async_trait]
impl ConversationObserver for FakeQueueing {
    async fn observe_changed_conversations(
        &self,
        changed: Vec<Arc<ConversationSummary>>,
    ) -> Result<(), ApiError> {
        for summary in changed {
            self.queues.lock().apply_summary(&summary, PriorityAndWeight::ORDINARY);
        }
        Ok(())
    }

    async fn observe_gap(&self) -> Result<(), ApiError> {
        Ok(())
    }
}

#[async_trait]
impl Queueing for FakeQueueing {
    async fn list_active_queues(&self) -> Result<Vec<QueueKey>, ApiError> {
        let list = || Ok(self.queues.lock().non_empty_queues().map(key_of).collect());
        self.calls.answer("queueing", "list_active_queues", list).await
    }

    async fn list_site_queues(&self, _: &SiteId) -> Result<Vec<QueueView>, ApiError> {
        self.calls.answer("queueing", "list_site_queues", || Ok(Vec::new())).await
    }

    async fn find_queue_position(
        &self,
        _: &SiteId,
        id: ConversationId,
    ) -> Result<Option<QueuePosition>, ApiError> {
        let position = self.queues.lock().queue_position(id).map(|(_, position)| QueuePosition {
            position,
            has_agents_online: true,
            estimated_wait: None,
            estimated_wait_p90: None,
            opens_at: None,
        });
        self.calls.answer("queueing", "find_queue_position", || Ok(position)).await
    }
}
