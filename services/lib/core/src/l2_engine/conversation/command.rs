//! The commands that a conversation accepts, and their outcomes.

use super::AssistantReply;
use super::actions::ActionReport;
use super::activity::Activity;
use super::channels::write_first::StaffOpening;
use super::channels::{AddressCorrection, DeliveryReport, ReceivedMessage, ReplyContent, SendTime};
use super::company::CompanyFacts;
use super::customer::{CustomerSignIn, SignedCustomer};
use super::event::{Attachment, ContactDetails, ErasedReason, OfferOutcome, UnservedReason};
use super::import::ConversationHistory;
use super::inbox::{AssignRequest, UnassignedReason};
use super::links::{GroupStep, LinkedOpening};
use super::snooze::SnoozeRequest;
use crate::addresses::CustomerAddress;
use crate::email_address::EmailAddress;
use crate::ids::{AgentId, ClientMsgId, ConversationId, OfferId, QueueId, Seq};
use crate::principal::{Audience, Origin, Participant};
use crate::rules::AnswerInput;
use crate::skills::Skills;
use crate::tickets::FieldValues;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartRequest {
    pub queue: QueueId,
    /// Otherwise `queue` is the site's default, and the routes decide.
    pub is_queue_named: bool,
    /// Pre-chat attributes.
    pub attributes: BTreeMap<Arc<str>, Arc<str>>,
    /// URL of the page.
    pub page: Arc<str>,
    /// BCP 47 tag or empty.
    pub language: Arc<str>,
    /// How the visitor came, such as `web`, if known.
    pub channel: Option<Arc<str>>,
    /// A name of the time zone database, if known.
    pub time_zone: Option<Arc<str>>,
    /// The version of the site's consent text that the visitor has accepted.
    pub consent_version: Option<Arc<str>>,
    pub first_message: Option<(ClientMsgId, Arc<str>)>,
    /// From the visitor's token, if the visitor is signed in.
    pub customer: Option<Arc<SignedCustomer>>,
    pub invitation: Option<Box<AcceptedInvitation>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub visited_pages: Option<Box<Activity>>,
    /// Only for a chat. A received message has its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub company: Option<Arc<CompanyFacts>>,
}

impl StartRequest {
    pub fn for_named_or_routed_queue(named: Option<&QueueId>, default_queue: &QueueId) -> Self {
        let queue = named.unwrap_or(default_queue).clone();
        Self { is_queue_named: named.is_some(), ..Self::for_queue(queue) }
    }

    pub fn for_queue(queue: QueueId) -> Self {
        Self {
            queue,
            is_queue_named: true,
            attributes: Default::default(),
            page: "".into(),
            language: "".into(),
            channel: None,
            time_zone: None,
            consent_version: None,
            first_message: None,
            customer: None,
            invitation: None,
            visited_pages: None,
            company: None,
        }
    }
}

/// The invitation that a visitor has clicked. One that the site does not have is ignored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptedInvitation {
    pub rule: Arc<str>,
    pub variant: Arc<str>,
}

/// The destination of a transfer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TransferTarget {
    Queue(QueueId),
    /// One agent. The conversation is reserved for that agent at first. Later any agent of the
    /// current queue may take it.
    Agent(Participant),
    /// Any agent of the current queue who has all these skills. This requirement never relaxes.
    Skill(Skills),
}

/// The action for a conversation that its queue does not serve.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UnservedAction {
    /// It moves to another queue and keeps its waiting time.
    MoveToQueue(QueueId),
    /// It stops being live, and the visitor gets a contact form. It waits again after that.
    MoveToInbox,
    /// It keeps its place. The visitor may provide contact details and leave.
    OfferCallback,
}

/// A request from a client or from another role. Every command may be repeated safely. Between
/// processes, it travels as the JSON of this type.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Command {
    /// Visitors only. Opens the conversation.
    Start(Box<StartRequest>),
    /// From the visitor, the assigned agent or a guest.
    Send {
        client_msg_id: ClientMsgId,
        text: Arc<str>,
        /// The gateway has checked that they exist.
        attachments: Vec<Attachment>,
        /// The sender's message that must come before this one.
        previous_message: Option<ClientMsgId>,
        /// The last event that the sender has seen. A later message or note of somebody else holds
        /// a reply of the staff back.
        seen_seq: Option<Seq>,
    },
    /// Staff only, and never in a live chat. `seen_seq` is as in `Send`.
    ScheduleReply { content: Box<ReplyContent>, time: SendTime, seen_seq: Option<Seq> },
    /// Staff only. Sends the reply of the event `seq` now, also if it is held.
    SendScheduledReply { seq: Seq },
    /// Staff only.
    CancelScheduledReply { seq: Seq },
    /// From the courier, in the visitor's name. Starts or reopens the conversation if necessary.
    ReceiveMessage(Box<ReceivedMessage>),
    /// From the desk, in the visitor's name. No frame of a client leads here.
    WriteFirst(Box<StaffOpening>),
    /// From the desk, in the visitor's name. Starts the conversation with copies of messages.
    StartLinked(Box<LinkedOpening>),
    /// From the courier. Applies only while `head` is the last event.
    FollowGroup { head: Seq, step: GroupStep },
    /// Visitors only. Answers the open question, also after the conversation has ended.
    Answer {
        client_msg_id: ClientMsgId,
        answer: AnswerInput,
        /// The sender's message that must come before this one.
        previous_message: Option<ClientMsgId>,
    },
    /// The assigned agent only. Runs the rule with this name and the trigger `hand`.
    RunMacro {
        client_msg_id: ClientMsgId,
        name: Arc<str>,
        /// As in `Resolve`. It counts only if the macro resolves or snoozes.
        seen_seq: Option<Seq>,
    },
    /// From the courier, when the delayed rule with this name is due.
    FireDelayedRule {
        name: Arc<str>,
        /// The value of the condition `chats`.
        chat_count: u32,
    },
    /// From the courier, at `ConversationSummary::resolve_rules_due_at`.
    FireResolveRules,
    /// Staff only. The visitor never sees a note.
    Note {
        client_msg_id: ClientMsgId,
        text: Arc<str>,
        /// Mentioned agents. The gateway has checked that they exist.
        mentions: Vec<Participant>,
        /// As in `Send`.
        attachments: Vec<Attachment>,
    },
    /// Supervisors only.
    Whisper {
        client_msg_id: ClientMsgId,
        /// Only staff can see it.
        text: Arc<str>,
    },
    /// From the visitor, the assigned agent or a guest.
    MarkRead {
        /// The highest `seq` that was read.
        seq: Seq,
    },
    /// From the visitor, the assigned agent or a guest.
    Typing {
        /// False when the sender has stopped.
        typing: bool,
        /// The visitor's unsent text, for the staff. The gateway has checked that the site allows it.
        text: Option<Arc<str>>,
    },
    /// From the visitor, the assigned agent or a supervisor.
    Resolve {
        /// The last event that the sender has seen. A later message of the customer stops the staff.
        seen_seq: Option<Seq>,
    },
    /// From the gateway, after the staff has blocked the visitor.
    ResolveBlocked,
    /// Staff only. Resolves this conversation, and affects no other.
    MarkSpam {
        /// As in `Resolve`.
        seen_seq: Option<Seq>,
    },
    /// Staff only. Lasts until the next `MarkRead` of the staff.
    MarkUnread,
    /// The visitor makes the conversation live. The staff moves it to the inbox.
    Reopen,
    /// Visitors only.
    Rate {
        /// 1–5.
        score: u8,
        comment: Arc<str>,
    },
    /// The assigned agent only.
    Transfer {
        target: TransferTarget,
        /// For the next agent.
        note: Arc<str>,
        /// The sender stays as a guest after another agent has taken the conversation.
        warm: bool,
    },
    /// The assigned agent or a supervisor asks another agent to join.
    Invite {
        /// The gateway has checked that it exists.
        agent: Participant,
        note: Arc<str>,
    },
    /// Supervisors, and agents who were invited or mentioned. The sender becomes a guest.
    Join,
    /// A guest leaves. The assigned agent or a supervisor may also remove a guest.
    Leave {
        /// `None`: the sender.
        agent: Option<AgentId>,
    },
    /// A live conversation returns to its queue, unless the sender is the system.
    Unassign {
        /// Applies only if this agent is the assignee; `None`: any agent.
        agent: Option<AgentId>,
    },
    /// Keeps the assignee.
    MoveToQueue {
        /// The sender has checked that it exists.
        queue: QueueId,
    },
    /// The assigned agent, the assignee or a supervisor.
    Snooze(SnoozeRequest),
    /// The assignee or a supervisor.
    Wake,
    /// Staff only. An empty value clears its field.
    SetFields { values: FieldValues },
    /// From queueing, when a wake time, a due time or a deadline has come.
    CheckTimers,
    /// From queueing, when the visitor has left.
    HandleAbsentVisitor {
        /// Since when the visitor has been away and nobody has written.
        quiet_since: Timestamp,
    },
    /// The assigned agent, the assignee or a supervisor. Changes the place in the queue.
    SetPriority {
        /// Minutes of waiting time that are added to the queue's priority.
        extra_priority_minutes: i32,
    },
    /// Staff only.
    SetTags {
        /// Replaces all previous tags.
        tags: Vec<Arc<str>>,
    },
    /// Staff only. Keeps the other tags.
    ChangeTags { add: Vec<Arc<str>>, remove: Vec<Arc<str>> },
    /// From routing.
    Offer {
        offer: OfferId,
        /// Slots of this agent are already reserved.
        agent: Participant,
        expires_at: Timestamp,
    },
    /// From routing. Assigns the conversation.
    Accept {
        offer: OfferId,
        /// The reservation of this agent is already confirmed.
        agent: AgentId,
    },
    /// From routing, in any phase.
    Assign {
        request: Box<AssignRequest>,
        /// The assignee's reservation is confirmed. Only a live conversation needs one.
        has_reservation: bool,
    },
    /// From the courier. Applies only to an unassigned conversation in the inbox.
    AssignInTurn { assignee: Participant },
    /// From routing, when an offer ends without an assignment.
    EndOffer {
        offer: OfferId,
        outcome: OfferOutcome,
        /// In the agent's words.
        reason: Arc<str>,
    },
    /// Visitors only.
    ProvideContact(ContactDetails),
    /// From another role, in its own name or in that of the staff. No frame of a client leads here.
    RecordActivity(Box<Activity>),
    /// From the courier. A reply that has not reached the customer brings the conversation back.
    RecordDelivery(Box<DeliveryReport>),
    /// Staff only. Replaces the recipients in Cc.
    SetEmailCopies { addresses: Vec<EmailAddress> },
    /// From desk. Changes nothing unless the conversation's address was removed.
    CorrectAddress(Box<AddressCorrection>),
    /// From another role, after a link or the staff's word. A claim withdraws such a verification.
    SetVerification(Box<CustomerAddress>),
    /// From desk, in the visitor's name. Starts the conversation with its history, or appends to that.
    Import(Box<ConversationHistory>),
    /// From queueing, when the queue does not serve the conversation.
    HandleUnserved {
        /// The queue that does not serve it. Nothing happens if the conversation has left it.
        queue: QueueId,
        reason: UnservedReason,
        action: UnservedAction,
        /// When the queue opens again, for the visitor.
        opens_at: Option<Timestamp>,
    },
    /// From the courier, when a site has too many conversations of visitors who have left.
    ResolveAsMissed,
    /// From the courier, when the assignee of a conversation that is not live is gone.
    UnassignAbsent { agent: AgentId, reason: UnassignedReason },
    /// From a person of the staff, for themselves.
    Follow { is_following: bool },
    /// From queueing, when no agent took a transfer in time.
    ReturnTransfer {
        /// Identifies the transfer. Nothing happens if there was another one since.
        transferred_at: Timestamp,
    },
    /// From the courier. `turn` is the event that has asked for the reply.
    ReplyAsAssistant { turn: Seq, reply: Box<AssistantReply> },
    /// From the courier, which has checked the link. `form` has the missing arguments.
    ConfirmActionByLink { ask_seq: Seq, form: BTreeMap<String, String> },
    /// Approves or denies an action that the customer has confirmed.
    DecideAction { ask_seq: Seq, is_approved: bool },
    /// From the courier.
    FinishAction(Box<ActionReport>),
    /// From the gateway. Gives an open, anonymous conversation to the customer who has signed in.
    IdentifyCustomer(CustomerSignIn),
    /// From desk, which has checked that the event `seq` has a text and this audience.
    RemoveMessage { seq: Seq, audience: Audience },
    /// From desk. Erases the content. The owner also replaces all stored events in the same step.
    Erase {
        /// Recorded in the `Erased` event.
        reason: ErasedReason,
    },
    /// From routing, when the agent has gone offline. The conversation waits again in its old
    /// place.
    AgentLost {
        /// May have the conversation or an offer for it, or be a guest.
        agent: AgentId,
    },
}

impl Command {
    /// Resolves without asking whether the sender has seen all messages.
    pub const RESOLVE: Self = Self::Resolve { seen_seq: None };

    pub fn send_text(client_msg_id: ClientMsgId, text: Arc<str>) -> Self {
        let attachments = Vec::new();
        Self::Send { client_msg_id, text, attachments, previous_message: None, seen_seq: None }
    }

    /// The last event that the sender has seen, if the command names it.
    pub(super) fn seen_seq(&self) -> Option<Seq> {
        match self {
            Self::Send { seen_seq, .. }
            | Self::ScheduleReply { seen_seq, .. }
            | Self::RunMacro { seen_seq, .. }
            | Self::MarkSpam { seen_seq }
            | Self::Resolve { seen_seq } => *seen_seq,
            Self::Snooze(request) => request.seen_seq,
            _ => None,
        }
    }

    /// Whether the command would skip a route, a rule or a timer for good without the site's settings.
    pub fn needs_site_settings(&self) -> bool {
        matches!(
            self,
            Self::Start(_)
                | Self::WriteFirst(_)
                | Self::StartLinked(_)
                | Self::ReceiveMessage(_)
                | Self::Reopen
                | Self::CheckTimers
                | Self::FireResolveRules
                | Self::FireDelayedRule { .. }
        )
    }

    /// The message id, for commands that must be applied only once.
    pub fn client_msg_id(&self) -> Option<&ClientMsgId> {
        match self {
            Self::Send { client_msg_id, .. }
            | Self::Answer { client_msg_id, .. }
            | Self::RunMacro { client_msg_id, .. }
            | Self::Note { client_msg_id, .. }
            | Self::Whisper { client_msg_id, .. } => Some(client_msg_id),
            Self::ScheduleReply { content, .. } => Some(&content.client_msg_id),
            Self::ReceiveMessage(received) => Some(&received.client_msg_id),
            Self::RecordActivity(activity) => Some(&activity.id),
            Self::RecordDelivery(report) => Some(&report.activity.id),
            _ => None,
        }
    }
}

/// A command on its way to the owner of its conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CommandEnvelope {
    pub conversation: ConversationId,
    pub origin: Origin,
    pub command: Command,
}

/// The answer to a command. It is sent only after the events are durable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CommandOutcome {
    /// The command was applied, or there was nothing to change.
    Done,
    /// The message or note is stored at `seq`.
    Sent {
        seq: Seq,
        at: Timestamp,
        /// Whether it was already stored by an earlier command.
        duplicate: bool,
    },
}

/// Why a command was rejected. Nothing was changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CommandError {
    /// The conversation does not exist, or the caller may not know of it.
    #[error("no such conversation")]
    NotFound,
    /// The caller may read the conversation, but may not do this.
    #[error("{0}")]
    Forbidden(&'static str),
    /// The input exceeds a documented limit.
    #[error("{0}")]
    Invalid(&'static str),
    /// Not allowed in the current state.
    #[error("{0}")]
    InvalidState(&'static str),
    /// An earlier message of the sender is still missing. The sender may retry.
    #[error("{0}")]
    OutOfOrder(&'static str),
}
