//! The causes to which rules react, and the conditions under which they fire.

use super::{AlarmKind, GivenAnswer};
use crate::automation::queue_routes::{RouteConditions, alternatives};
use crate::content::text::normalize_tag;
use crate::opening_hours::OpeningHours;
use crate::tickets::Target;
use frontdesk_core::ids::{CalendarId, QuestionId, QueueId};
use frontdesk_core::problem::{self, Problem};
use frontdesk_core::setting_schema::Format;
use frontdesk_core::time::{Millis, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

/// All given conditions must hold. A list holds if any of its items does.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(title = "Rule conditions")]
pub struct RuleConditions {
    #[serde(flatten)]
    pub visit: RouteConditions,
    /// Holds while this calendar is closed.
    pub outside: Option<CalendarId>,
    /// The conversation's queue.
    pub queue: Vec<QueueId>,
    /// A tag of the conversation.
    #[schemars(transform = alternatives)]
    pub tag: Vec<String>,
    /// Whether an agent has had the conversation since it began to wait.
    pub served: Option<bool>,
    /// The SLA target that was missed.
    pub target: Vec<Target>,
    /// The number of the visit to the website, such as `2..`, `..3`, `2..4` or `5`.
    pub visits: Option<NumberRange>,
    /// The name of the event that the page reports.
    #[schemars(transform = alternatives)]
    pub event: Vec<String>,
    /// The question that the visitor has answered.
    pub question: Vec<QuestionId>,
    /// The name of the visitor's choice.
    #[schemars(transform = alternatives)]
    pub answer: Vec<String>,
    /// The answer to a question for a rating or a score.
    pub score: Option<NumberRange>,
    /// The person who has ended the conversation.
    pub by: Option<ResolvingSide>,
    /// The visitor's rating, from 1 to 5.
    pub rating: Option<NumberRange>,
    /// Whether the visitor has rated the conversation since it was last opened.
    pub rated: Option<bool>,
    /// The visitor's last answer to this question is the choice `yes`.
    pub agreed: Option<QuestionId>,
    /// The number of the visitor's conversations up to this one. The rule needs `after`.
    pub chats: Option<NumberRange>,
}

/// Both ends belong to the range.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "String", into = "String")]
#[schemars(transform = Format::NumberRange, extend("type" = ["string", "integer"]))]
pub struct NumberRange {
    pub min: Option<u32>,
    pub max: Option<u32>,
}

impl TryFrom<String> for NumberRange {
    type Error = Problem;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let (min, max) = text.split_once("..").unwrap_or((text.as_str(), text.as_str()));
        let parse_end = |end: &str| (!end.is_empty()).then(|| end.parse::<u32>()).transpose();
        match (parse_end(min), parse_end(max)) {
            (Ok(min), Ok(max)) if min.or(max).is_some() => Ok(Self { min, max }),
            _ => Err(problem::invalid_range()),
        }
    }
}

impl From<NumberRange> for String {
    fn from(range: NumberRange) -> Self {
        let [min, max] =
            [range.min, range.max].map(|end| end.map(|n| n.to_string()).unwrap_or_default());
        if min == max { min } else { format!("{min}..{max}") }
    }
}

impl NumberRange {
    pub fn contains(self, number: u32) -> bool {
        self.min.is_none_or(|min| min <= number) && self.max.is_none_or(|max| number <= max)
    }
}

/// The person who has ended a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ResolvingSide {
    Agent,
    Visitor,
}

/// Something that a person has done, or has not done in time.
#[derive(Debug, Clone, Copy)]
pub enum RuleCause<'e> {
    Started { first_message: &'e str },
    Message(&'e str),
    Answered(&'e GivenAnswer),
    Overdue { kind: AlarmKind, after: Millis },
    Due(Target),
    Resolved(ResolvingSide),
    DelayEnded { side: ResolvingSide, chat_count: u32 },
    Rated,
}

/// The part of a conversation's state on which conditions depend.
pub struct RuleFacts<'c> {
    pub page: &'c str,
    pub language: &'c str,
    pub channel: &'c str,
    /// From the page and from the signed-in customer.
    pub attributes: Cow<'c, BTreeMap<Arc<str>, Arc<str>>>,
    pub queue: &'c QueueId,
    pub tags: &'c [Arc<str>],
    pub was_served: bool,
    pub stars: Option<u8>,
    pub agreed_questions: &'c [QuestionId],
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

    pub(super) fn state_holds(&self, facts: &RuleFacts<'_>) -> bool {
        let has_tag = |wanted: &String| facts.tags.contains(&normalize_tag(wanted).into());
        self.allows_queue(facts.queue)
            && (self.tag.is_empty() || self.tag.iter().any(has_tag))
            && self.served.is_none_or(|served| served == facts.was_served)
            && self.rated.is_none_or(|rated| rated == facts.stars.is_some())
            && self.rating.is_none_or(|range| facts.stars.is_some_and(|n| range.contains(n.into())))
            && self.agreed.as_ref().is_none_or(|name| facts.agreed_questions.contains(name))
    }

    pub(super) fn answer_holds(&self, answer: &GivenAnswer) -> bool {
        let is_chosen = |name: &String| answer.choice() == Some(name.as_str());
        let number = answer.survey_number().map(u32::from);
        self.allows_question(&answer.question)
            && (self.answer.is_empty() || self.answer.iter().any(is_chosen))
            && self.score.is_none_or(|range| number.is_some_and(|number| range.contains(number)))
    }
}
