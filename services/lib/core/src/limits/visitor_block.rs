//! Visitors who may not chat for some time.

use crate::addresses::SenderCheck;
use crate::ids::{ConversationId, SiteId, VisitorId};
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;

pub const BLOCK_DURATIONS: RangeInclusive<Millis> =
    Millis::from_mins(1)..=Millis::from_mins(365 * 24 * 60);

/// From the narrowest to the widest. Each includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum BlockReach {
    Conversation,
    /// The emails that name the sender with at most this check.
    Emails(SenderCheck),
    Visitor,
}

/// An attempt to write, which a block may stop.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct WriteAttempt {
    pub site: SiteId,
    pub visitor: VisitorId,
    pub conversation: Option<ConversationId>,
    /// A block from another conversation must have at least this reach.
    pub stopped_by: BlockReach,
}

impl WriteAttempt {
    pub fn of_visitor(
        site: &SiteId,
        visitor: VisitorId,
        conversation: Option<ConversationId>,
    ) -> Self {
        Self { site: site.clone(), visitor, conversation, stopped_by: BlockReach::Visitor }
    }
}

/// A visitor has at most one with `BlockReach::Visitor`, and one other for each conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VisitorBlockRecord {
    pub site: SiteId,
    pub visitor: VisitorId,
    /// The reach applies to this id: the visitor, or the owner of the address that an email names.
    pub named_sender: VisitorId,
    pub created_at: Timestamp,
    pub ends_at: Timestamp,
    pub details: VisitorBlockDetails,
}

impl VisitorBlockRecord {
    pub fn stops_attempt(&self, attempt: &WriteAttempt) -> bool {
        let is_in_conversation = attempt.visitor == self.visitor
            && attempt.conversation == Some(self.details.conversation);
        let is_in_reach =
            attempt.visitor == self.named_sender && self.details.reach >= attempt.stopped_by;
        attempt.site == self.site && (is_in_conversation || is_in_reach)
    }
}

/// The facts that the staff reads about a block. They may contain personal data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VisitorBlockDetails {
    pub conversation: ConversationId,
    pub reach: BlockReach,
    pub visitor_name: String,
    pub reason: String,
    pub blocked_by_name: String,
}
