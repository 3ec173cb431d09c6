//! The kinds of event to which a rule can react.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[derive(Serialize, Deserialize, JsonSchema, IntoStaticStr, VariantArray)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum RuleTrigger {
    /// A page is open. The widget evaluates it.
    Visit,
    /// The page reports an event. The widget evaluates it.
    Event,
    /// A conversation starts.
    Started,
    /// The visitor writes. An answer to a question does not count.
    Message,
    /// The visitor answers a question.
    Answered,
    /// The team does not answer. A live chat must have an agent.
    Unanswered,
    /// The conversation waits too long in its queue.
    Late,
    /// A target of the queue is missed.
    Due,
    /// A person ends the conversation. With `after`, the rule is a delayed rule.
    Resolved,
    /// The visitor rates the conversation.
    Rated,
    /// An agent runs the rule as a macro.
    Hand,
}

impl RuleTrigger {
    pub const ALL: &[Self] = Self::VARIANTS;

    /// The name in the document and in the client protocol.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}
