//! The role `queueing`: the order in which conversations wait.

use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, QueueId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_proto::convert::{millis_to_proto, timestamp_to_proto};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;

#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct QueueKey {
    pub site: SiteId,
    pub queue: QueueId,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueuePosition {
    /// 1 is next.
    pub position: u32,
    /// `None` while there are no measurements or no agents online.
    pub estimated_wait: Option<Millis>,
    /// Whether any agent of the queue is online.
    pub has_agents_online: bool,
    /// Outside opening hours: the next opening, if known.
    pub opens_at: Option<Timestamp>,
    /// Nine of ten conversations wait no longer than this.
    pub estimated_wait_p90: Option<Millis>,
}

impl QueuePosition {
    pub fn to_push(&self, conversation: ConversationId) -> v1::QueuePosition {
        v1::QueuePosition {
            conversation_id: conversation.to_string(),
            position: self.position,
            estimated_wait: self.estimated_wait.map(millis_to_proto),
            has_agents_online: self.has_agents_online,
            opens_at: self.opens_at.map(timestamp_to_proto),
            estimated_wait_p90: self.estimated_wait_p90.map(millis_to_proto),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QueueView {
    pub queue: QueueKey,
    pub title: Option<String>,
    /// Excludes conversations that are offered to an agent.
    pub waiting: u32,
    pub offered: u32,
    /// Start of the longest wait.
    pub longest_wait_since: Option<Timestamp>,
    /// For a conversation that joins now.
    pub estimated_wait: Option<Millis>,
    pub agents_online: u32,
    /// Conversations that agents are handling.
    pub assigned: u32,
    /// Nine of ten conversations would wait no longer than this.
    pub estimated_wait_p90: Option<Millis>,
}

/// Keeps the order in which conversations wait. It learns about conversations as a
/// `ConversationObserver`, and rebuilds its state from them when it starts.
#[async_trait]
pub trait Queueing: Send + Sync + 'static {
    /// Queues of all sites that have waiting or offered conversations.
    async fn list_active_queues(&self) -> Result<Vec<QueueKey>, ApiError>;

    /// The configured queues of a site.
    async fn list_site_queues(&self, site: &SiteId) -> Result<Vec<QueueView>, ApiError>;

    /// The place and estimated wait of a conversation. `None` if it does not wait.
    async fn find_queue_position(
        &self,
        site: &SiteId,
        conversation: ConversationId,
    ) -> Result<Option<QueuePosition>, ApiError>;
}
