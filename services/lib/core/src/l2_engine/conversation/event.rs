//! Events: the facts from which the state of a conversation is computed.

use super::activity::Activity;
use super::automation::alarm::RaisedAlarm;
use super::automation::questions::QuestionPart;
use super::automation::rule_state::FiredRule;
use super::channels::{DeliveryResult, MessageDelivery, MessageOrigin, Recipients, ScheduledReply};
use super::customer::SignedCustomer;
use super::inbox::UnassignedReason;
use super::intent::MessageIntent;
use super::request::Outcome;
use super::snooze::{WakeReason, WakesOn};
use crate::ids::{AttachmentId, ClientMsgId, ConversationId, OfferId, QueueId, Seq, SiteId};
use crate::principal::{Audience, Participant};
use crate::skills::Skills;
use crate::tickets::{ConversationReference, DueTime, FieldValues, Target};
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attachment {
    pub id: AttachmentId,
    /// File name without path parts, at most 200 bytes.
    pub name: Arc<str>,
    /// Detected from the file's bytes.
    pub media_type: Arc<str>,
    /// In bytes.
    pub size: u32,
}

/// Why a queue does not serve a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UnservedReason {
    /// It arrived outside the opening hours.
    OutOfHours,
    /// The queue was full when it arrived.
    QueueFull,
    /// It has waited as long as the queue allows.
    WaitedTooLong,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum QueuedReason {
    Started,
    Reopened,
    Transferred,
    /// Its agent went offline.
    AgentLost,
    /// The previous queue did not serve it.
    Unserved(UnservedReason),
    /// Its queue had not served it, and then the visitor provided contact details.
    ContactProvided,
    /// A supervisor took it from its agent and returned it to the queue.
    Released,
    /// No agent took a transfer in time.
    TransferReturned,
    /// A rule or an answer moved it here.
    Rule,
    /// It has left the quick replies and begins to wait.
    QuickReplies,
    /// It was snoozed, or it was in the inbox and has turned live.
    Woken(WakeReason),
    /// Its visitor has left and gets the answer later.
    VisitorLeft,
    /// The staff moved it here.
    Moved,
}

impl QueuedReason {
    pub(super) fn restarts_wait(self) -> bool {
        matches!(self, Self::ContactProvided | Self::QuickReplies | Self::Woken(_))
    }
}

/// How an offer ended without an assignment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OfferOutcome {
    Declined,
    /// The agent did not answer in time.
    Expired,
    /// The conversation was resolved, or the agent went offline.
    Withdrawn,
}

/// Why an agent no longer has the conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReleasedReason {
    Transferred,
    AgentLost,
    TakenOver,
    /// A supervisor returned it to the queue.
    Forced,
}

/// Why a conversation was erased.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ErasedReason {
    Request,
    /// The site's retention period has ended.
    Retention,
    /// Its import was taken back. Only an untouched conversation accepts this, and leaves the reports.
    ImportUndone,
}

/// The content of an event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EventBody {
    /// The visitor opened the conversation; always seq 1.
    Started {
        site: SiteId,
        reference: ConversationReference,
        /// Pre-chat attributes.
        attributes: BTreeMap<Arc<str>, Arc<str>>,
        /// URL of the page.
        page: Arc<str>,
        /// BCP 47 tag or empty.
        language: Arc<str>,
        /// How the visitor came, such as `web`; empty if unknown.
        channel: Arc<str>,
        /// A name of the time zone database, if known.
        time_zone: Option<Arc<str>>,
        /// Set if the site asks for consent.
        consent: Option<Box<Consent>>,
        /// The queue that the page, the address or the channel names. It comes before the routes.
        named_queue: Option<QueueId>,
    },
    /// A message that both sides can see.
    Message {
        client_msg_id: ClientMsgId,
        /// May be empty only with attachments.
        text: Arc<str>,
        /// Already uploaded.
        attachments: Vec<Attachment>,
        /// Set if the message asks or answers a question.
        question: Option<Box<QuestionPart>>,
        /// `None`: a client of Frontdesk or a rule has written it.
        origin: Option<Box<MessageOrigin>>,
        /// `None`: the visitor reads it in the chat.
        delivery: Option<MessageDelivery>,
        intent: MessageIntent,
    },
    /// A reply that becomes a `Message` at its time.
    ReplyScheduled(Box<ScheduledReply>),
    /// The scheduled reply `seq` is cancelled, or held until a person decides.
    ReplyStopped {
        seq: Seq,
        is_held: bool,
    },
    /// A note that only staff can see.
    Note {
        client_msg_id: ClientMsgId,
        /// May be empty only with attachments.
        text: Arc<str>,
        attachments: Vec<Attachment>,
        /// Mentioned agents. They may read the conversation from now on.
        mentions: Vec<Participant>,
    },
    /// The conversation waits for an agent in `queue`.
    Queued {
        queue: QueueId,
        reason: QueuedReason,
    },
    /// The conversation is open in `queue`, but not live. It keeps its assignee.
    MovedToInbox {
        queue: QueueId,
        reason: QueuedReason,
    },
    /// Leaves the phase as it is. A live conversation gets its assignee by `Assigned`.
    AssigneeChanged {
        assignee: Option<Participant>,
        /// Set if no person has chosen to remove the assignee.
        reason: Option<UnassignedReason>,
    },
    /// Leaves the phase and the assignee as they are.
    QueueChanged {
        queue: QueueId,
    },
    /// An agent has an offer until `expires_at`.
    Offered {
        offer: OfferId,
        agent: Participant,
        expires_at: Timestamp,
    },
    /// An offer ended without an assignment.
    OfferEnded {
        offer: OfferId,
        agent: Participant,
        outcome: OfferOutcome,
        /// In the agent's words.
        reason: Arc<str>,
    },
    /// The agent has the conversation from now on.
    Assigned {
        agent: Participant,
    },
    /// The agent no longer has the conversation.
    Released {
        agent: Participant,
        reason: ReleasedReason,
        /// For the visitor, who does not see `Transferred`.
        next_agent_name: Option<Arc<str>>,
    },
    /// Transferred to a queue, or to an agent of the current queue.
    Transferred {
        to_queue: QueueId,
        /// The target agent of the transfer.
        to_agent: Option<Participant>,
        /// For the next agent.
        note: Arc<str>,
        /// Skills that the next agent needs, besides those that the queue requires.
        to_skills: Skills,
        /// The previous agent stays as a guest after another agent has taken the conversation.
        warm: bool,
    },
    /// Contains all tags after the change, sorted.
    TagsChanged {
        tags: Vec<Arc<str>>,
    },
    Resolved {
        outcome: Outcome,
    },
    Reopened {
        /// The kept request goes on. Otherwise a new one begins.
        continues: bool,
    },
    /// The conversation is put aside. Its agent no longer has it, and its guests have left.
    Snoozed {
        assignee: Option<Participant>,
        until: Option<Timestamp>,
        wakes_on: WakesOn,
    },
    /// Contains only the changed fields. An empty value clears its field.
    FieldsChanged {
        values: FieldValues,
    },
    /// Replaces these parts of `TicketState`.
    DueTimesChanged {
        due_times: Vec<DueTime>,
        paused_for: Millis,
    },
    TargetMissed {
        target: Target,
    },
    Rated {
        /// 1–5.
        score: u8,
        comment: Arc<str>,
    },
    /// The visitor was asked for contact details and may leave. The conversation keeps its place
    /// unless `MovedToInbox` follows.
    ContactRequested {
        reason: UnservedReason,
        /// Set outside the opening hours: when the queue opens again, if known.
        opens_at: Option<Timestamp>,
    },
    ContactProvided(ContactDetails),
    /// A supervisor's message that only staff can see.
    Whisper {
        client_msg_id: ClientMsgId,
        /// Not empty.
        text: Arc<str>,
    },
    /// An agent was asked to join, and may read from now on.
    AgentInvited {
        agent: Participant,
        note: Arc<str>,
    },
    /// A guest joined.
    GuestJoined {
        agent: Participant,
    },
    /// A guest left or was dismissed.
    GuestLeft {
        agent: Participant,
        /// Somebody else removed the guest, who may no longer read the conversation.
        dismissed: bool,
    },
    /// The staff or a rule changed the priority.
    PriorityChanged {
        /// All minutes that are added to the queue's priority, not only the change.
        extra_priority_minutes: i32,
    },
    /// The timer for the next `AlarmRaised` of a conversation in the inbox.
    AlarmScheduled {
        due_at: Option<Timestamp>,
    },
    /// The time of a rule on `late` or `unanswered` has come.
    AlarmRaised(RaisedAlarm),
    RuleFired(Box<FiredRule>),
    Activity(Box<Activity>),
    /// Concerns only the customer. The fate of a copy is an activity.
    DeliveryReported(DeliveryResult),
    /// Contains all recipients of the next reply by email.
    RecipientsChanged(Box<Recipients>),
    /// No agent took a transfer in time. The conversation waits for the agent who transferred it.
    TransferReturned {
        to_agent: Participant,
    },
    /// The visitor is this customer. From now on, the event's author is the visitor.
    CustomerIdentified(Arc<SignedCustomer>),
    /// The event `seq` has lost its text and files.
    MessageRemoved {
        seq: Seq,
        /// That of the event `seq`.
        audience: Audience,
    },
    /// The content of all earlier events was erased. Always the last event.
    Erased {
        reason: ErasedReason,
    },
}

/// A visitor's consent to a text of the site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Consent {
    pub version: Arc<str>,
    /// By the server's clock.
    pub at: Timestamp,
}

/// Contact details of a visitor. `email` and `phone` are never both empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContactDetails {
    pub email: Arc<str>,
    pub phone: Arc<str>,
    /// The visitor's question.
    pub text: Arc<str>,
}

impl EventBody {
    /// A message in the chat, without files.
    pub(crate) fn text_message(
        id: ClientMsgId,
        text: Arc<str>,
        part: Option<QuestionPart>,
    ) -> Self {
        let client_msg_id = id;
        let attachments = Vec::new();
        let intent = match &part {
            Some(QuestionPart::Answer(answer)) if answer.kind.is_survey() => MessageIntent::Rating,
            _ => MessageIntent::Question,
        };
        let question = part.map(Box::new);
        Self::Message {
            client_msg_id,
            text,
            attachments,
            question,
            origin: None,
            delivery: None,
            intent,
        }
    }

    pub fn audience(&self) -> Audience {
        match self {
            Self::Activity(activity) => activity.audience,
            Self::MessageRemoved { audience, .. } => *audience,
            Self::Note { .. }
            | Self::Offered { .. }
            | Self::OfferEnded { .. }
            | Self::Transferred { .. }
            | Self::AssigneeChanged { .. }
            | Self::QueueChanged { .. }
            | Self::DeliveryReported(_)
            | Self::RecipientsChanged(_)
            | Self::TagsChanged { .. }
            | Self::FieldsChanged { .. }
            | Self::DueTimesChanged { .. }
            | Self::TargetMissed { .. }
            | Self::Whisper { .. }
            | Self::AgentInvited { .. }
            | Self::PriorityChanged { .. }
            | Self::AlarmScheduled { .. }
            | Self::ReplyScheduled(_)
            | Self::ReplyStopped { .. }
            | Self::AlarmRaised(_)
            | Self::RuleFired(_)
            | Self::TransferReturned { .. } => Audience::Internal,
            Self::Started { .. }
            | Self::Message { .. }
            | Self::Queued { .. }
            | Self::MovedToInbox { .. }
            | Self::Assigned { .. }
            | Self::Released { .. }
            | Self::Resolved { .. }
            | Self::Reopened { .. }
            | Self::Snoozed { .. }
            | Self::Rated { .. }
            | Self::ContactRequested { .. }
            | Self::ContactProvided(_)
            | Self::GuestJoined { .. }
            | Self::GuestLeft { .. }
            | Self::CustomerIdentified(_)
            | Self::Erased { .. } => Audience::Public,
        }
    }

    /// The message id, for events that may be stored only once.
    pub fn client_msg_id(&self) -> Option<&ClientMsgId> {
        match self {
            Self::Message { client_msg_id, .. }
            | Self::Note { client_msg_id, .. }
            | Self::Whisper { client_msg_id, .. } => Some(client_msg_id),
            Self::ReplyScheduled(reply) => Some(&reply.content.client_msg_id),
            Self::RuleFired(fired) => fired.client_msg_id.as_ref(),
            Self::Activity(activity) => Some(&activity.id),
            _ => None,
        }
    }
}

/// One durable event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Event {
    pub conversation: ConversationId,
    /// 1, 2, 3 …, counted over all audiences.
    pub seq: Seq,
    /// `seq` of the previous event that the visitor may see.
    pub previous_public_seq: Seq,
    /// Earlier than the time of the previous event only if the clock was set back.
    pub at: Timestamp,
    pub by: Participant,
    pub body: EventBody,
}

impl Event {
    /// `seq` of the previous event that a reader of `audience` may see.
    pub fn previous_visible_seq(&self, audience: Audience) -> Seq {
        match audience {
            Audience::Public => self.previous_public_seq,
            Audience::Internal => Seq::new(self.seq.get() - 1),
        }
    }
}
