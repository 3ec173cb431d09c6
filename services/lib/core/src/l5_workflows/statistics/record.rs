//! The facts of one conversation from which statistics are computed. The only text in a record is
//! the beginning of the first message, because routing rules may depend on it.

use crate::conversation::UnservedReason;
use crate::ids::{AgentId, ConversationId, QueueId};
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationRecord {
    pub conversation: ConversationId,
    /// BCP 47 tag or empty.
    pub language: Arc<str>,
    /// The current tags, sorted.
    pub tags: Vec<Arc<str>>,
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

/// An episode, as defined in the module `statistics`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Episode {
    pub began_at: Timestamp,
    /// The first queue.
    pub queue: QueueId,
    /// The first live assignment: when, and to which agent.
    pub first_assigned: Option<(Timestamp, AgentId)>,
    /// The first message of a person of the staff: when, and by which agent.
    pub first_response: Option<(Timestamp, AgentId)>,
    pub ended: Option<(Timestamp, EpisodeEnd)>,
    /// In order of time.
    pub assignments: Vec<AssignmentPeriod>,
    /// All waits after the first one.
    pub repeated_waits: Vec<RepeatedWait>,
    /// In order of time.
    pub answers: Vec<StaffAnswer>,
    /// In order of time.
    pub offers: Vec<RecordedOffer>,
    /// The time, the agent who transferred it, and the queue in which this agent had it.
    pub transfers: Vec<(Timestamp, AgentId, QueueId)>,
    /// The time, the agent who was lost, and the queue in which this agent had it.
    pub agent_losses: Vec<(Timestamp, AgentId, QueueId)>,
    /// Returned to the queue by a supervisor: the time, the agent who had it, and the queue.
    pub forced_releases: Vec<(Timestamp, AgentId, QueueId)>,
    pub visitor_messages: u32,
    /// Number of messages of each agent.
    pub staff_messages: Vec<(AgentId, u32)>,
    /// 1–5. The last rating counts.
    pub rating: Option<u8>,
    /// 0–10, for the Net Promoter Score. The last answer counts.
    #[serde(default)]
    pub nps: Option<u8>,
    /// The agent who had the conversation at the last rating or score.
    #[serde(default)]
    pub agent_at_survey: Option<AgentId>,
    /// When it had to wait again or in another queue, and in which queue.
    pub requeues: Vec<(Timestamp, QueueId)>,
    /// From when to when it was snoozed. A snooze that still lasts is missing.
    #[serde(default)]
    pub snoozes: Vec<(Timestamp, Timestamp)>,
    pub start: EpisodeStart,
    /// When it first moved to the inbox.
    pub inbox_since: Option<Timestamp>,
    /// The first person who was its assignee or answered it.
    pub first_person: Option<AgentId>,
    /// The last person who was its assignee, or else `first_person`.
    pub last_person: Option<AgentId>,
    /// The agents of offers and assignments who are programs.
    pub bots: Vec<AgentId>,
    pub is_with_bot: bool,
    /// The kind of the assistant's last activity.
    pub assistant_step: Option<Arc<str>>,
    /// When the wait for `first_person` began, if a bot had the conversation before.
    pub left_bots_at: Option<Timestamp>,
    /// `None` until the SLA target for the first answer is met or missed.
    pub is_answered_in_time: Option<bool>,
    /// `None` until any SLA target is met or missed.
    pub has_met_targets: Option<bool>,
}

impl Episode {
    /// An episode in which nothing has happened yet.
    pub fn new(began_at: Timestamp, queue: QueueId) -> Self {
        Self {
            began_at,
            queue,
            first_assigned: None,
            first_response: None,
            ended: None,
            assignments: Vec::new(),
            repeated_waits: Vec::new(),
            answers: Vec::new(),
            offers: Vec::new(),
            transfers: Vec::new(),
            agent_losses: Vec::new(),
            forced_releases: Vec::new(),
            visitor_messages: 0,
            staff_messages: Vec::new(),
            rating: None,
            nps: None,
            agent_at_survey: None,
            requeues: Vec::new(),
            snoozes: Vec::new(),
            start: EpisodeStart::Live,
            inbox_since: None,
            first_person: None,
            last_person: None,
            bots: Vec::new(),
            is_with_bot: false,
            assistant_step: None,
            left_bots_at: None,
            is_answered_in_time: None,
            has_met_targets: None,
        }
    }

    pub(super) fn is_person(&self, agent: AgentId) -> bool {
        !self.bots.contains(&agent)
    }

    pub(super) fn was_live_until(&self, at: Timestamp) -> bool {
        self.inbox_since.is_none_or(|since| at < since)
    }

    /// Makes it end when it moved to the inbox, because simulations know only live chats.
    pub fn keep_only_live_part(&mut self) {
        if let Some(at) = self.inbox_since {
            self.assignments.retain(|assignment| assignment.from < at);
            self.ended = Some((at, EpisodeEnd::VisitorLost));
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EpisodeStart {
    Live,
    InInbox,
    WrittenFirst,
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

/// A wait for another agent, after the first wait.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RepeatedWait {
    pub queue: QueueId,
    pub from: Timestamp,
    /// The assignment that ended the wait: when, and to which agent.
    pub assigned: Option<(Timestamp, AgentId)>,
}

/// An answer of the staff.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct StaffAnswer {
    pub agent: AgentId,
    /// When the visitor wrote the message that was answered.
    pub question_at: Timestamp,
    pub at: Timestamp,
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
