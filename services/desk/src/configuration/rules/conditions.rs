//! The conditions of a rule in the document. Refuses conditions that can never hold.

use super::{ItemChecker, RuleReferences};
use crate::configuration::routes::{check_condition_alternatives, parse_language_tag};
use frontdesk_core::conversation::is_valid_channel_name;
use frontdesk_core::ids::{CalendarId, QuestionId, QueueId};
use frontdesk_core::queue::routes::RouteConditions;
use frontdesk_core::rules::{
    AGREEING_CHOICE, ClosingSide, MAX_COUNTED_CHATS, NumberRange, PERSON_CHOICE, Question,
    QuestionKind, Rule, RuleAction, RuleConditions, RuleTrigger, SiteRules,
};
use frontdesk_core::tickets::Target;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "conditions of a rule")]
pub(super) struct YamlRuleConditions {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    page: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    language: Vec<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    attributes: BTreeMap<String, Vec<String>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    text: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    channel: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    during: Option<CalendarId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    outside: Option<CalendarId>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    queue: Vec<QueueId>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tag: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    served: Option<bool>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    target: Vec<Target>,
    #[serde(skip_serializing_if = "Option::is_none")]
    visits: Option<YamlRange>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    event: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    question: Vec<QuestionId>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    answer: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    score: Option<YamlRange>,
    #[serde(skip_serializing_if = "Option::is_none")]
    by: Option<ClosingSide>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rating: Option<YamlRange>,
    #[serde(skip_serializing_if = "Option::is_none")]
    rated: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    agreed: Option<QuestionId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    chats: Option<YamlRange>,
}

/// A range in the form `2..`, `..3`, `2..4` or `5`.
#[derive(Debug, Clone, Copy)]
struct YamlRange(NumberRange);

impl<'de> Deserialize<'de> for YamlRange {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let (min, max) = text.split_once("..").unwrap_or((text.as_str(), text.as_str()));
        let parse_end = |end: &str| (!end.is_empty()).then(|| end.parse::<u32>()).transpose();
        match (parse_end(min), parse_end(max)) {
            (Ok(min), Ok(max)) if min.or(max).is_some() => Ok(Self(NumberRange { min, max })),
            _ => Err(serde::de::Error::custom("expected a range such as 2.., ..3, 2..4 or 5")),
        }
    }
}

impl Serialize for YamlRange {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let [min, max] =
            [self.0.min, self.0.max].map(|end| end.map(|n| n.to_string()).unwrap_or_default());
        serializer.serialize_str(&if min == max { min } else { format!("{min}..{max}") })
    }
}

impl YamlRuleConditions {
    pub(super) fn to_conditions(&self) -> RuleConditions {
        let Self { page, language, attributes, text, channel, during, .. } = self.clone();
        RuleConditions {
            visit: RouteConditions { page, language, attributes, text, channel, during },
            outside: self.outside.clone(),
            queue: self.queue.clone(),
            tag: self.tag.clone(),
            served: self.served,
            target: self.target.clone(),
            visits: self.visits.map(|range| range.0),
            event: self.event.clone(),
            question: self.question.clone(),
            answer: self.answer.clone(),
            score: self.score.map(|range| range.0),
            by: self.by,
            rating: self.rating.map(|range| range.0),
            rated: self.rated,
            agreed: self.agreed.clone(),
            chats: self.chats.map(|range| range.0),
        }
    }

    pub(super) fn from_conditions(stored: &RuleConditions) -> Self {
        let RouteConditions { page, language, attributes, text, channel, during } =
            stored.visit.clone();
        Self {
            page,
            language,
            attributes,
            text,
            channel,
            during,
            outside: stored.outside.clone(),
            queue: stored.queue.clone(),
            tag: stored.tag.clone(),
            served: stored.served,
            target: stored.target.clone(),
            visits: stored.visits.map(YamlRange),
            event: stored.event.clone(),
            question: stored.question.clone(),
            answer: stored.answer.clone(),
            score: stored.score.map(YamlRange),
            by: stored.by,
            rating: stored.rating.map(YamlRange),
            rated: stored.rated,
            agreed: stored.agreed.clone(),
            chats: stored.chats.map(YamlRange),
        }
    }
}

fn trigger_has_condition(trigger: RuleTrigger, condition: &str) -> bool {
    use RuleTrigger::{Answered, Closed, Event, Hand, Message, Rated, Started, Visit};
    match condition {
        "page" | "language" | "during" | "outside" => trigger != Hand,
        "visits" => matches!(trigger, Visit | Event),
        "event" => trigger == Event,
        "target" => trigger == RuleTrigger::Due,
        "text" => matches!(trigger, Started | Message),
        "question" | "answer" | "score" => trigger == Answered,
        "by" | "rated" | "chats" => trigger == Closed,
        "rating" => matches!(trigger, Rated | Closed),
        "agreed" => !matches!(trigger, Visit | Event | Hand | Started),
        _ => !matches!(trigger, Visit | Event | Hand),
    }
}

pub(super) fn check_conditions(
    item: &mut ItemChecker<'_>,
    rule: &Rule,
    references: &RuleReferences<'_>,
) {
    let mut refuse = |condition: &str, reason: String| {
        item.refuse(&format!("when.{condition}"), reason);
    };
    let given = serde_json::to_value(YamlRuleConditions::from_conditions(&rule.conditions));
    let given = given.iter().filter_map(|conditions| conditions.as_object()).flatten();
    for (condition, _) in given.filter(|(name, _)| !trigger_has_condition(rule.trigger, name)) {
        let trigger = rule.trigger.as_str();
        refuse(condition, format!("the condition {condition} is not possible on {trigger}"));
    }
    check_condition_values(&rule.conditions, references, &mut refuse);
    let when = &rule.conditions;
    let never = |reason: &str| format!("can never fire: {reason}");
    if let Some(Err(reason)) =
        when.agreed.as_ref().map(|name| check_visitor_can_agree(name, references.site_rules))
    {
        refuse("agreed", never(&reason));
    }
    match rule.trigger {
        RuleTrigger::Closed if when.chats.is_some() && rule.after.is_none() => {
            refuse("chats", "the condition chats needs after".into());
        }
        RuleTrigger::Closed if when.rated == Some(false) && when.rating.is_some() => {
            refuse("rated", never("a chat without a rating has no stars"));
        }
        RuleTrigger::Event if when.event.is_empty() => {
            refuse("event", "needs the name of at least one event".into());
        }
        RuleTrigger::Started if !when.tag.is_empty() => {
            refuse("tag", never("a new chat has no tags"));
        }
        RuleTrigger::Started if when.served == Some(true) => {
            refuse("served", never("a new chat has had no agent"));
        }
        RuleTrigger::Unanswered if when.served == Some(false) => {
            refuse("served", never("unanswered needs an agent, use late for waiting chats"));
        }
        RuleTrigger::Answered => {
            if let Err((condition, reason)) = check_answer_can_come(when, references.site_rules) {
                refuse(condition, never(&reason));
            }
        }
        _ => {}
    }
}

fn check_condition_values(
    when: &RuleConditions,
    references: &RuleReferences<'_>,
    refuse: &mut impl FnMut(&str, String),
) {
    let visit = &when.visit;
    let lists = [
        ("page", &visit.page),
        ("language", &visit.language),
        ("text", &visit.text),
        ("channel", &visit.channel),
        ("tag", &when.tag),
        ("event", &when.event),
        ("answer", &when.answer),
    ];
    let lists = lists.into_iter().filter(|(_, list)| !list.is_empty());
    for (condition, list) in lists.chain(visit.attributes.values().map(|list| ("attributes", list)))
    {
        check_condition_alternatives(condition, list).unwrap_or_else(|r| refuse(condition, r));
    }
    if let Some(reason) = visit.language.iter().find_map(|tag| parse_language_tag(tag).err()) {
        refuse("language", reason.to_string());
    }
    if !visit.channel.iter().all(|name| is_valid_channel_name(name)) {
        refuse("channel", "a channel must have 1 to 32 characters: a-z, 0-9 and -".into());
    }
    for (condition, name) in [("during", &visit.during), ("outside", &when.outside)] {
        if let Some(name) = name.as_ref().filter(|name| !references.calendars.contains_key(*name)) {
            refuse(condition, format!("there is no calendar {name}"));
        }
    }
    if when.outside.is_some() && when.outside == visit.during {
        refuse("outside", "can never fire: during and outside name the same hours".into());
    }
    if let Some(name) = when.queue.iter().find(|id| references.queues.iter().all(|q| q.id != **id))
    {
        refuse("queue", format!("there is no queue {name}"));
    }
    let ranges = [
        ("visits", when.visits, 1, u32::MAX),
        ("score", when.score, 0, 10),
        ("rating", when.rating, 1, 5),
        ("chats", when.chats, 1, MAX_COUNTED_CHATS),
    ];
    for (condition, range, least, most) in ranges {
        let Some(NumberRange { min, max }) = range else { continue };
        if min.unwrap_or(least).max(least) > max.unwrap_or(most).min(most) {
            refuse(condition, format!("can never fire: {condition} is never in this range"));
        }
    }
}

/// Includes the questions of disabled rules, so that a rule can be paused by itself.
fn asked_questions(site_rules: &SiteRules) -> Vec<&QuestionId> {
    let of_questions = site_rules.questions.iter().flat_map(Question::all_actions);
    let all_actions = site_rules.rules.iter().flat_map(|rule| &rule.actions).chain(of_questions);
    all_actions.filter_map(RuleAction::asked_question).collect()
}

fn check_visitor_can_agree(name: &QuestionId, site_rules: &SiteRules) -> Result<(), String> {
    let question = site_rules.find_question(name);
    let question = question.ok_or_else(|| format!("there is no question {name}"))?;
    if question.choices.iter().all(|choice| &*choice.name != AGREEING_CHOICE) {
        return Err(format!("the question {name} has no choice {AGREEING_CHOICE}"));
    }
    match asked_questions(site_rules).contains(&name) {
        true => Ok(()),
        false => Err(format!("no rule asks the question {name}")),
    }
}

/// Checks that some question is asked whose answer can fulfil the conditions. The error names a
/// condition and the reason.
fn check_answer_can_come(
    when: &RuleConditions,
    site_rules: &SiteRules,
) -> Result<(), (&'static str, String)> {
    if let Some(name) = when.question.iter().find(|name| site_rules.find_question(name).is_none()) {
        return Err(("question", format!("there is no question {name}")));
    }
    let asked = asked_questions(site_rules);
    let mut questions: Vec<&Question> = site_rules.questions.iter().collect();
    questions.retain(|q| asked.contains(&&q.name) && when.allows_question(&q.name));
    if questions.is_empty() {
        return Err(("question", "no rule asks such a question".into()));
    }
    questions.retain(|question| when.score.is_none() || question.kind.is_survey());
    if questions.is_empty() {
        return Err(("score", "only questions for stars or a score have a score".into()));
    }
    let has_choice = |question: &Question, name: &str| {
        question.kind == QuestionKind::Choice && name == PERSON_CHOICE
            || question.choices.iter().any(|choice| &*choice.name == name)
    };
    match when.answer.iter().find(|name| !questions.iter().any(|q| has_choice(q, name))) {
        Some(name) => Err(("answer", format!("there is no choice {name}"))),
        None => Ok(()),
    }
}
