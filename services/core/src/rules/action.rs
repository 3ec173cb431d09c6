//! The actions that rules, alarms and answers to questions share.

use crate::conversation::LocalizedText;
use crate::ids::{PriorityId, QuestionId, QueueId};
use crate::time::Millis;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RuleAction {
    /// Adds this number of minutes to the conversation's priority.
    RaisePriority(u32),
    /// Gives the conversation the minutes of this named priority.
    SetPriority(PriorityId),
    /// Moves the conversation to another queue. Its waiting time is kept.
    MoveToQueue(QueueId),
    /// Marks the conversation on the supervisor board.
    Notify,
    /// Sends the visitor a message.
    Message(LocalizedText),
    Close,
    Ask(QuestionId),
    /// Adds a tag.
    Tag(Arc<str>),
    /// Sends the visitor the mail template with this name.
    Mail(Arc<str>),
    /// Mails the visitor the conversation.
    Transcript,
    /// Delivers the event `RuleFired` to the webhook with this name.
    Webhook(Arc<str>),
    /// Parks the conversation for this time; `None`: until the visitor answers.
    Park(Option<Millis>),
}

/// An action without its values, as events store it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RuleActionKind {
    RaisePriority,
    MoveToQueue,
    Notify,
    Message,
    Close,
    Ask,
    Tag,
    /// The widget has shown an invitation.
    Invite,
    Mail,
    Transcript,
    Webhook,
    Park,
}

impl RuleActionKind {
    pub const ALL: [Self; 12] = [
        Self::RaisePriority,
        Self::MoveToQueue,
        Self::Notify,
        Self::Message,
        Self::Close,
        Self::Ask,
        Self::Tag,
        Self::Invite,
        Self::Mail,
        Self::Transcript,
        Self::Webhook,
        Self::Park,
    ];

    /// The name in the document and in the client protocol.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::RaisePriority => "priority",
            Self::MoveToQueue => "queue",
            Self::Notify => "notify",
            Self::Message => "message",
            Self::Close => "close",
            Self::Ask => "ask",
            Self::Tag => "tag",
            Self::Invite => "invite",
            Self::Mail => "mail",
            Self::Transcript => "transcript",
            Self::Webhook => "webhook",
            Self::Park => "park",
        }
    }
}

impl RuleAction {
    pub const fn action_kind(&self) -> RuleActionKind {
        match self {
            Self::RaisePriority(_) | Self::SetPriority(_) => RuleActionKind::RaisePriority,
            Self::MoveToQueue(_) => RuleActionKind::MoveToQueue,
            Self::Notify => RuleActionKind::Notify,
            Self::Message(_) => RuleActionKind::Message,
            Self::Close => RuleActionKind::Close,
            Self::Ask(_) => RuleActionKind::Ask,
            Self::Tag(_) => RuleActionKind::Tag,
            Self::Mail(_) => RuleActionKind::Mail,
            Self::Transcript => RuleActionKind::Transcript,
            Self::Webhook(_) => RuleActionKind::Webhook,
            Self::Park(_) => RuleActionKind::Park,
        }
    }

    /// Whether the courier carries out the action when it reads the event `RuleFired`.
    pub const fn is_for_courier(&self) -> bool {
        matches!(self, Self::Mail(_) | Self::Transcript | Self::Webhook(_))
    }

    pub const fn asked_question(&self) -> Option<&QuestionId> {
        match self {
            Self::Ask(question) => Some(question),
            _ => None,
        }
    }
}
