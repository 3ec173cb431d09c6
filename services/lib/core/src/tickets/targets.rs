//! A queue's time limits for the first answer, the next answer and the solution.

use crate::conversation::{Event, EventBody, ResolvedReason};
use crate::ids::CalendarId;
use crate::site::QueueConfig;
use crate::time::{Millis, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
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

impl DueTime {
    /// Whether the event meets this running target or shows that it was missed. `None` if neither.
    /// Lists and reports both judge by this.
    pub(crate) fn judge_event(self, event: &Event) -> Option<bool> {
        let is_for_resolving = self.target == Target::Resolve;
        match &event.body {
            // The timer may come after a late answer.
            _ if event.at > self.at => Some(false),
            EventBody::TargetMissed { target } if *target == self.target => Some(false),
            EventBody::Message { .. } if !is_for_resolving => event.by.agent_id().map(|_| true),
            EventBody::Resolved { reason: ResolvedReason::ByAgent | ResolvedReason::ByRule } => {
                is_for_resolving.then_some(true)
            }
            _ => None,
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueTargets {
    pub answer_within: Option<Millis>,
    pub reply_within: Option<Millis>,
    pub resolve_within: Option<Millis>,
    /// The hours that count; `None`: all.
    pub hours: Option<CalendarId>,
}

impl QueueTargets {
    /// `None` if the queue has no target.
    pub fn of_queue(queue: &QueueConfig) -> Option<Self> {
        let QueueConfig { answer_within, reply_within, resolve_within, .. } = *queue;
        answer_within.or(reply_within).or(resolve_within)?;
        Some(Self { answer_within, reply_within, resolve_within, hours: queue.hours.clone() })
    }

    pub fn allowed_time(&self, target: Target) -> Option<Millis> {
        match target {
            Target::Answer => self.answer_within,
            Target::Reply => self.reply_within,
            Target::Resolve => self.resolve_within,
        }
    }
}
