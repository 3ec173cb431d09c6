//! Settings in a site's document that connect agents and queues: the queues and languages of an
//! agent, and the limits and language rule of a queue.

use super::document_check::DocumentChecker;
use super::yaml_format::{YamlDuration, YamlQueue};
use frontdesk_core::ids::QueueId;
use frontdesk_core::matching::skills::SkillRequirements;
use frontdesk_core::matching::{LanguageRequirement, MatchingRules};
use frontdesk_core::presence::AgentProfile;
use frontdesk_core::presence::limits::{MAX_AGENT_LANGUAGES, MAX_CAPACITY};
use frontdesk_core::site::language::Language;
use frontdesk_core::time::Millis;
use serde::{Deserialize, Deserializer, Serialize};
use serde_saphyr::Location;
use std::collections::{BTreeMap, HashSet};

/// Highest limit for the conversations of a queue that agents have at once.
const MAX_ACTIVE_CONVERSATIONS: u32 = 100_000;
/// Shortest and longest time for which a language may be required; at most a day.
const RELAX_AFTER_RANGE: (Millis, Millis) = (Millis::from_secs(1), Millis::from_mins(24 * 60));

/// A queue that an agent serves: its name, optionally with a limit for its conversations that the
/// agent has at once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged, expecting = "a queue must be a name, or { name: …, max: … }")]
pub(super) enum YamlServedQueue {
    Name(QueueId),
    WithLimit(YamlServedQueueWithLimit),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a queue with a limit")]
pub(super) struct YamlServedQueueWithLimit {
    name: QueueId,
    max: u32,
}

/// Reads a list of language codes, each of which must exist.
pub(super) fn deserialize_languages<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<Language>, D::Error> {
    let codes = Vec::<String>::deserialize(deserializer)?;
    codes.iter().map(|code| code.parse().map_err(serde::de::Error::custom)).collect()
}

/// Whether agents must speak the visitor's language.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a language rule")]
pub(super) struct YamlLanguageRequirement {
    require: bool,
    #[serde(default)]
    relax_after: Option<YamlDuration>,
}

impl YamlServedQueue {
    pub(super) fn queue_name(&self) -> &QueueId {
        match self {
            Self::Name(name) | Self::WithLimit(YamlServedQueueWithLimit { name, .. }) => name,
        }
    }

    fn conversation_limit(&self) -> Option<u32> {
        match self {
            Self::Name(_) => None,
            Self::WithLimit(YamlServedQueueWithLimit { max, .. }) => Some(*max),
        }
    }
}

/// Converts the queues of a stored account to the form used in a document.
pub(super) fn to_yaml_served_queues(profile: &AgentProfile) -> Vec<YamlServedQueue> {
    let to_yaml_served_queue = |name: &QueueId| match profile.queue_limits.get(name) {
        Some(max) => {
            YamlServedQueue::WithLimit(YamlServedQueueWithLimit { name: name.clone(), max: *max })
        }
        None => YamlServedQueue::Name(name.clone()),
    };
    profile.queues.iter().map(to_yaml_served_queue).collect()
}

/// The limits for conversations that an agent has at once, by queue.
pub(super) fn conversation_limits_by_queue(
    served_queues: &[YamlServedQueue],
) -> BTreeMap<QueueId, u32> {
    served_queues
        .iter()
        .filter_map(|queue| Some((queue.queue_name().clone(), queue.conversation_limit()?)))
        .collect()
}

/// Checks the queues and languages of an agent.
pub(super) fn check_agent_queues_and_languages(
    served_queues: &[YamlServedQueue],
    languages: &[Language],
    is_queue: impl Fn(&QueueId) -> bool,
    mut refuse: impl FnMut(&str, String),
) {
    let mut names = HashSet::new();
    for queue in served_queues {
        let name = queue.queue_name();
        if !is_queue(name) {
            refuse("queues", format!("there is no queue {name}"));
        }
        if !names.insert(name) {
            refuse("queues", format!("queue {name} is listed twice"));
        }
        if let Some(max) =
            queue.conversation_limit().filter(|max| !(1..=MAX_CAPACITY).contains(max))
        {
            refuse("queues", format!("queue {name}: max {max} is not within 1 to {MAX_CAPACITY}"));
        }
    }
    let mut seen = HashSet::new();
    if let Some(duplicate) = languages.iter().find(|language| !seen.insert(*language)) {
        refuse("languages", format!("language {duplicate} is listed twice"));
    }
    if languages.len() > MAX_AGENT_LANGUAGES {
        refuse("languages", format!("there are more than {MAX_AGENT_LANGUAGES} languages"));
    }
}

/// Checks a queue's rules for choosing agents, and converts them to their stored form.
pub(super) fn check_and_convert_matching_rules(
    checker: &mut DocumentChecker,
    at: Location,
    queue: &YamlQueue,
    needs: SkillRequirements,
) -> MatchingRules {
    let mut refuse = checker.queue_refusal(at, &queue.name);
    for (setting, max, most) in [
        ("max_per_agent", queue.max_per_agent, MAX_CAPACITY),
        ("max_active", queue.max_active, MAX_ACTIVE_CONVERSATIONS),
    ] {
        if let Some(max) = max.filter(|max| !(1..=most).contains(max)) {
            refuse(setting, format!("{setting} {max} is not within 1 to {most}"));
        }
    }
    let relax_after = queue.language.and_then(|rule| rule.relax_after);
    if relax_after.is_some() && queue.language.is_some_and(|rule| !rule.require) {
        refuse("language", "language: relax_after needs require: true".into());
    }
    let (least, most) = RELAX_AFTER_RANGE;
    if let Some(span) = relax_after.filter(|span| !(least..=most).contains(&span.0)) {
        let (least, most) = (YamlDuration(least), YamlDuration(most));
        refuse(
            "language.relax_after",
            format!("language: relax_after {span} is not within {least} to {most}"),
        );
    }
    let required = queue.language.filter(|rule| rule.require);
    MatchingRules {
        skill_requirements: needs,
        policy: queue.agent_selection.to_selection_policy(),
        wait_for_previous_agent: queue.wait_for_previous_agent.0,
        language_rule: required
            .map(|rule| LanguageRequirement { relax_after: rule.relax_after.map(|span| span.0) }),
        max_per_agent: queue.max_per_agent,
        max_active: queue.max_active,
        acceptance: queue.acceptance,
    }
}

/// Converts a queue's stored language rule to the form used in a document.
pub(super) fn to_yaml_language_requirement(
    rules: &MatchingRules,
) -> Option<YamlLanguageRequirement> {
    let to_yaml_rule = |rule: LanguageRequirement| YamlLanguageRequirement {
        require: true,
        relax_after: rule.relax_after.map(YamlDuration),
    };
    rules.language_rule.map(to_yaml_rule)
}
