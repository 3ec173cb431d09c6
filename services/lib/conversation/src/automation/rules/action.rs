//! The actions that rules and answers to questions share.

use super::Invitation;
use crate::content::localized_text::LocalizedText;
use frontdesk_core::ids::{PriorityId, QuestionId, QueueId};
use frontdesk_core::problem::{self, Problem};
use frontdesk_core::protocol_limits::{MAX_SNOOZE_TIME, MAX_TAG_BYTES};
use frontdesk_core::setting_schema::{DurationText, Format, MaxBytes, MinutesText, SnoozeText};
use frontdesk_core::time::Millis;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use strum::{IntoStaticStr, VariantArray};

/// For one rule, question or choice.
pub const MAX_ACTIONS: usize = 8;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(title = "Action")]
pub enum RuleAction {
    /// Adds whole minutes to the conversation's priority, or gives it a named priority.
    Priority(PriorityChange),
    /// Moves the conversation to another queue. Its waiting time is kept.
    #[serde(rename = "queue")]
    MoveToQueue(QueueId),
    /// Marks the conversation on the supervisor board.
    Notify,
    /// Sends the visitor a text, by language. It may contain placeholders, such as `{first_name}`.
    Message(LocalizedText),
    /// Ends the conversation. Only a macro ends one that has an unanswered question.
    Resolve,
    /// Ends the conversation even if it has an unanswered question. Reports count it as discarded.
    Discard,
    /// Asks the question with this name.
    Ask(QuestionId),
    /// Adds a tag.
    Tag(#[schemars(transform = MaxBytes(MAX_TAG_BYTES))] Arc<str>),
    /// The widget shows a greeting. Only on `visit` and `event`.
    Invite(Box<Invitation>),
    /// Sends the visitor the email template with this name.
    Email(Arc<str>),
    /// Emails the visitor the conversation.
    Transcript,
    /// Delivers the event `rule_fired` to the webhook with this name.
    Webhook(Arc<str>),
    /// Snoozes the conversation for this time, or with `reply` until the visitor answers.
    Snooze(
        #[serde(with = "SnoozeText")]
        #[schemars(extend("x-range" = ["1s", DurationText::print(MAX_SNOOZE_TIME)]))]
        Option<Millis>,
    ),
}

/// In a document, a name begins with a letter, and a duration does not.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "String", into = "String")]
#[schemars(transform = Format::Priority, extend("x-range" = ["1m", "1day"]))]
pub enum PriorityChange {
    AddMinutes(u32),
    Named(PriorityId),
}

impl TryFrom<String> for PriorityChange {
    type Error = Problem;

    fn try_from(text: String) -> Result<Self, Problem> {
        match text.starts_with(|first: char| first.is_ascii_alphabetic()) {
            true => text.parse().map(Self::Named).map_err(problem::invalid_slug),
            false => MinutesText::parse(&text).map(Self::AddMinutes),
        }
    }
}

impl From<PriorityChange> for String {
    fn from(change: PriorityChange) -> Self {
        match change {
            PriorityChange::AddMinutes(minutes) => MinutesText::print(minutes),
            PriorityChange::Named(name) => name.to_string(),
        }
    }
}

/// An action without its values, as events store it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, IntoStaticStr, VariantArray)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum RuleActionKind {
    #[strum(serialize = "priority")]
    RaisePriority,
    #[strum(serialize = "queue")]
    MoveToQueue,
    Notify,
    Message,
    Resolve,
    Ask,
    Tag,
    /// The widget has shown a greeting.
    Invite,
    Email,
    Transcript,
    Webhook,
    Snooze,
    Discard,
}

impl RuleActionKind {
    pub const ALL: &[Self] = Self::VARIANTS;

    /// The name in the document and in the client protocol.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

impl RuleAction {
    pub const fn action_kind(&self) -> RuleActionKind {
        match self {
            Self::Priority(_) => RuleActionKind::RaisePriority,
            Self::MoveToQueue(_) => RuleActionKind::MoveToQueue,
            Self::Notify => RuleActionKind::Notify,
            Self::Message(_) => RuleActionKind::Message,
            Self::Resolve => RuleActionKind::Resolve,
            Self::Discard => RuleActionKind::Discard,
            Self::Ask(_) => RuleActionKind::Ask,
            Self::Tag(_) => RuleActionKind::Tag,
            Self::Invite(_) => RuleActionKind::Invite,
            Self::Email(_) => RuleActionKind::Email,
            Self::Transcript => RuleActionKind::Transcript,
            Self::Webhook(_) => RuleActionKind::Webhook,
            Self::Snooze(_) => RuleActionKind::Snooze,
        }
    }

    /// Whether the courier carries out the action when it reads the event `RuleFired`.
    pub const fn is_for_courier(&self) -> bool {
        matches!(self, Self::Email(_) | Self::Transcript | Self::Webhook(_))
    }

    pub const fn asked_question(&self) -> Option<&QuestionId> {
        match self {
            Self::Ask(question) => Some(question),
            _ => None,
        }
    }
}
