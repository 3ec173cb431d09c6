//! The reasons and choices that events and commands about queues, agents and snoozes name.

use frontdesk_core::ids::{QueueId, Seq};
use frontdesk_core::principal::{Participant, Principal};
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::skills::Skills;
use serde::{Deserialize, Serialize};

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
    pub(crate) fn restarts_wait(self) -> bool {
        matches!(self, Self::ContactProvided | Self::QuickReplies | Self::Woken(_))
    }
}

/// How an offer ended without an assignment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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

/// Why Frontdesk has taken a conversation from its assignee.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnassignedReason {
    Away,
    AccountDisabled,
    NewRequest,
    Rule,
    OtherQueue,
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

/// A message of the visitor wakes both kinds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WakesOn {
    /// It is still the staff's turn.
    Time,
    /// It is the customer's turn.
    Reply,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WakeReason {
    Time,
    VisitorReplied,
    Staff,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SnoozeRequest {
    pub wakes_on: WakesOn,
    pub until: Option<Timestamp>,
    /// The last event that the sender has seen, if known.
    pub seen_seq: Option<Seq>,
}

/// The destination of a transfer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TransferTarget {
    Queue(QueueId),
    /// One agent. The conversation is reserved for that agent at first. Later any agent of the
    /// current queue may take it.
    Agent(Participant),
    /// Any agent of the current queue who has all these skills. This requirement never relaxes.
    Skill(Skills),
}

/// The action for a conversation that its queue does not serve.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UnservedAction {
    /// It moves to another queue and keeps its waiting time.
    MoveToQueue(QueueId),
    /// It stops being live, and the visitor gets a contact form. It waits again after that.
    MoveToInbox,
    /// It keeps its place. The visitor may provide contact details and leave.
    OfferCallback,
}

/// A request of the staff to make an agent responsible for a conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AssignRequest {
    pub by: Principal,
    pub assignee: Participant,
    /// Set for a pick, so that the second of two picks fails.
    pub only_if_unassigned: bool,
}
