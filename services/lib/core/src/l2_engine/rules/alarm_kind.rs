//! The states of a conversation to which alarms and rules about time react.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The state that triggers an alarm.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum AlarmKind {
    /// The visitor has waited longer than the queue's `answer_within`.
    AnswerOverdue,
    /// The conversation has waited in its queue for the time `after`.
    LongWait,
    /// The agent has not answered the visitor for the time `after`.
    Unanswered,
    /// The visitor ended the conversation, or was lost, before an agent had it.
    Abandoned,
    /// The visitor has had no connection for the time `after`.
    VisitorLost,
}

impl AlarmKind {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::AnswerOverdue => "answer_overdue",
            Self::LongWait => "long_wait",
            Self::Unanswered => "unanswered",
            Self::Abandoned => "abandoned",
            Self::VisitorLost => "visitor_lost",
        }
    }
}
