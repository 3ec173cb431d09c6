//! The way of a reply that leaves Frontdesk by email or through a messenger, and its result.

use super::messages::Attachment;
use crate::content::email_address::EmailAddress;
use frontdesk_core::ids::{ClientMsgId, Seq};
use frontdesk_core::size_limits;
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use strum::{EnumString, IntoStaticStr};

/// A conversation returns to the team if its reply has not left after this time.
pub const SENDING_PATIENCE: Millis = Millis::from_mins(15);

pub const MAX_COPIES: usize = size_limits::COPIES.max;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recipients {
    /// The customer's address, if there is one.
    pub to: Option<EmailAddress>,
    pub copies: Vec<EmailAddress>,
}

/// Where the next reply goes. `ReplyRoute` in the schema explains the values.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReplyRoute {
    #[default]
    Chat,
    ChatThenEmail,
    Email,
    Messenger,
    Nowhere,
}

impl ReplyRoute {
    pub fn is_by_email(self) -> bool {
        matches!(self, Self::ChatThenEmail | Self::Email)
    }
}

/// The staff has changed the addresses in a customer's record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AddressCorrection {
    pub removed: Vec<EmailAddress>,
    /// A conversation without an address takes it too.
    pub replacement: Option<EmailAddress>,
}

/// Where a message must go, as its author saw it. Later events say whether it has arrived.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageDelivery {
    pub channel: Arc<str>,
    /// Empty in a messenger, where only the sender of the conversation can be reached.
    pub recipients: Box<Recipients>,
}

impl MessageDelivery {
    pub fn on_channel(channel: impl Into<Arc<str>>) -> Self {
        Self { channel: channel.into(), recipients: Box::default() }
    }
}

/// The parts of a scheduled reply that its author chooses.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplyContent {
    pub client_msg_id: ClientMsgId,
    pub text: Arc<str>,
    /// The gateway has checked that they exist.
    pub attachments: Vec<Attachment>,
    /// The addresses in Bcc.
    pub blind_copies: Vec<EmailAddress>,
    /// The conversation is resolved when the reply leaves.
    pub resolves: bool,
}

/// A `ReplyContent` that waits for its time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScheduledReply {
    pub client_msg_id: ClientMsgId,
    pub text: Arc<str>,
    pub attachments: Vec<Attachment>,
    pub blind_copies: Vec<EmailAddress>,
    pub resolves: bool,
    pub send_at: Timestamp,
    /// As its author saw it.
    pub delivery: Option<MessageDelivery>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SendTime {
    After(Millis),
    At(Timestamp),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeliveryOutcome {
    /// A bounce or a receipt may still turn it into `Failed`.
    Sent,
    /// It cannot leave in time, but may leave later.
    Overdue,
    Failed,
    /// It waits unread in the chat. The visitor may still read it, or the staff may add an address.
    NotSeen,
}

/// The fate of the replies from `first_seq` to `seq` on their way to the customer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DeliveryResult {
    pub first_seq: Seq,
    pub seq: Seq,
    pub outcome: DeliveryOutcome,
}

/// From `Sent` on, the state of a message only rises.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[derive(strum::Display, strum::EnumString, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum DeliveryState {
    /// A part is about to leave or has left, and more follows.
    Sending,
    /// Not sent yet. Frontdesk tries again.
    Delayed,
    /// Still not sent, so the conversation returns to the team. Frontdesk tries again.
    Overdue,
    /// Leaves when the customer writes again.
    Waiting,
    /// The SMTP server or the platform has accepted it.
    Sent,
    Delivered,
    Read,
    /// Frontdesk does not try again.
    Failed,
    /// An email was sent and has come back.
    Bounced,
    /// An incoming email did not become a message.
    Rejected,
}

impl DeliveryState {
    /// The meaning of this state for the conversation, if the recipient is its customer.
    pub fn to_result(self, first_seq: Seq, seq: Seq) -> Option<DeliveryResult> {
        let outcome = match self {
            Self::Sent => DeliveryOutcome::Sent,
            Self::Overdue | Self::Waiting => DeliveryOutcome::Overdue,
            Self::Failed | Self::Bounced => DeliveryOutcome::Failed,
            Self::Sending | Self::Delayed | Self::Delivered | Self::Read | Self::Rejected => {
                return None;
            }
        };
        Some(DeliveryResult { first_seq, seq, outcome })
    }
}

/// The thing that is being delivered. The names appear in Message-IDs and metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display, EnumString, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum DeliveryContent {
    /// Replies of the staff, for the customer.
    Answers,
    /// The same answers, for one recipient in Cc.
    Copy,
    Transcript,
    /// A template, sent by the rule action `email`.
    Rule,
    /// Messages of rules or of the assistant.
    AutoReply,
    /// An incoming email that did not become a message.
    Incoming,
}

/// One step in the delivery to one recipient. `DeliveryAttempted` in the schema explains the fields.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeliveryAttempt {
    /// The journal stores each step once, so a report is safe to repeat.
    pub client_msg_id: ClientMsgId,
    pub channel: Arc<str>,
    pub content: DeliveryContent,
    pub state: DeliveryState,
    pub first_seq: Seq,
    pub seq: Seq,
    pub copy_to: Option<EmailAddress>,
    pub problem: String,
    pub reason: String,
    /// `None` for an email.
    pub part: Option<MessengerPart>,
}

/// A messenger may need several parts for one message, and may limit the replies to each message.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MessengerPart {
    /// Counted from 0.
    pub number: u32,
    /// The customer's message that the part answers, and its number among such parts.
    pub reply_to_seq: Seq,
    pub reply_number: u32,
    /// The start of the call in which the platform has accepted the part.
    pub sent_at: Option<Timestamp>,
    pub external_id: String,
}

/// A step of a delivery, and its meaning for the conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeliveryReport {
    pub step: DeliveryAttempt,
    /// `None` for a copy, and for a step that decides nothing.
    pub result: Option<DeliveryResult>,
    /// The message is one of a rule or of the assistant.
    pub is_automatic: bool,
}
