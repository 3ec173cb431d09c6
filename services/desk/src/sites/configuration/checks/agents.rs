//! Checks the agents of a document, and whether they and the other accounts can serve its queues.

use super::references::check_queue_exists;
use crate::sites::configuration::documents::document_base::DocumentBase;
use crate::sites::configuration::problems::Problems;
use frontdesk_conversation::queue_config::QueueConfig;
use frontdesk_core::ids::QueueId;
use frontdesk_core::problem;
use frontdesk_desk_core::sites::configuration::SiteDocument;
use frontdesk_desk_core::sites::configuration::agents::{AgentSettings, StaffRole};
use std::collections::HashSet;

pub(super) fn check_agents(
    problems: &mut Problems,
    document: &SiteDocument,
    base: &DocumentBase<'_>,
) {
    let SiteDocument { site, agents } = document;
    problems.for_each("agents", agents, |problems, agent, _| {
        let is_supervising_bot = agent.bot && agent.role != StaffRole::Agent;
        problems.reject_if(is_supervising_bot, "role", problem::supervising_bot());
        let mut names = HashSet::new();
        for name in served_queues(agent) {
            check_queue_exists(problems, "queues", name, site);
            if !names.insert(name) {
                problems.reject("queues", problem::listed_twice(format!("queue {name}")));
            }
        }
    });

    let listed: HashSet<&String> = agents.iter().map(|agent| &agent.email).collect();
    let (replaced, omitted): (Vec<_>, Vec<_>) =
        base.accounts.iter().map(AgentSettings::from).partition(|old| listed.contains(&old.email));
    // An account that the document leaves out stays as it is, so its queues must stay too.
    let is_deleted =
        |name: &&QueueId| base.site.find_queue(name).is_some() && site.find_queue(name).is_none();
    for agent in &omitted {
        if let Some(queue) = served_queues(agent).find(is_deleted) {
            let reason = problem::queue_still_served(queue, &agent.email);
            problems.reject("queues", reason);
        }
    }

    let enabled: Vec<_> = agents
        .iter()
        .chain(&omitted)
        .filter(|agent| !agent.disabled && agent.role != StaffRole::Collaborator)
        .collect();
    if !enabled.iter().any(|agent| agent.role == StaffRole::Administrator) {
        reject_loss_of_last_administrator(problems, agents, &replaced);
    }

    // The first document may be applied before any account exists.
    if !enabled.is_empty() {
        problems
            .for_each("queues", &site.queues, |p, queue, _| check_is_served(p, queue, &enabled));
    }
}

fn served_queues(agent: &AgentSettings) -> impl Iterator<Item = &QueueId> {
    agent.queues.iter().map(|queue| queue.queue_name())
}

/// Somebody must be able to sign in to the settings.
fn reject_loss_of_last_administrator(
    problems: &mut Problems,
    agents: &[AgentSettings],
    replaced: &[AgentSettings],
) {
    let administrators =
        replaced.iter().filter(|old| old.role == StaffRole::Administrator && !old.disabled);
    let administrators: HashSet<_> = administrators.map(|old| &old.email).collect();
    if let Some(last) = agents.iter().rposition(|agent| administrators.contains(&agent.email)) {
        let field = if agents[last].disabled { "disabled" } else { "role" };
        let reason = problem::last_administrator();
        problems.reject(&format!("agents[{last}].{field}"), reason);
    }
}

fn check_is_served(problems: &mut Problems, queue: &QueueConfig, enabled: &[&AgentSettings]) {
    let steps = queue.rules.skill_requirements.steps();
    let mut required = steps.iter().flat_map(|step| step.skills.iter()).map(|(skill, _)| skill);
    if let Some(skill) = required.find(|s| enabled.iter().all(|a| a.skills.level(s).is_none())) {
        return problems.reject("skills", problem::nobody_has_skill(skill));
    }

    let serves = |agent: &&&AgentSettings| {
        agent.queues.is_empty() || served_queues(agent).any(|name| *name == queue.id)
    };
    let serving: Vec<_> = enabled.iter().filter(serves).collect();
    if queue.rules.language_requirement().is_some()
        && serving.iter().all(|a| a.languages.is_empty())
    {
        let reason = problem::nobody_has_languages();
        problems.reject("language", reason);
    }

    let Some(capacity) = serving.iter().map(|agent| agent.capacity).max() else { return };
    if capacity < queue.weight {
        let slots = queue.weight;
        let reason = problem::nobody_has_capacity(slots, capacity);
        problems.reject("slots_per_chat", reason);
    }
    if steps.last().is_some_and(|last| !serving.iter().any(|a| a.skills.satisfy(&last.skills))) {
        problems.reject("skills", problem::nobody_meets_last_step());
    }
}
