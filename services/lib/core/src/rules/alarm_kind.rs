//! The waits to which rules on `late` and `unanswered` react.

use super::{Rule, SiteRules};
use crate::ids::QueueId;
use crate::time::Millis;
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

impl SiteRules {
    /// Each time once, for a queue with this SLA target.
    pub fn alarm_times(&self, queue: &QueueId, answer_within: Option<Millis>) -> Vec<AlarmTime> {
        let rules = self.enabled_rules().filter(|rule| rule.conditions.allows_queue(queue));
        let mut times: Vec<_> = rules
            .filter_map(Rule::causing_alarm)
            .filter_map(|(kind, after)| Some(AlarmTime { kind, after: after.or(answer_within)? }))
            .collect();
        times.sort_unstable();
        times.dedup();
        times
    }
}
