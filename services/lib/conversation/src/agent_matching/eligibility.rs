//! Finds the agents who could take a waiting conversation, now and later when less is required.
//! Estimates of the waiting time use this. This module assigns nothing.

use super::matching_rules::MatchingRules;
use super::requirements::{ConversationRequirements, CurrentRequirements, current_requirements};
use crate::queue::{QueueChatSlots, WaitEstimate, WaitingConversation};
use frontdesk_core::ids::QueueId;
use frontdesk_core::language::Language;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_presence_core::skills::Skills;
use frontdesk_presence_core::{AgentStatus, AgentView};
use std::collections::HashMap;

/// The requirements and the queue of a conversation. Agents are counted once for all conversations
/// that require the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct RequirementKey<'r> {
    queue: &'r QueueId,
    step: Option<usize>,
    language: Option<&'r Language>,
    transfer_skills: Option<&'r Skills>,
}

/// The agents who could take a conversation after some more waiting time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EligibilityStep<'r> {
    /// The additional waiting time.
    pub after: Millis,
    /// The requirements from then on.
    pub requirements: RequirementKey<'r>,
    /// Their slots, counted in conversations of the same weight.
    pub slots: QueueChatSlots,
}

/// Estimates the waiting time of a conversation. It is the shortest of the estimates for `steps`:
/// the agents who could take the conversation now, and those who may take it later. The queue has
/// the slots `queue_slots` and `ahead` earlier conversations. `count_alike` returns how many of
/// these have the same requirements. `estimate_for` returns how long it takes until so many slots
/// are free.
pub fn estimate_wait<'r>(
    steps: &[EligibilityStep<'r>],
    (queue_slots, ahead): (QueueChatSlots, f64),
    count_alike: impl Fn(&RequirementKey<'r>) -> f64,
    estimate_for: impl Fn(f64, QueueChatSlots) -> Option<WaitEstimate>,
) -> Option<WaitEstimate> {
    let estimate_step = |step: &EligibilityStep<'r>| {
        let needed_slots =
            step.compute_slots_to_free(queue_slots, ahead, count_alike(&step.requirements));
        Some(estimate_for(needed_slots, step.slots)?.at_least(step.after))
    };
    steps.iter().filter_map(estimate_step).reduce(WaitEstimate::earlier_of)
}

impl EligibilityStep<'_> {
    /// How many of these slots must become free first. The `alike` conversations need these agents;
    /// the others ahead may go to any agent of the queue.
    fn compute_slots_to_free(&self, queue_slots: QueueChatSlots, ahead: f64, alike: f64) -> f64 {
        let alike = alike.min(ahead);
        let share = f64::from(self.slots.online) / f64::from(queue_slots.online.max(1));
        let others = (ahead - alike) * share.min(1.0);
        (alike + others + 1.0 - f64::from(self.slots.free)).max(0.0)
    }
}

/// The agents of a site, with a cache of the slots for each set of requirements. Most waiting
/// conversations have the same requirements.
#[derive(Debug)]
pub struct EligibilityCache<'r> {
    agents: Vec<&'r AgentView>,
    /// `None` if no signed-in agent fulfils the requirements.
    slots_by_requirements: HashMap<(RequirementKey<'r>, u32), Option<QueueChatSlots>>,
}

impl<'r> EligibilityCache<'r> {
    /// Offline agents are ignored.
    pub fn from_agents(agents: impl IntoIterator<Item = &'r AgentView>) -> Self {
        let is_signed_in = |agent: &&AgentView| agent.status != AgentStatus::Offline;
        Self {
            agents: agents.into_iter().filter(is_signed_in).collect(),
            slots_by_requirements: HashMap::new(),
        }
    }

    /// The agents who could take a waiting conversation: now, and each time that less is required.
    /// Empty if every agent of the queue is suitable.
    pub fn eligibility_steps(
        &mut self,
        queue: &'r QueueId,
        rules: &'r MatchingRules,
        entry: &'r WaitingConversation,
        now: Timestamp,
    ) -> Vec<EligibilityStep<'r>> {
        let mut steps = Vec::new();
        let requirements = ConversationRequirements::from_waiting_conversation(rules, entry);
        if requirements.is_met_by_every_agent() {
            return steps;
        }

        let waited = now.since(entry.waiting_since);
        let mut waited_until_step = waited;
        loop {
            let is_fulfillable = |step, language| {
                self.count_eligible_slots(
                    queue,
                    &requirements.requirements_at_step(step, language),
                    entry.weight,
                )
                .is_some()
            };
            let step_requirements =
                current_requirements(requirements, waited_until_step, is_fulfillable);
            let slots = self
                .count_eligible_slots(queue, &step_requirements, entry.weight)
                .unwrap_or_default();
            let after = Millis::new(waited_until_step.get() - waited.get());
            steps.push(EligibilityStep {
                after,
                requirements: requirement_key(queue, &step_requirements),
                slots,
            });

            match requirements.next_relaxation_after(waited_until_step) {
                Some(next) => waited_until_step = next,
                None => return steps,
            }
        }
    }

    fn count_eligible_slots(
        &mut self,
        queue: &'r QueueId,
        requirements: &CurrentRequirements<'r>,
        weight: u32,
    ) -> Option<QueueChatSlots> {
        let agents = &self.agents;
        let count = || {
            let mut slots = None;
            for agent in agents {
                if agent.serves_queue(queue)
                    && requirements.skill_or_language_mismatch(agent).is_none()
                {
                    slots
                        .get_or_insert_with(QueueChatSlots::default)
                        .add_agent_slots(agent, weight);
                }
            }
            slots
        };
        *self
            .slots_by_requirements
            .entry((requirement_key(queue, requirements), weight))
            .or_insert_with(count)
    }
}

fn requirement_key<'r>(
    queue: &'r QueueId,
    requirements: &CurrentRequirements<'r>,
) -> RequirementKey<'r> {
    RequirementKey {
        queue,
        step: requirements.step,
        language: requirements.language,
        transfer_skills: requirements.transfer_skills,
    }
}
