//! The waits to which rules on `late` and `unanswered` react.

use frontdesk_core::time::Millis;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AlarmKind {
    /// The customer has waited longer than `answer_within` of the priority or the queue.
    AnswerOverdue,
    /// The conversation has waited in its queue for the time `after`.
    LongWait,
    /// The team has not answered the customer for the time `after`.
    Unanswered,
}

/// The length of a wait at which some rule may fire.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct AlarmTime {
    pub kind: AlarmKind,
    pub after: Millis,
}
