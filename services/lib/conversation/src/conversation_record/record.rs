//! The facts of one conversation from which plans are computed. The only text in a record is
//! the beginning of the first message, because routing rules may depend on it.

use crate::UnservedReason;
use frontdesk_core::ids::{AgentId, ConversationId, QueueId};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationRecord {
    pub conversation: ConversationId,
    /// BCP 47 tag or empty.
    pub language: Arc<str>,
    /// In order of time.
    pub episodes: Vec<Episode>,
    /// How the visitor came, such as `web` or `app`; empty if unknown.
    pub channel: Arc<str>,
    /// The facts that were known when the conversation began.
    pub routing_facts: RoutingFacts,
}

/// The facts by which routing rules choose a queue.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoutingFacts {
    /// URL of the page.
    pub page: Arc<str>,
    /// Pre-chat attributes.
    pub attributes: BTreeMap<Arc<str>, Arc<str>>,
    /// The beginning of the first message, at most `MAX_FIRST_MESSAGE_BYTES` bytes.
    pub first_message: Arc<str>,
}

/// Bytes that are kept of a first message.
pub const MAX_FIRST_MESSAGE_BYTES: usize = 1_024;

/// An episode, as defined in the module `conversation_record`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Episode {
    pub began_at: Timestamp,
    /// The first queue.
    pub queue: QueueId,
    /// The first live assignment: when, and to which agent.
    pub first_assigned: Option<(Timestamp, AgentId)>,
    pub ended: Option<(Timestamp, EpisodeEnd)>,
    /// In order of time.
    pub assignments: Vec<AssignmentPeriod>,
    /// In order of time.
    pub offers: Vec<RecordedOffer>,
    pub start: EpisodeStart,
    /// When and why it first moved to the inbox.
    pub live_end: Option<(Timestamp, EpisodeEnd)>,
}

impl Episode {
    /// An episode in which nothing has happened yet.
    pub fn new(began_at: Timestamp, queue: QueueId) -> Self {
        Self {
            began_at,
            queue,
            first_assigned: None,
            ended: None,
            assignments: Vec::new(),
            offers: Vec::new(),
            start: EpisodeStart::Live,
            live_end: None,
        }
    }

    /// Makes it end when it moved to the inbox, because simulations know only live chats.
    pub fn keep_only_live_part(&mut self) {
        if let Some((at, _)) = self.live_end {
            self.assignments.retain(|assignment| assignment.from < at);
            self.ended = self.live_end;
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EpisodeStart {
    Live,
    InInbox,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EpisodeEnd {
    ByVisitor,
    ByStaff,
    /// Its queue did not serve it.
    Unserved(UnservedReason),
    /// The visitor had no connection for a long time.
    VisitorLost,
}

/// The time during which an agent had the live conversation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignmentPeriod {
    pub agent: AgentId,
    pub queue: QueueId,
    pub from: Timestamp,
    /// `None`: the agent still has it.
    pub to: Option<Timestamp>,
}

/// An offer to an agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedOffer {
    pub agent: AgentId,
    pub queue: QueueId,
    pub at: Timestamp,
    /// `None`: still open.
    pub outcome: Option<RecordedOfferOutcome>,
}

/// How an offer ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RecordedOfferOutcome {
    Accepted,
    Declined,
    Missed,
    /// The offer ended before the agent answered.
    Withdrawn,
}
