//! Rules in a site's document that choose the queue of a conversation. Refuses rules that can never
//! match, and lists the differences to the current ones.

use super::change_lines;
use super::document_check::DocumentChecker;
use super::yaml_format::YamlDuration;
use frontdesk_core::conversation::{MAX_EXTRA_PRIORITY_MINUTES, is_valid_channel_name};
use frontdesk_core::ids::{CalendarId, QueueId};
use frontdesk_core::queue::routes::{
    MAX_ALTERNATIVE_BYTES, MAX_ALTERNATIVES, MAX_ROUTES, QueueRoute, RouteConditions,
};
use frontdesk_core::site::language::{InvalidLanguage, Language};
use frontdesk_core::time::Millis;
use serde::{Deserialize, Serialize};
use serde_saphyr::Spanned;
use std::collections::{BTreeMap, HashSet};

const MAX_ROUTE_NAME_BYTES: usize = 80;

/// Like `QueueRoute`, but unknown fields are errors.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a route")]
pub(super) struct YamlQueueRoute {
    pub(super) name: String,
    #[serde(default)]
    when: YamlRouteConditions,
    queue: QueueId,
    /// Head start in addition to the queue's, in whole minutes of waiting time.
    #[serde(default)]
    priority: YamlDuration,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "conditions of a route")]
struct YamlRouteConditions {
    page: Vec<String>,
    language: Vec<String>,
    attributes: BTreeMap<String, Vec<String>>,
    text: Vec<String>,
    channel: Vec<String>,
    during: Option<CalendarId>,
}

impl YamlRouteConditions {
    /// Each condition's name with its list of alternatives.
    fn conditions_with_alternatives(&self) -> impl Iterator<Item = (&str, &[String])> {
        let lists = [
            ("page", &self.page),
            ("language", &self.language),
            ("text", &self.text),
            ("channel", &self.channel),
        ]
        .into_iter();
        let lists = lists.filter(|(_, list)| !list.is_empty());
        let lists = lists.chain(self.attributes.iter().map(|(name, list)| (name.as_str(), list)));
        lists.map(|(name, list)| (name, list.as_slice()))
    }

    fn to_route_conditions(&self) -> RouteConditions {
        let Self { page, language, attributes, text, channel, during } = self.clone();
        RouteConditions { page, language, attributes, text, channel, during }
    }
}

/// Checks the rules and converts them to their stored form. Problems are added to `checker`.
pub(super) fn check_and_convert_routes(
    checker: &mut DocumentChecker,
    yaml_routes: &[Spanned<YamlQueueRoute>],
    is_queue: impl Fn(&QueueId) -> bool,
    is_calendar: impl Fn(&CalendarId) -> bool,
) -> Vec<QueueRoute> {
    let mut names = HashSet::new();
    let mut routes: Vec<QueueRoute> = Vec::new();
    for (nth, Spanned { value, referenced, .. }) in yaml_routes.iter().enumerate() {
        let mut refuse = |field: &str, reason: &str| {
            checker.add_field_problem(
                *referenced,
                field,
                format!("route {}: {reason}", value.name),
            );
        };
        if nth == MAX_ROUTES {
            refuse("", &format!("there are more than {MAX_ROUTES} routes"));
        }
        if value.name.is_empty() || value.name.len() > MAX_ROUTE_NAME_BYTES {
            refuse("name", &format!("the name must have 1 to {MAX_ROUTE_NAME_BYTES} bytes"));
        }
        if !names.insert(&value.name) {
            refuse("name", "is listed twice");
        }
        if !is_queue(&value.queue) {
            refuse("queue", &format!("there is no queue {}", value.queue));
        }
        for (condition, list) in value.when.conditions_with_alternatives() {
            check_condition_alternatives(condition, list)
                .unwrap_or_else(|reason| refuse("when", &reason));
        }
        if let Some(missing) = value.when.during.as_ref().filter(|name| !is_calendar(name)) {
            refuse("when.during", &format!("there is no calendar {missing}"));
        }
        if let Some(invalid) = value.when.channel.iter().find(|name| !is_valid_channel_name(name)) {
            refuse(
                "when.channel",
                &format!("channel: {invalid:?} must have 1 to 32 characters: a-z, 0-9 and -"),
            );
        }
        if let Some(reason) =
            value.when.language.iter().find_map(|tag| parse_language_tag(tag).err())
        {
            refuse("when.language", &reason.to_string());
        }
        let priority_minutes = priority_to_whole_minutes(value.priority).unwrap_or_else(|reason| {
            refuse("priority", &reason);
            0
        });
        let when = value.when.to_route_conditions();
        if let Some(earlier) = routes.iter().find(|earlier| earlier.conditions.is_implied_by(&when))
        {
            let earlier = &earlier.name;
            refuse(
                "when",
                &format!("can never match: route {earlier} matches the same chats first"),
            );
        }
        let (name, queue) = (value.name.clone(), value.queue.clone());
        routes.push(QueueRoute { name, conditions: when, queue, priority_minutes });
    }
    routes
}

fn priority_to_whole_minutes(priority: YamlDuration) -> Result<u32, String> {
    let minutes = priority.0.get() / 60_000;
    if Millis::from_mins(minutes) != priority.0 {
        return Err(format!("priority {priority} must be in whole minutes"));
    }
    match u32::try_from(minutes) {
        Ok(minutes) if minutes <= MAX_EXTRA_PRIORITY_MINUTES.unsigned_abs() => Ok(minutes),
        _ => Err(format!("priority {priority} is more than a day")),
    }
}

/// Parses a language tag, which must start with an existing language.
pub(super) fn parse_language_tag(tag: &str) -> Result<Language, InvalidLanguage> {
    tag.split('-').next().unwrap_or(tag).to_lowercase().parse()
}

pub(super) fn check_condition_alternatives(condition: &str, list: &[String]) -> Result<(), String> {
    if list.is_empty() || list.len() > MAX_ALTERNATIVES {
        return Err(format!("{condition} must have 1 to {MAX_ALTERNATIVES} alternatives"));
    }
    let is_invalid = |alternative: &&String| {
        alternative.trim().is_empty() || alternative.len() > MAX_ALTERNATIVE_BYTES
    };
    match list.iter().find(is_invalid) {
        Some(_) => Err(format!(
            "{condition}: each alternative must have 1 to {MAX_ALTERNATIVE_BYTES} bytes"
        )),
        None => Ok(()),
    }
}

pub(super) fn to_yaml_route(stored: &QueueRoute) -> YamlQueueRoute {
    let RouteConditions { page, language, attributes, text, channel, during } =
        stored.conditions.clone();
    YamlQueueRoute {
        name: stored.name.clone(),
        when: YamlRouteConditions { page, language, attributes, text, channel, during },
        queue: stored.queue.clone(),
        priority: YamlDuration(Millis::from_mins(stored.priority_minutes.into())),
    }
}

/// Describes the differences between rules, one line each.
pub(super) fn describe_route_changes(before: &[QueueRoute], now: &[QueueRoute]) -> Vec<String> {
    let by_name = |all: &[QueueRoute], name: &str| all.iter().find(|r| r.name == name).cloned();
    let mut changes = Vec::new();
    for route in now {
        let old = by_name(before, &route.name);
        changes.extend(change_lines::describe_object_changes(
            &format!("route {}", route.name),
            old.as_ref(),
            Some(route),
        ));
    }
    for removed in before.iter().filter(|old| by_name(now, &old.name).is_none()) {
        changes.extend(change_lines::describe_object_changes(
            &format!("route {}", removed.name),
            Some(removed),
            None,
        ));
    }
    let order = |all: &[QueueRoute], others: &[QueueRoute]| -> Vec<String> {
        let kept = all.iter().filter(|route| by_name(others, &route.name).is_some());
        kept.map(|route| route.name.clone()).collect()
    };
    let (old_order, new_order) = (order(before, now), order(now, before));
    if old_order != new_order {
        changes.push(format!(
            "~ routes: order {} -> {}",
            old_order.join(", "),
            new_order.join(", ")
        ));
    }
    changes
}
