//! The causes to which rules react, and the conditions under which they fire.

use super::{MAX_RULES_PER_CAUSE, Rule, RuleTrigger};
use crate::conversation::{AlarmKind, ClosedReason, Event, EventBody, GivenAnswer, QuestionPart};
use crate::ids::{CalendarId, QuestionId, QueueId};
use crate::principal::ParticipantKind;
use crate::queue::routes::{RouteConditions, VisitContext, WordIndex};
use crate::site::opening_hours::OpeningHours;
use crate::tickets::Target;
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

/// All given conditions must hold. A list holds if any of its items does.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RuleConditions {
    /// The conditions that routes have too. `text` is about the message that causes the rule.
    pub visit: RouteConditions,
    /// Holds while these hours are closed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outside: Option<CalendarId>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub queue: Vec<QueueId>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub tag: Vec<String>,
    /// Whether an agent has had the conversation since it began to wait.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub served: Option<bool>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub target: Vec<Target>,
    /// The number of the visit, which only the widget knows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub visits: Option<NumberRange>,
    /// Names of events of the page, which only the widget knows.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub event: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub question: Vec<QuestionId>,
    /// Names of choices.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub answer: Vec<String>,
    /// The answer to a question for stars or a score.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub score: Option<NumberRange>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<ClosingSide>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rating: Option<NumberRange>,
    /// Whether the visitor has given stars since the conversation was last opened.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rated: Option<bool>,
    /// The visitor's last answer to this question is the choice `yes`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agreed: Option<QuestionId>,
    /// The number of the visitor's conversations up to this one, which only the courier knows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chats: Option<NumberRange>,
}

/// Both ends belong to the range.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct NumberRange {
    pub min: Option<u32>,
    pub max: Option<u32>,
}

impl NumberRange {
    pub fn contains(self, number: u32) -> bool {
        self.min.is_none_or(|min| min <= number) && self.max.is_none_or(|max| number <= max)
    }
}

/// The person who has ended a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", expecting = "agent or visitor")]
pub enum ClosingSide {
    Agent,
    Visitor,
}

/// Something that a person has done, or has not done in time.
#[derive(Debug, Clone, Copy)]
pub(crate) enum RuleCause<'e> {
    Started { first_message: &'e str },
    Message(&'e str),
    Answered(&'e GivenAnswer),
    Overdue { kind: AlarmKind, after: Millis },
    Due(Target),
    Closed(ClosingSide),
    DelayEnded { side: ClosingSide, chat_count: u32 },
    Rated,
}

impl<'e> RuleCause<'e> {
    /// `None` for everything that rules and bots do. A start takes several events, so it is no
    /// cause here.
    pub(crate) fn from_event(event: &'e Event) -> Option<Self> {
        use ParticipantKind::{Agent, Supervisor, Visitor};
        match (&event.body, event.by.kind) {
            (EventBody::Message { text, question, .. }, Visitor) => match question.as_deref() {
                Some(QuestionPart::Answer(answer)) => Some(Self::Answered(answer)),
                Some(QuestionPart::Ask(_)) | None => Some(Self::Message(text)),
            },
            (EventBody::Closed { .. }, Visitor) => Some(Self::Closed(ClosingSide::Visitor)),
            (EventBody::Closed { reason: ClosedReason::ByAgent }, Agent | Supervisor) => {
                Some(Self::Closed(ClosingSide::Agent))
            }
            (EventBody::Rated { .. }, Visitor) => Some(Self::Rated),
            (EventBody::TargetMissed { target }, _) => Some(Self::Due(*target)),
            (EventBody::AlarmRaised(alarm), _) => {
                Some(Self::Overdue { kind: alarm.kind, after: alarm.after })
            }
            _ => None,
        }
    }

    /// Checks the trigger, and the conditions that belong to it.
    fn triggers_rule(self, rule: &Rule) -> bool {
        let when = &rule.conditions;
        match (self, rule.trigger) {
            (Self::Started { .. }, RuleTrigger::Started)
            | (Self::Message(_), RuleTrigger::Message)
            | (Self::Rated, RuleTrigger::Rated) => true,
            (Self::Answered(answer), RuleTrigger::Answered) => when.answer_holds(answer),
            (Self::Due(target), RuleTrigger::Due) => {
                when.target.is_empty() || when.target.contains(&target)
            }
            (Self::Overdue { kind, after }, _) => {
                let causing_alarm = rule.causing_alarm();
                causing_alarm == Some((kind, None)) || causing_alarm == Some((kind, Some(after)))
            }
            (Self::Closed(side), RuleTrigger::Closed) => {
                rule.after.is_none() && when.by.is_none_or(|by| by == side)
            }
            (Self::DelayEnded { side, chat_count }, RuleTrigger::Closed) => {
                when.by.is_none_or(|by| by == side)
                    && when.chats.is_none_or(|range| range.contains(chat_count))
            }
            _ => false,
        }
    }

    /// The rules among `candidates` that fire, in their order.
    pub(crate) fn select_rules<'r>(
        self,
        candidates: impl Iterator<Item = &'r Rule>,
        facts: &RuleFacts<'_>,
        calendars: &BTreeMap<CalendarId, Arc<OpeningHours>>,
        now: Timestamp,
    ) -> Vec<&'r Rule> {
        let text = match self {
            Self::Started { first_message: text } | Self::Message(text) => text,
            _ => "",
        };
        let visit = VisitContext {
            page: facts.page,
            language: facts.language,
            attributes: &facts.attributes,
            text,
            channel: facts.channel,
            now,
            calendars,
        };
        let words = WordIndex::new(text);
        let fires = |rule: &&Rule| {
            let when = &rule.conditions;
            self.triggers_rule(rule)
                && when.state_holds(facts)
                && when.visit.find_failed_condition(&visit, &words).is_none()
                && when.hours_hold(calendars, now)
        };
        candidates.filter(fires).take(MAX_RULES_PER_CAUSE).collect()
    }
}

/// The part of a conversation's state on which conditions depend.
pub(crate) struct RuleFacts<'c> {
    pub(crate) page: &'c str,
    pub(crate) language: &'c str,
    pub(crate) channel: &'c str,
    /// From the page and from the signed-in customer.
    pub(crate) attributes: Cow<'c, BTreeMap<Arc<str>, Arc<str>>>,
    pub(crate) queue: &'c QueueId,
    pub(crate) tags: &'c [Arc<str>],
    pub(crate) was_served: bool,
    pub(crate) stars: Option<u8>,
    pub(crate) agreed_questions: &'c [QuestionId],
}

impl RuleConditions {
    pub fn allows_queue(&self, queue: &QueueId) -> bool {
        self.queue.is_empty() || self.queue.contains(queue)
    }

    pub fn allows_question(&self, question: &QuestionId) -> bool {
        self.question.is_empty() || self.question.contains(question)
    }

    /// Checks `during` and `outside`.
    pub(super) fn hours_hold(
        &self,
        calendars: &BTreeMap<CalendarId, Arc<OpeningHours>>,
        now: Timestamp,
    ) -> bool {
        let is_open = |name: &CalendarId| calendars.get(name).is_some_and(|h| h.is_open(now));
        self.visit.during.as_ref().is_none_or(is_open)
            && !self.outside.as_ref().is_some_and(is_open)
    }

    fn state_holds(&self, facts: &RuleFacts<'_>) -> bool {
        let has_tag = |wanted: &String| facts.tags.iter().any(|tag| &**tag == wanted.as_str());
        self.allows_queue(facts.queue)
            && (self.tag.is_empty() || self.tag.iter().any(has_tag))
            && self.served.is_none_or(|served| served == facts.was_served)
            && self.rated.is_none_or(|rated| rated == facts.stars.is_some())
            && self.rating.is_none_or(|range| facts.stars.is_some_and(|n| range.contains(n.into())))
            && self.agreed.as_ref().is_none_or(|name| facts.agreed_questions.contains(name))
    }

    fn answer_holds(&self, answer: &GivenAnswer) -> bool {
        let is_chosen = |name: &String| answer.choice() == Some(name.as_str());
        let number = answer.survey_number().map(u32::from);
        self.allows_question(&answer.question)
            && (self.answer.is_empty() || self.answer.iter().any(is_chosen))
            && self.score.is_none_or(|range| number.is_some_and(|number| range.contains(number)))
    }
}
