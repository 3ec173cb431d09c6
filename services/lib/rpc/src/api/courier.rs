//! How `sessions` tells the role `courier` of new events, and how a call finds its courier.

use crate::calls::{CallRoute, CallTarget, ToCluster};
use crate::role_calls;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::presence::NodeRole;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The owner of this shard runs the tasks that only one courier may run.
pub const COURIER_SINGLETON_SHARD: ShardId = ShardId::new(0).expect("shard 0 exists");
/// Notices are not worth waiting for: the courier's next check finds the same events.
const NOTICE_DEADLINE: Duration = Duration::from_secs(2);

/// Reports that a conversation has new events.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeadNotice {
    pub conversation: ConversationId,
    pub head: Seq,
    /// `false` if the new events are only plain messages.
    pub changes_summary: bool,
    pub is_live: bool,
    /// The new events include the first one.
    pub is_start: bool,
    pub may_concern_email: bool,
    /// The conversation waits for the assistant. An erasure concerns every subscriber.
    pub concerns_assistant: bool,
}

impl HeadNotice {
    pub fn of_summary(summary: &ConversationSummary) -> Self {
        Self {
            conversation: summary.id,
            head: summary.head_seq,
            changes_summary: true,
            is_live: summary.phase.is_live(),
            is_start: false,
            may_concern_email: summary.may_concern_email(),
            concerns_assistant: summary.request.assistant_turn().is_some()
                || summary.confirmed_action().is_some()
                || summary.erased,
        }
    }

    /// Only a live conversation gets events that store no summary.
    pub fn of_plain_message(conversation: ConversationId, head: Seq) -> Self {
        Self {
            conversation,
            head,
            changes_summary: false,
            is_live: true,
            is_start: false,
            may_concern_email: false,
            concerns_assistant: false,
        }
    }

    /// Adds another notice about the same conversation.
    pub fn merge_with(&mut self, other: Self) {
        self.head = self.head.max(other.head);
        self.changes_summary |= other.changes_summary;
        self.is_live &= other.is_live;
        self.is_start |= other.is_start;
        self.may_concern_email |= other.may_concern_email;
        self.concerns_assistant |= other.concerns_assistant;
    }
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

role_calls! {
    "frontdesk.internal.v1.Courier", ToCluster;
    pub trait Courier {
        /// Lets the site's subscribers see new events soon. A notice may be lost.
        async fn notice_new_heads(&site: SiteId, notices: Vec<HeadNotice>) -> ()
            => courier_owner_route(site).with_deadline(NOTICE_DEADLINE);
    }
}
