//! Checks whether the configuration in a document can work, and reports problems with their
//! positions. Changes nothing.

use super::mail::TakenMailAddresses;
use super::yaml_format::{SiteConfigDocument, YamlAgent, YamlDuration, YamlQueue};
use super::{
    agent_check, agent_queue_rules, alarms, calendars, identity, mail, privacy, routes, rules,
    tickets, waiting_limits, webhooks, widget,
};
use crate::validate;
use frontdesk_core::identity::page_origins::OriginRule;
use frontdesk_core::ids::{CalendarId, QueueId};
use frontdesk_core::matching::skills::{SkillRequirementStep, SkillRequirements};
use frontdesk_core::presence::limits::{MAX_CAPACITY, MAX_RESERVATION_TIME, MAX_WRAP_UP};
use frontdesk_core::time::Millis;
use frontdesk_rpc::{AgentAccount, QueueConfig, SiteConfig, SiteConfigProblem};
use serde_saphyr::{Location, Spanned};
use std::collections::HashSet;

/// Maximum number of queues per site.
const MAX_QUEUES: usize = 256;
/// Maximum number of origins per site. Each call compares its page with all of them.
const MAX_ORIGINS: usize = 1_000;
/// Shortest time to answer an offer. The agent must have time to read it.
const MIN_OFFER_TIMEOUT: Millis = Millis::from_secs(5);
/// Highest priority of a queue: a day of waiting time.
const MAX_QUEUE_PRIORITY: Millis = Millis::from_mins(24 * 60);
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
    taken_addresses: &TakenMailAddresses,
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
    let webhooks =
        webhooks::check_and_convert_webhooks(&mut checker, &document.webhooks, &site.webhooks);
    let mail = mail::check_and_convert_mail(
        &mut checker,
        document.mail.as_ref(),
        taken_addresses,
        is_queue,
    );
    let calendars = calendars::check_and_convert_calendars(&mut checker, &document.calendars);
    let is_calendar = |name: &CalendarId| calendars.contains_key(name);
    let routes =
        routes::check_and_convert_routes(&mut checker, &document.routes, is_queue, is_calendar);
    let privacy = privacy::check_and_convert_privacy(&mut checker, &document);
    let courier =
        rules::CourierReferences { mail: &mail, webhooks: &webhooks, retention: privacy.retention };
    for queue in &document.queues.value {
        alarms::check_alarm_references(&mut checker, &queue.value, is_queue, &courier);
    }
    let rules =
        rules::check_and_convert_rules(&mut checker, &document, &queues, &calendars, &courier);
    let tickets = tickets::check_and_convert_tickets(&mut checker, &document);
    tickets::check_ticket_references(&mut checker, &document, (&queues, &rules), &tickets);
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
    let widget = widget::check_and_convert_widget(&mut checker, document.widget.as_ref());
    let identity = document.identity.unwrap_or_default();
    let sign_in = identity::check_and_convert_identity(&mut checker, &identity, &site.sign_in);
    waiting_limits::check_queue_references_and_cycles(
        &mut checker,
        &document.queues.value,
        &queues,
        &calendars,
    );
    let agents = checker.check_and_normalize_agents(&document.agents, &queues);
    checker.check_supervisor_remains(&document.agents, &agents, accounts);
    let is_deleted = |name: &QueueId| site.find_queue(name).is_some() && !is_queue(name);
    checker.check_queues_of_omitted_accounts(&agents, accounts, is_deleted);
    let enabled_agents = agent_check::predict_enabled_agents(accounts, &agents);
    for (yaml_queue, queue) in document.queues.value.iter().zip(&queues) {
        checker.check_queue_can_be_served(yaml_queue.referenced, queue, &enabled_agents);
    }
    if !checker.problems.is_empty() {
        checker.problems.sort_by_key(|problem| (problem.line, problem.column));
        return Err(checker.problems);
    }
    let site = SiteConfig {
        title: document.title.unwrap_or_else(|| site.title.clone()),
        origins: origins.unwrap_or_default(),
        mail: mail.into(),
        widget,
        default_queue: default_queue.unwrap_or_else(|| site.default_queue.clone()),
        queues,
        routes,
        rules: rules.into(),
        webhooks,
        calendars,
        tickets: tickets.into(),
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
        self.add_field_problem(at, "", reason);
    }

    /// Adds a problem with a field of the object that begins at `at`.
    pub(super) fn add_field_problem(&mut self, at: Location, field: &str, reason: String) {
        let (line, column, field) = (at.line(), at.column(), field.to_owned());
        self.problems.push(SiteConfigProblem { line, column, field, reason });
    }

    /// A function that adds a problem with a field of this queue.
    pub(super) fn queue_refusal(
        &mut self,
        at: Location,
        queue: &QueueId,
    ) -> impl FnMut(&str, String) {
        move |field: &str, reason: String| {
            self.add_field_problem(at, field, format!("queue {queue}: {reason}"))
        }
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
                self.add_field_problem(
                    *referenced,
                    "name",
                    format!("queue {} is listed twice", value.name),
                );
            }
            queues.push(self.check_and_convert_queue(*referenced, value));
        }
        queues
    }

    fn check_queue_title(&mut self, at: Location, queue: &YamlQueue) -> Option<String> {
        let title = validate::normalize_name(queue.title.as_ref()?);
        title
            .map_err(|reason| self.queue_refusal(at, &queue.name)("title", reason.to_string()))
            .ok()
    }

    fn check_and_convert_queue(&mut self, at: Location, queue: &YamlQueue) -> QueueConfig {
        let name = &queue.name;
        if !(1..=MAX_CAPACITY).contains(&queue.slots_per_chat) {
            let slots = queue.slots_per_chat;
            let reason =
                format!("queue {name}: slots_per_chat {slots} is not within 1 to {MAX_CAPACITY}");
            self.add_field_problem(at, "slots_per_chat", reason);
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
                self.add_field_problem(at, setting, reason);
            }
        }
        tickets::check_queue_targets(self, at, queue);
        let minutes = queue.priority.0.get() / 60_000;
        if Millis::from_mins(minutes) != queue.priority.0 {
            let reason =
                format!("queue {name}: priority {} must be in whole minutes", queue.priority);
            self.add_field_problem(at, "priority", reason);
        }
        let yaml_steps = queue.skills.iter();
        let steps = yaml_steps
            .map(|s| SkillRequirementStep { after: s.after.0, skills: s.require.clone() })
            .collect();
        let skill_requirements = SkillRequirements::new(steps).unwrap_or_else(|error| {
            self.add_field_problem(at, "skills", format!("queue {name}: skills: {error}"));
            SkillRequirements::default()
        });
        let limits = waiting_limits::check_and_convert_waiting_limits(self, at, queue);
        let alarms = alarms::check_and_convert_alarms(self, at, queue);
        let return_transfer_after = alarms::check_transfer_return_delay(self, at, queue);
        QueueConfig {
            id: queue.name.clone(),
            title: self.check_queue_title(at, queue),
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
            reply_within: queue.reply_within.map(|span| span.0),
            solve_within: queue.solve_within.map(|span| span.0),
            alarms,
            return_transfer_after,
        }
    }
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
