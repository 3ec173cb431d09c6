//! The sections `priorities` and `fields` of a site's document, and the targets of its queues.

use super::change_lines::describe_object_changes;
use super::document_check::DocumentChecker;
use super::yaml_format::{SiteConfigDocument, YamlDuration, YamlQueue};
use crate::validate;
use frontdesk_core::conversation::MAX_EXTRA_PRIORITY_MINUTES;
use frontdesk_core::ids::{FieldId, PriorityId};
use frontdesk_core::rules::{Rule, RuleAction, RuleTrigger, SiteRules};
use frontdesk_core::site::QueueConfig;
use frontdesk_core::tickets::{
    FieldDefinition, FieldKind, MAX_FIELDS, NamedPriority, QueueTargets, Target, TicketSettings,
};
use frontdesk_core::time::Millis;
use serde::de::IntoDeserializer as _;
use serde::{Deserialize, Deserializer, Serialize};
use serde_saphyr::{Location, Spanned};

const MAX_PRIORITIES: usize = 16;
const MAX_CHOICES: usize = 64;
/// All fields together must fit into the Welcome of the staff.
const MAX_CHOICE_BYTES: usize = 100;
const MIN_TARGET: Millis = Millis::from_secs(1);
const MAX_ANSWER_TARGET: Millis = Millis::from_mins(7 * 24 * 60);
const MAX_TARGET: Millis = Millis::from_mins(90 * 24 * 60);

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a priority")]
pub(super) struct YamlPriority {
    pub(super) name: PriorityId,
    #[serde(default)]
    title: Option<String>,
    minutes: i32,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a field")]
pub(super) struct YamlField {
    pub(super) name: FieldId,
    #[serde(default)]
    title: Option<String>,
    #[serde(default)]
    kind: FieldKind,
    #[serde(default)]
    choices: Vec<String>,
    #[serde(default)]
    required: Option<bool>,
}

/// The value of the action `priority`. A name begins with a letter, and a duration does not.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub(super) enum YamlPriorityChange {
    Add(YamlDuration),
    Named(PriorityId),
}

impl<'de> Deserialize<'de> for YamlPriorityChange {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        match begins_with_letter(&text) {
            true => PriorityId::deserialize(text.into_deserializer()).map(Self::Named),
            false => YamlDuration::deserialize(text.into_deserializer()).map(Self::Add),
        }
    }
}

fn begins_with_letter(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphabetic())
}

pub(super) fn check_and_convert_tickets(
    checker: &mut DocumentChecker,
    document: &SiteConfigDocument,
) -> TicketSettings {
    TicketSettings {
        priorities: check_and_convert_priorities(checker, &document.priorities),
        fields: check_and_convert_fields(checker, &document.fields),
    }
}

fn check_title(title: Option<&String>, refuse: &mut impl FnMut(&str, String)) -> Option<String> {
    validate::normalize_name(title?).map_err(|reason| refuse("title", reason.to_string())).ok()
}

fn check_and_convert_priorities(
    checker: &mut DocumentChecker,
    all: &[Spanned<YamlPriority>],
) -> Vec<NamedPriority> {
    if let Some(excess) = all.get(MAX_PRIORITIES) {
        let reason = format!("there are more than {MAX_PRIORITIES} priorities");
        checker.add_problem(excess.referenced, reason);
    }
    let mut priorities: Vec<NamedPriority> = Vec::new();
    for Spanned { value, referenced, .. } in all.iter().take(MAX_PRIORITIES) {
        let (name, minutes, most) = (value.name.clone(), value.minutes, MAX_EXTRA_PRIORITY_MINUTES);
        let mut refuse = |field: &str, reason: String| {
            checker.add_field_problem(*referenced, field, format!("priority {name}: {reason}"));
        };
        if !begins_with_letter(name.as_str()) {
            refuse("name", "the name must begin with a letter".into());
        }
        if priorities.iter().any(|earlier| earlier.name == name) {
            refuse("name", "is listed twice".into());
        }
        if !(-most..=most).contains(&minutes) {
            refuse("minutes", format!("minutes {minutes} is not within -{most} to {most}"));
        }
        if let Some(earlier) = priorities.iter().find(|earlier| earlier.minutes == minutes) {
            refuse("minutes", format!("has the same minutes as {}", earlier.name));
        }
        let title = check_title(value.title.as_ref(), &mut refuse);
        priorities.push(NamedPriority { name, title, minutes });
    }
    priorities
}

fn check_and_convert_fields(
    checker: &mut DocumentChecker,
    all: &[Spanned<YamlField>],
) -> Vec<FieldDefinition> {
    if let Some(excess) = all.get(MAX_FIELDS) {
        checker.add_problem(excess.referenced, format!("there are more than {MAX_FIELDS} fields"));
    }
    let mut fields: Vec<FieldDefinition> = Vec::new();
    for Spanned { value, referenced, .. } in all.iter().take(MAX_FIELDS) {
        let name = value.name.clone();
        let mut refuse = |field: &str, reason: String| {
            checker.add_field_problem(*referenced, field, format!("field {name}: {reason}"));
        };
        if fields.iter().any(|earlier| earlier.name == name) {
            refuse("name", "is listed twice".into());
        }
        check_choices(value).unwrap_or_else(|reason| refuse("choices", reason));
        let title = check_title(value.title.as_ref(), &mut refuse);
        let (choices, required) = (value.choices.clone(), value.required == Some(true));
        fields.push(FieldDefinition { name, title, kind: value.kind, choices, required });
    }
    fields
}

fn check_choices(field: &YamlField) -> Result<(), String> {
    let choices = &field.choices;
    if field.kind != FieldKind::Choice && !choices.is_empty() {
        return Err("only the kind choice has choices".into());
    }
    if field.kind == FieldKind::Choice && !(1..=MAX_CHOICES).contains(&choices.len()) {
        return Err(format!("needs 1 to {MAX_CHOICES} choices"));
    }
    for (index, choice) in choices.iter().enumerate() {
        let is_plain = choice.trim() == choice.as_str() && !choice.contains(char::is_control);
        if !is_plain || !(1..=MAX_CHOICE_BYTES).contains(&choice.len()) {
            return Err(format!(
                "a choice must be one line of 1 to {MAX_CHOICE_BYTES} bytes, without outer spaces"
            ));
        }
        if choices[..index].contains(choice) {
            return Err(format!("the choice {choice} is listed twice"));
        }
    }
    Ok(())
}

pub(super) fn check_queue_targets(checker: &mut DocumentChecker, at: Location, queue: &YamlQueue) {
    let mut refuse = checker.queue_refusal(at, &queue.name);
    for (setting, span, most) in [
        ("answer_within", queue.answer_within, MAX_ANSWER_TARGET),
        ("reply_within", queue.reply_within, MAX_TARGET),
        ("solve_within", queue.solve_within, MAX_TARGET),
    ] {
        if let Some(span) = span.filter(|span| !(MIN_TARGET..=most).contains(&span.0)) {
            let (least, most) = (YamlDuration(MIN_TARGET), YamlDuration(most));
            refuse(setting, format!("{setting} {span} is not within {least} to {most}"));
        }
    }
}

/// Checks that the priorities and targets exist to which rules, questions and alarms refer.
pub(super) fn check_ticket_references(
    checker: &mut DocumentChecker,
    document: &SiteConfigDocument,
    (queues, rules): (&[QueueConfig], &SiteRules),
    settings: &TicketSettings,
) {
    let unknown_priority = |action: &RuleAction| match action {
        RuleAction::SetPriority(name) if settings.find_priority(name).is_none() => {
            Some(format!("there is no priority {name}"))
        }
        _ => None,
    };
    for (yaml, rule) in document.rules.iter().zip(&rules.rules) {
        let mut refuse = |field: &str, reason: &str| {
            let reason = format!("rule {}: {reason}", rule.name);
            checker.add_field_problem(yaml.referenced, field, reason);
        };
        for (nth, action) in rule.actions.iter().enumerate() {
            if let Some(reason) = unknown_priority(action) {
                refuse(&format!("do[{nth}]"), &reason);
            }
        }
        if rule.trigger == RuleTrigger::Due && !can_become_due(rule, queues) {
            refuse("on", "can never fire: no queue has such a target");
        }
    }
    for (yaml, question) in document.questions.iter().zip(&rules.questions) {
        if let Some(reason) = question.all_actions().find_map(unknown_priority) {
            checker.add_problem(yaml.referenced, format!("question {}: {reason}", question.name));
        }
    }
    for (yaml, queue) in document.queues.value.iter().zip(queues) {
        let mut actions = queue.alarms.iter().flat_map(|alarm| &alarm.actions);
        if let Some(reason) = actions.find_map(unknown_priority) {
            checker.queue_refusal(yaml.referenced, &queue.id)("alarms", reason);
        }
    }
}

fn can_become_due(rule: &Rule, queues: &[QueueConfig]) -> bool {
    let when = &rule.conditions;
    let wanted = if when.target.is_empty() { &Target::ALL[..] } else { &when.target[..] };
    let queues = queues.iter().filter(|queue| when.allows_queue(&queue.id));
    let mut targets = queues.filter_map(QueueTargets::of_queue);
    targets.any(|targets| wanted.iter().any(|target| targets.allowed_time(*target).is_some()))
}

pub(super) fn to_yaml_priority(stored: &NamedPriority) -> YamlPriority {
    YamlPriority { name: stored.name.clone(), title: stored.title.clone(), minutes: stored.minutes }
}

pub(super) fn to_yaml_field(stored: &FieldDefinition) -> YamlField {
    let FieldDefinition { name, title, kind, choices, required } = stored.clone();
    YamlField { name, title, kind, choices, required: required.then_some(true) }
}

pub(super) fn describe_ticket_changes(
    before: &TicketSettings,
    now: &TicketSettings,
) -> Vec<String> {
    let mut changes = Vec::new();
    let removed = before.priorities.iter().filter(|old| now.find_priority(&old.name).is_none());
    for NamedPriority { name, .. } in now.priorities.iter().chain(removed) {
        let [old, new] = [before, now].map(|all| all.find_priority(name).map(to_yaml_priority));
        let object = format!("priority {name}");
        changes.extend(describe_object_changes(&object, old.as_ref(), new.as_ref()));
    }
    let removed = before.fields.iter().filter(|old| now.find_field(&old.name).is_none());
    for FieldDefinition { name, .. } in now.fields.iter().chain(removed) {
        let [old, new] = [before, now].map(|all| all.find_field(name).map(to_yaml_field));
        let object = format!("field {name}");
        changes.extend(describe_object_changes(&object, old.as_ref(), new.as_ref()));
    }
    if changes.is_empty() && before != now {
        changes.push("~ priorities and fields: another order".to_owned());
    }
    changes
}
