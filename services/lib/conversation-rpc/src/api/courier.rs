//! How `sessions` pushes its commits to the role `courier`, and how a call finds its courier.

use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::commit_log::LogEntry;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{Seq, SiteId};
use frontdesk_presence_core::NodeRole;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::calls::{CallRoute, CallTarget};
use std::sync::Arc;
use std::time::Duration;

/// The owner of this shard runs the tasks that only one courier may run.
pub const COURIER_SINGLETON_SHARD: ShardId = ShardId::new(0).expect("shard 0 exists");
/// A push is not worth a longer wait, because the courier finds the same commits in the log.
pub(crate) const PUSH_DEADLINE: Duration = Duration::from_secs(2);

#[derive(Debug, Clone)]
pub struct PushedEvent {
    pub previous_public_seq: Seq,
    /// Encoded `frontdesk.v1.Event`.
    pub encoded_event: Bytes,
}

/// One append, after its commit.
#[derive(Debug, Clone)]
pub struct PushedCommit {
    pub entry: LogEntry,
    /// Exactly the events after `entry.after`, up to `entry.head`.
    pub events: Vec<PushedEvent>,
    /// The conversation after the events, with its attributes. `None` for plain messages.
    pub summary: Option<Arc<ConversationSummary>>,
}

#[async_trait]
pub trait Courier: Send + Sync + 'static {
    /// Spares the courier the wait for the commit log, and the reading of the events. The commits
    /// of a conversation come in their order, but any of them may be missing. A courier ignores
    /// those that do not concern its shards.
    async fn observe_commits(&self, commits: Vec<PushedCommit>) -> Result<(), ApiError>;
}

pub fn courier_owner_route(site: &SiteId) -> CallRoute {
    CallRoute::to_site_owner(NodeRole::Courier, site)
}

pub fn any_courier_route() -> CallRoute {
    CallRoute::from_target(CallTarget::AnyNode(NodeRole::Courier))
}

pub fn courier_singleton_route() -> CallRoute {
    CallRoute::from_target(CallTarget::ShardOwner(NodeRole::Courier, COURIER_SINGLETON_SHARD))
}
