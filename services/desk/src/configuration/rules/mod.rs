//! The sections `rules` and `questions` of a site's document. Refuses a rule that can never fire,
//! and one that would answer itself.

mod actions;
mod conditions;
mod courier_references;
mod questions;
#[cfg(test)]
mod tests;
mod triggers;

pub(super) use actions::{YamlAction, check_action_values, to_localized_text};
pub(super) use actions::{YamlTexts, check_texts, from_yaml_texts, to_yaml_texts};
pub(super) use courier_references::CourierReferences;
pub(super) use questions::{YamlQuestion, to_yaml_question};

use super::change_lines::describe_object_changes;
use super::document_check::DocumentChecker;
use super::yaml_format::{SiteConfigDocument, YamlDuration};
use conditions::YamlRuleConditions;
use frontdesk_core::ids::CalendarId;
use frontdesk_core::rules::{
    MAX_QUESTIONS, MAX_RULE_NAME_BYTES, MAX_RULES, Rule, RuleTrigger, SiteRules,
};
use frontdesk_core::site::QueueConfig;
use frontdesk_core::site::opening_hours::OpeningHours;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use serde_saphyr::{Location, Spanned};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Every owner of conversations keeps the rules of all sites in memory.
const MAX_SECTIONS_BYTES: usize = 1024 * 1024;
/// Every page that shows the widget loads the invitations.
const MAX_INVITATIONS_BYTES: usize = 8 * 1024;
/// A conversation remembers a limited number of alarms, and each time takes one.
const MAX_RULE_TIMES: usize = 8;
/// The courier and the check of retention visit a conversation once for each delay.
const MAX_DELAYS: usize = 8;

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a rule")]
pub(super) struct YamlRule {
    pub(super) name: String,
    on: RuleTrigger,
    after: Option<YamlDuration>,
    every: Option<YamlDuration>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    disabled: bool,
    #[serde(default)]
    when: YamlRuleConditions,
    #[serde(rename = "do")]
    actions: Vec<YamlAction>,
}

/// The parts of the document to which rules and questions refer.
struct RuleReferences<'d> {
    queues: &'d [QueueConfig],
    calendars: &'d BTreeMap<CalendarId, Arc<OpeningHours>>,
    site_rules: &'d SiteRules,
    courier: &'d CourierReferences<'d>,
}

/// Reports the problems of one rule or question.
struct ItemChecker<'c> {
    checker: &'c mut DocumentChecker,
    at: Location,
    /// Such as `rule rate us`.
    item: String,
}

impl ItemChecker<'_> {
    /// `field` is a path within the item, such as `do[1]`.
    fn refuse(&mut self, field: &str, reason: impl std::fmt::Display) {
        self.checker.add_field_problem(self.at, field, format!("{}: {reason}", self.item));
    }
}

/// Checks both sections and converts them to their stored form. Problems are added to `checker`.
pub(super) fn check_and_convert_rules(
    checker: &mut DocumentChecker,
    document: &SiteConfigDocument,
    queues: &[QueueConfig],
    calendars: &BTreeMap<CalendarId, Arc<OpeningHours>>,
    courier: &CourierReferences<'_>,
) -> SiteRules {
    if let Some(Spanned { referenced, .. }) = document.rules.get(MAX_RULES) {
        checker.add_problem(*referenced, format!("there are more than {MAX_RULES} rules"));
        return SiteRules::default();
    }
    if let Some(Spanned { referenced, .. }) = document.questions.get(MAX_QUESTIONS) {
        checker.add_problem(*referenced, format!("there are more than {MAX_QUESTIONS} questions"));
        return SiteRules::default();
    }
    let site_rules = SiteRules {
        rules: document.rules.iter().map(|rule| to_rule(&rule.value)).collect(),
        questions: document.questions.iter().filter_map(|q| q.value.to_question()).collect(),
    };
    let references = RuleReferences { queues, calendars, site_rules: &site_rules, courier };
    questions::check_questions(checker, &document.questions, &references);
    let (mut names, mut times, mut delays) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for (yaml, rule) in document.rules.iter().zip(&site_rules.rules) {
        let name = &rule.name[..rule.name.floor_char_boundary(MAX_RULE_NAME_BYTES)];
        let mut item = ItemChecker { checker, at: yaml.referenced, item: format!("rule {name}") };
        if name.trim().is_empty() || *name != *rule.name || name.contains(char::is_control) {
            item.refuse("name", format!("the name must have 1 to {MAX_RULE_NAME_BYTES} bytes"));
        }
        if !names.insert(&rule.name) {
            item.refuse("name", "is listed twice");
        }
        if rule.causing_alarm().is_some_and(|time| times.insert(time))
            && times.len() > MAX_RULE_TIMES
        {
            let reason =
                format!("late and unanswered may use only {MAX_RULE_TIMES} different times");
            item.refuse("after", reason);
        }
        if rule.delay_after_close().is_some_and(|delay| delays.insert(delay))
            && delays.len() > MAX_DELAYS
        {
            item.refuse("after", format!("closed may use only {MAX_DELAYS} different times"));
        }
        conditions::check_conditions(&mut item, rule, &references);
        actions::check_actions(&mut item, "do", &yaml.value.actions, &references);
        triggers::check_trigger(&mut item, rule, &yaml.value.actions, &references);
    }
    check_sizes(checker, document, &site_rules);
    site_rules
}

fn check_sizes(checker: &mut DocumentChecker, document: &SiteConfigDocument, rules: &SiteRules) {
    fn json_bytes(value: &impl Serialize) -> usize {
        serde_json::to_vec(value).map_or(0, |json| json.len())
    }
    let invitations = rules.public_invitations(&BTreeMap::new(), Timestamp::default());
    let mut with_position = document.rules.iter().zip(&rules.rules);
    if json_bytes(&invitations) > MAX_INVITATIONS_BYTES
        && let Some((last, _)) = with_position.rfind(|(_, rule)| rule.invitation.is_some())
    {
        let reason = "all invitations together exceed 8 KiB: shorten or disable some";
        checker.add_problem(last.referenced, reason.into());
    }
    if json_bytes(rules) > MAX_SECTIONS_BYTES {
        let at = document.rules.last().map_or(Location::UNKNOWN, |rule| rule.referenced);
        checker.add_problem(at, "all rules and questions together exceed 1 MiB".into());
    }
}

/// Leaves out invalid actions, which `check_actions` reports.
fn to_rule(yaml: &YamlRule) -> Rule {
    Rule {
        name: yaml.name.as_str().into(),
        trigger: yaml.on,
        after: yaml.after.map(|span| span.0),
        every: yaml.every.map(|span| span.0),
        disabled: yaml.disabled,
        conditions: yaml.when.to_conditions(),
        actions: actions::to_rule_actions(&yaml.actions),
        invitation: yaml.actions.iter().find_map(YamlAction::to_invitation),
        in_force_since: Timestamp::ZERO,
    }
}

pub(super) fn to_yaml_rule(rule: &Rule) -> YamlRule {
    let invitation = rule.invitation.iter().map(YamlAction::from_invitation);
    YamlRule {
        name: rule.name.to_string(),
        on: rule.trigger,
        after: rule.after.map(YamlDuration),
        every: rule.every.map(YamlDuration),
        disabled: rule.disabled,
        when: YamlRuleConditions::from_conditions(&rule.conditions),
        actions: invitation.chain(rule.actions.iter().map(YamlAction::from_rule_action)).collect(),
    }
}

/// Describes the differences between rules and between questions, one line each.
pub(super) fn describe_rule_changes(before: &SiteRules, now: &SiteRules) -> Vec<String> {
    let rules = |all: &SiteRules| -> Vec<_> {
        all.rules.iter().map(|rule| (rule.name.to_string(), to_yaml_rule(rule))).collect()
    };
    let questions = |all: &SiteRules| -> Vec<_> {
        all.questions.iter().map(|q| (q.name.to_string(), to_yaml_question(q))).collect()
    };
    let mut changes = describe_list_changes("rule", &rules(before), &rules(now));
    changes.extend(describe_list_changes("question", &questions(before), &questions(now)));
    changes
}

fn describe_list_changes<T: Serialize>(
    kind: &str,
    before: &[(String, T)],
    now: &[(String, T)],
) -> Vec<String> {
    fn find_item<'l, T>(all: &'l [(String, T)], name: &str) -> Option<&'l T> {
        all.iter().find(|(known, _)| known == name).map(|(_, item)| item)
    }
    // With all fields, so that a field that returns to its default is a change too.
    let describe = |name: &String| {
        let fields = |all| {
            let mut fields = serde_json::to_value(find_item::<T>(all, name)?).ok()?;
            fields.as_object_mut()?.entry("disabled").or_insert(false.into());
            Some(fields)
        };
        describe_object_changes(
            &format!("{kind} {name}"),
            fields(before).as_ref(),
            fields(now).as_ref(),
        )
    };
    let removed = before.iter().filter(|(name, _)| find_item(now, name).is_none());
    let mut changes: Vec<_> =
        now.iter().chain(removed).flat_map(|(name, _)| describe(name)).collect();
    let order = |all: &[(String, T)], others: &[(String, T)]| {
        let kept = all.iter().filter(|(name, _)| find_item(others, name).is_some());
        kept.map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ")
    };
    let (old_order, new_order) = (order(before, now), order(now, before));
    if old_order != new_order {
        changes.push(format!("~ {kind}s: order {old_order} -> {new_order}"));
    }
    changes
}
