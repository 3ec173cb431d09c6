//! Checks whether the configuration in a document can work, and reports problems with their
//! positions. Changes nothing.

use super::yaml_format::{SiteConfigDocument, YamlAgent, YamlDuration, YamlQueue, YamlRole};
use super::{agent_queue_rules, alarms, calendars, identity, privacy, routes, waiting_limits};
use crate::validate;
use frontdesk_core::ids::{CalendarId, QueueId, SkillId};
use frontdesk_core::page_origins::OriginRule;
use frontdesk_core::presence::limits::{MAX_CAPACITY, MAX_RESERVATION_TIME, MAX_WRAP_UP};
use frontdesk_core::skills::{SkillRequirementStep, SkillRequirements, Skills};
use frontdesk_core::time::Millis;
use frontdesk_rpc::{AgentAccount, QueueConfig, SiteConfig, SiteConfigProblem};
use serde_saphyr::{Location, Spanned};
use std::collections::{BTreeMap, HashSet};

/// Maximum number of queues per site.
const MAX_QUEUES: usize = 256;
/// Maximum number of origins per site. Each call compares its page with all of them.
const MAX_ORIGINS: usize = 1_000;
/// Shortest time to answer an offer. The agent must have time to read it.
const MIN_OFFER_TIMEOUT: Millis = Millis::from_secs(5);
/// Highest priority of a queue: a day of waiting time.
const MAX_QUEUE_PRIORITY: Millis = Millis::from_mins(24 * 60);
/// Shortest target for the waiting time.
const MIN_ANSWER_TARGET: Millis = Millis::from_secs(1);
/// Longest target: a week.
const MAX_ANSWER_TARGET: Millis = Millis::from_mins(7 * 24 * 60);
/// Highest limit for the offers that an agent may miss in a row.
const MAX_MISSED_OFFERS: u32 = 100;
/// Highest difficulty of a proof of work: 17 million hashes on average.
const MAX_PROOF_BITS: u32 = 24;
const MAX_WAIT_FOR_PREVIOUS_AGENT: Millis = Millis::from_mins(60);

/// The checked content of a document.
pub(super) struct CheckedDocument {
    pub(super) site: SiteConfig,
    /// Only the agents that the document contains.
    pub(super) agents: Vec<YamlAgent>,
}

/// Collects the problems of a document.
pub(super) struct DocumentChecker {
    problems: Vec<SiteConfigProblem>,
}

/// Checks a document against a site and its accounts.
pub(super) fn check_document(
    document: SiteConfigDocument,
    site: &SiteConfig,
    accounts: &[AgentAccount],
) -> Result<CheckedDocument, Vec<SiteConfigProblem>> {
    let mut checker = DocumentChecker { problems: Vec::new() };
    let origins = document.origins.as_ref().map(|yaml_origins| checker.parse_origins(yaml_origins));
    let queues = checker.check_and_convert_queues(&document);
    let default_queue = match &document.default_queue {
        Some(name) => {
            if !queues.iter().any(|queue| queue.id == name.value) {
                checker.add_problem(name.referenced, format!("there is no queue {}", name.value));
            }
            Some(name.value.clone())
        }
        None => queues.first().map(|queue| queue.id.clone()),
    };
    let is_queue = |name: &QueueId| queues.iter().any(|queue| queue.id == *name);
    for queue in &document.queues.value {
        alarms::check_alarm_target_queues(&mut checker, &queue.value, is_queue);
    }
    let calendars = calendars::check_and_convert_calendars(&mut checker, &document.calendars);
    let is_calendar = |name: &CalendarId| calendars.contains_key(name);
    let routes =
        routes::check_and_convert_routes(&mut checker, &document.routes, is_queue, is_calendar);
    let away_after_missed = checker.check_number(
        "away_after_missed",
        document.away_after_missed.as_ref(),
        MAX_MISSED_OFFERS,
    );
    let proof_of_work_bits = checker.check_number(
        "proof_of_work_bits",
        document.proof_of_work_bits.as_ref(),
        MAX_PROOF_BITS,
    );
    let privacy = privacy::check_and_convert_privacy(&mut checker, &document);
    let sign_in =
        identity::check_and_convert_identity(&mut checker, &document.identity, &site.sign_in);
    waiting_limits::check_queue_references_and_cycles(
        &mut checker,
        &document.queues.value,
        &queues,
        &calendars,
    );
    let agents = checker.check_and_normalize_agents(&document.agents, &queues);
    let enabled_agents = predict_enabled_agents(accounts, &agents);
    for (yaml_queue, queue) in document.queues.value.iter().zip(&queues) {
        checker.check_queue_can_be_served(yaml_queue.referenced, queue, &enabled_agents);
    }
    if !checker.problems.is_empty() {
        checker.problems.sort_by_key(|problem| (problem.line, problem.column));
        return Err(checker.problems);
    }
    let site = SiteConfig {
        title: document.title.unwrap_or_else(|| site.title.clone()),
        origins: origins.unwrap_or_else(|| site.origins.clone()),
        default_queue: default_queue.unwrap_or_else(|| site.default_queue.clone()),
        queues,
        routes,
        calendars,
        away_after_missed,
        proof_of_work_bits,
        privacy,
        sign_in,
        ..site.clone()
    };
    Ok(CheckedDocument { site, agents })
}

impl DocumentChecker {
    pub(super) fn add_problem(&mut self, at: Location, reason: String) {
        self.problems.push(SiteConfigProblem { line: at.line(), column: at.column(), reason });
    }

    fn parse_origins(&mut self, yaml_origins: &Spanned<Vec<Spanned<String>>>) -> Vec<OriginRule> {
        if yaml_origins.value.len() > MAX_ORIGINS {
            self.add_problem(
                yaml_origins.referenced,
                format!("there are more than {MAX_ORIGINS} origins"),
            );
        }
        let mut origins = Vec::new();
        for Spanned { value, referenced, .. } in &yaml_origins.value {
            match value.parse::<OriginRule>() {
                Ok(origin) => origins.push(origin),
                Err(reason) => self.add_problem(*referenced, format!("origins: {reason}")),
            }
        }
        origins
    }

    fn check_number(&mut self, name: &str, number: Option<&Spanned<u32>>, max: u32) -> Option<u32> {
        let Spanned { value, referenced, .. } = number?;
        if !(1..=max).contains(value) {
            self.add_problem(*referenced, format!("{name} {value} is not within 1 to {max}"));
        }
        Some(*value)
    }

    fn check_and_convert_queues(&mut self, document: &SiteConfigDocument) -> Vec<QueueConfig> {
        let yaml_queues = &document.queues;
        if yaml_queues.value.is_empty() {
            self.add_problem(yaml_queues.referenced, "a site needs at least one queue".into());
        }
        if yaml_queues.value.len() > MAX_QUEUES {
            self.add_problem(
                yaml_queues.referenced,
                format!("there are more than {MAX_QUEUES} queues"),
            );
        }
        let mut names = HashSet::new();
        let mut queues = Vec::new();
        for Spanned { value, referenced, .. } in &yaml_queues.value {
            if !names.insert(&value.name) {
                self.add_problem(*referenced, format!("queue {} is listed twice", value.name));
            }
            queues.push(self.check_and_convert_queue(*referenced, value));
        }
        queues
    }

    fn check_and_convert_queue(&mut self, at: Location, queue: &YamlQueue) -> QueueConfig {
        let name = &queue.name;
        if !(1..=MAX_CAPACITY).contains(&queue.slots_per_chat) {
            let slots = queue.slots_per_chat;
            let reason =
                format!("queue {name}: slots_per_chat {slots} is not within 1 to {MAX_CAPACITY}");
            self.add_problem(at, reason);
        }
        for (setting, span, least, most) in [
            ("priority", queue.priority, Millis::ZERO, MAX_QUEUE_PRIORITY),
            ("offer_timeout", queue.offer_timeout, MIN_OFFER_TIMEOUT, MAX_RESERVATION_TIME),
            ("wrap_up", queue.wrap_up, Millis::ZERO, MAX_WRAP_UP),
            (
                "wait_for_previous_agent",
                queue.wait_for_previous_agent,
                Millis::ZERO,
                MAX_WAIT_FOR_PREVIOUS_AGENT,
            ),
        ] {
            if !(least..=most).contains(&span.0) {
                let (least, most) = (YamlDuration(least), YamlDuration(most));
                let reason =
                    format!("queue {name}: {setting} {span} is not within {least} to {most}");
                self.add_problem(at, reason);
            }
        }
        if let Some(span) = queue.answer_within
            && !(MIN_ANSWER_TARGET..=MAX_ANSWER_TARGET).contains(&span.0)
        {
            let (least, most) = (YamlDuration(MIN_ANSWER_TARGET), YamlDuration(MAX_ANSWER_TARGET));
            let reason =
                format!("queue {name}: answer_within {span} is not within {least} to {most}");
            self.add_problem(at, reason);
        }
        let minutes = queue.priority.0.get() / 60_000;
        if Millis::from_mins(minutes) != queue.priority.0 {
            let reason =
                format!("queue {name}: priority {} must be in whole minutes", queue.priority);
            self.add_problem(at, reason);
        }
        let yaml_steps = queue.skills.iter();
        let steps = yaml_steps
            .map(|s| SkillRequirementStep { after: s.after.0, skills: s.require.clone() })
            .collect();
        let skill_requirements = SkillRequirements::new(steps).unwrap_or_else(|error| {
            self.add_problem(at, format!("queue {name}: skills: {error}"));
            SkillRequirements::default()
        });
        let limits = waiting_limits::check_and_convert_waiting_limits(self, at, queue);
        let alarms = alarms::check_and_convert_alarms(self, at, queue);
        let return_transfer_after = alarms::check_transfer_return_delay(self, at, queue);
        QueueConfig {
            id: queue.name.clone(),
            priority_minutes: u32::try_from(minutes).unwrap_or(u32::MAX),
            weight: queue.slots_per_chat,
            offer_timeout: queue.offer_timeout.0,
            wrap_up: queue.wrap_up.0,
            rules: agent_queue_rules::check_and_convert_matching_rules(
                self,
                at,
                queue,
                skill_requirements,
            )
            .into(),
            hours: queue.hours.clone(),
            limits,
            answer_within: queue.answer_within.map(|span| span.0),
            alarms,
            return_transfer_after,
        }
    }

    /// Checks the agents. Returns them with addresses and names in their stored form.
    fn check_and_normalize_agents(
        &mut self,
        yaml_agents: &[Spanned<YamlAgent>],
        queues: &[QueueConfig],
    ) -> Vec<YamlAgent> {
        let mut addresses = HashSet::new();
        let mut agents = Vec::new();
        for Spanned { value, referenced, .. } in yaml_agents {
            let mut agent = value.clone();
            let mut refuse = |reason: String| {
                self.add_problem(*referenced, format!("agent {}: {reason}", value.email));
            };
            match validate::normalize_email(&value.email) {
                Ok(email) => agent.email = email,
                Err(reason) => refuse(reason.to_string()),
            }
            match validate::normalize_name(&value.name) {
                Ok(name) => agent.name = name,
                Err(reason) => refuse(reason.to_string()),
            }
            if value.bot && matches!(value.role, YamlRole::Supervisor) {
                refuse("a bot cannot be a supervisor".into());
            }
            if let Err(reason) = validate::check_agent_capacity(value.capacity) {
                refuse(reason.to_string());
            }
            let is_known = |name: &QueueId| queues.iter().any(|queue| queue.id == *name);
            agent_queue_rules::check_agent_queues_and_languages(
                &value.queues,
                &value.languages,
                is_known,
                &mut refuse,
            );
            if !addresses.insert(agent.email.clone()) {
                refuse("is listed twice".into());
            }
            agents.push(agent);
        }
        agents
    }

    /// Checks that some agent can take the queue's conversations. Skipped while there are no
    /// accounts, because the first document may be applied before they are created.
    fn check_queue_can_be_served(
        &mut self,
        at: Location,
        queue: &QueueConfig,
        enabled_agents: &EnabledAgentsAfterApply,
    ) {
        let serving: Vec<&EnabledAgent> = enabled_agents.agents_serving_queue(&queue.id).collect();
        if enabled_agents.0.is_empty() {
            return;
        }
        let name = &queue.id;
        if let Some(skill) =
            enabled_agents.find_skill_that_nobody_has(&queue.rules.skill_requirements)
        {
            self.add_problem(at, format!("queue {name}: no agent has the skill {skill}"));
            return;
        }
        if queue.rules.language_rule.is_some() && serving.iter().all(|agent| agent.has_no_languages)
        {
            let reason = format!(
                "queue {name}: requires the visitor's language, but none of its agents has languages"
            );
            self.add_problem(at, reason);
        }
        let Some(max_capacity) = serving.iter().map(|agent| agent.capacity).max() else { return };
        if max_capacity < queue.weight {
            let slots = queue.weight;
            let reason = format!(
                "queue {name}: slots_per_chat {slots} exceeds the capacity of its agents (at most {max_capacity})"
            );
            self.add_problem(at, reason);
        }
        let last_step_skills =
            queue.rules.skill_requirements.steps().last().map(|step| &step.skills);
        let some_agent_has = |required: &Skills| serving.iter().any(|m| m.skills.satisfy(required));
        if last_step_skills.is_some_and(|required| !some_agent_has(required)) {
            let reason =
                format!("queue {name}: none of its agents has the skills of its last step");
            self.add_problem(at, reason);
        }
    }
}

/// All agents who may sign in after the document is applied.
struct EnabledAgentsAfterApply(BTreeMap<String, EnabledAgent>);

struct EnabledAgent {
    queues: Vec<QueueId>,
    skills: Skills,
    capacity: u32,
    has_no_languages: bool,
}

impl EnabledAgentsAfterApply {
    fn agents_serving_queue(&self, queue: &QueueId) -> impl Iterator<Item = &EnabledAgent> {
        self.0.values().filter(|m| m.queues.is_empty() || m.queues.contains(queue))
    }

    fn find_skill_that_nobody_has<'n>(
        &self,
        requirements: &'n SkillRequirements,
    ) -> Option<&'n SkillId> {
        let is_known = |skill: &SkillId| self.0.values().any(|m| m.skills.level(skill).is_some());
        let mut required_skills = requirements.steps().iter().flat_map(|step| step.skills.iter());
        required_skills.find(|(skill, _)| !is_known(skill)).map(|(skill, _)| skill)
    }
}

fn predict_enabled_agents(
    accounts: &[AgentAccount],
    agents: &[YamlAgent],
) -> EnabledAgentsAfterApply {
    let mut enabled_agents = BTreeMap::new();
    for account in accounts.iter().filter(|account| !account.disabled) {
        let profile = &account.profile;
        let (queues, skills) = (profile.queues.clone(), profile.skills.clone());
        let (capacity, has_no_languages) = (profile.capacity, profile.languages.is_empty());
        enabled_agents.insert(
            account.email.clone(),
            EnabledAgent { queues, skills, capacity, has_no_languages },
        );
    }
    for agent in agents {
        if agent.disabled {
            enabled_agents.remove(&agent.email);
            continue;
        }
        let queues = agent.queues.iter().map(|queue| queue.queue_name().clone()).collect();
        let (skills, capacity) = (agent.skills.clone(), agent.capacity);
        let has_no_languages = agent.languages.is_empty();
        enabled_agents.insert(
            agent.email.clone(),
            EnabledAgent { queues, skills, capacity, has_no_languages },
        );
    }
    EnabledAgentsAfterApply(enabled_agents)
}

/// Returns the account with the changes from the document.
pub(super) fn account_with_document_changes(
    account: &AgentAccount,
    agent: &YamlAgent,
) -> AgentAccount {
    AgentAccount {
        role: agent.role.into(),
        profile: agent.to_agent_profile(),
        disabled: agent.disabled,
        ..account.clone()
    }
}
