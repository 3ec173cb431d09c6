//! Checks the agents of a document, and whether they can serve its queues.

use super::agent_queue_rules;
use super::document_check::DocumentChecker;
use super::yaml_format::{YamlAgent, YamlRole};
use crate::validate;
use frontdesk_core::ids::{QueueId, SkillId};
use frontdesk_core::matching::skills::{SkillRequirements, Skills};
use frontdesk_core::principal::UserRole;
use frontdesk_rpc::{AgentAccount, QueueConfig};
use serde_saphyr::{Location, Spanned};
use std::collections::{BTreeMap, HashSet};

impl DocumentChecker {
    /// Checks the agents. Returns them with addresses and names in their stored form.
    pub(super) fn check_and_normalize_agents(
        &mut self,
        yaml_agents: &[Spanned<YamlAgent>],
        queues: &[QueueConfig],
    ) -> Vec<YamlAgent> {
        let mut addresses = HashSet::new();
        let mut agents = Vec::new();
        for Spanned { value, referenced, .. } in yaml_agents {
            let mut agent = value.clone();
            let mut refuse = |field: &str, reason: String| {
                self.add_field_problem(
                    *referenced,
                    field,
                    format!("agent {}: {reason}", value.email),
                );
            };
            match validate::normalize_email(&value.email) {
                Ok(email) => agent.email = email,
                Err(reason) => refuse("email", reason.to_string()),
            }
            match validate::normalize_name(&value.name) {
                Ok(name) => agent.name = name,
                Err(reason) => refuse("name", reason.to_string()),
            }
            if value.bot && matches!(value.role, YamlRole::Supervisor) {
                refuse("role", "a bot cannot be a supervisor".into());
            }
            if let Err(reason) = validate::check_agent_capacity(value.capacity) {
                refuse("capacity", reason.to_string());
            }
            let is_known = |name: &QueueId| queues.iter().any(|queue| queue.id == *name);
            agent_queue_rules::check_agent_queues_and_languages(
                &value.queues,
                &value.languages,
                is_known,
                &mut refuse,
            );
            if !addresses.insert(agent.email.clone()) {
                refuse("email", "is listed twice".into());
            }
            agents.push(agent);
        }
        agents
    }

    /// Somebody must be able to sign in to the settings. `agents` are the normalised `yaml_agents`.
    pub(super) fn check_supervisor_remains(
        &mut self,
        yaml_agents: &[Spanned<YamlAgent>],
        agents: &[YamlAgent],
        accounts: &[AgentAccount],
    ) {
        if agents.iter().any(|agent| agent.role == YamlRole::Supervisor && !agent.disabled) {
            return;
        }
        let supervisors = accounts.iter().filter(|a| a.role == UserRole::Supervisor && !a.disabled);
        let listed_at =
            |account: &AgentAccount| agents.iter().position(|a| a.email == account.email);
        // `None` if a supervisor is not listed and therefore stays.
        let indexes: Option<Vec<usize>> = supervisors.map(listed_at).collect();
        if let Some(last) = indexes.and_then(|indexes| indexes.into_iter().max()) {
            let Spanned { value: agent, referenced, .. } = &yaml_agents[last];
            let reason =
                format!("agent {}: a site needs at least one enabled supervisor", agent.email);
            self.add_field_problem(
                *referenced,
                if agent.disabled { "disabled" } else { "role" },
                reason,
            );
        }
    }

    /// An account that the document leaves out stays as it is, so its queues must stay too.
    pub(super) fn check_queues_of_omitted_accounts(
        &mut self,
        agents: &[YamlAgent],
        accounts: &[AgentAccount],
        is_deleted: impl Fn(&QueueId) -> bool,
    ) {
        let listed: HashSet<&String> = agents.iter().map(|agent| &agent.email).collect();
        for AgentAccount { email, profile, .. } in
            accounts.iter().filter(|a| !listed.contains(&a.email))
        {
            if let Some(queue) = profile.queues.iter().find(|queue| is_deleted(queue)) {
                let reason = format!("queue {queue} cannot be deleted while {email} serves it");
                self.add_problem(Location::UNKNOWN, reason);
            }
        }
    }

    /// Checks that some agent can take the queue's conversations. Skipped while there are no
    /// accounts, because the first document may be applied before they are created.
    pub(super) fn check_queue_can_be_served(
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
            self.add_field_problem(
                at,
                "skills",
                format!("queue {name}: no agent has the skill {skill}"),
            );
            return;
        }
        if queue.rules.language_rule.is_some() && serving.iter().all(|agent| agent.has_no_languages)
        {
            let reason = format!(
                "queue {name}: requires the visitor's language, but none of its agents has languages"
            );
            self.add_field_problem(at, "language", reason);
        }
        let Some(max_capacity) = serving.iter().map(|agent| agent.capacity).max() else { return };
        if max_capacity < queue.weight {
            let slots = queue.weight;
            let reason = format!(
                "queue {name}: slots_per_chat {slots} exceeds the capacity of its agents (at most {max_capacity})"
            );
            self.add_field_problem(at, "slots_per_chat", reason);
        }
        let last_step_skills =
            queue.rules.skill_requirements.steps().last().map(|step| &step.skills);
        let some_agent_has = |required: &Skills| serving.iter().any(|m| m.skills.satisfy(required));
        if last_step_skills.is_some_and(|required| !some_agent_has(required)) {
            let reason =
                format!("queue {name}: none of its agents has the skills of its last step");
            self.add_field_problem(at, "skills", reason);
        }
    }
}

/// All agents who may sign in after the document is applied.
pub(super) struct EnabledAgentsAfterApply(BTreeMap<String, EnabledAgent>);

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

pub(super) fn predict_enabled_agents(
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
