//! What the role gets from the process that starts it.

use frontdesk_conversation_rpc::api::sessions::Sessions;
use frontdesk_conversation_rpc::api::sites::SiteDirectory;
use frontdesk_rpc::ShardOwnership;
use frontdesk_rpc::api::presence::Presence;
use frontdesk_runtime::clock::Clock;
use std::sync::Arc;

/// The other roles and parts that this role needs.
#[derive(Clone)]
pub struct QueueingDeps {
    pub sessions: Arc<dyn Sessions>,
    pub presence: Arc<dyn Presence>,
    pub sites: Arc<dyn SiteDirectory>,
    /// The shards of sites whose queues this node keeps.
    pub owned_shards: ShardOwnership,
    pub clock: Arc<dyn Clock>,
}
