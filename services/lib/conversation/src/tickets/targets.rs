//! A queue's time limits for the first answer, the next answer and the solution.

use frontdesk_core::time::{Millis, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Target {
    /// The staff's first message.
    Answer,
    /// The staff's next message after one of the visitor.
    Reply,
    /// The end of the conversation.
    Resolve,
}

impl Target {
    pub const ALL: [Self; 3] = [Self::Answer, Self::Reply, Self::Resolve];
}

/// Sorted by time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct DueTime {
    pub at: Timestamp,
    pub target: Target,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueTargets {
    pub answer_within: Option<Millis>,
    pub reply_within: Option<Millis>,
    pub resolve_within: Option<Millis>,
}

impl QueueTargets {
    pub fn allowed_time(&self, target: Target) -> Option<Millis> {
        match target {
            Target::Answer => self.answer_within,
            Target::Reply => self.reply_within,
            Target::Resolve => self.resolve_within,
        }
    }
}
