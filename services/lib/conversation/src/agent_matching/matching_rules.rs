//! The settings by which a queue chooses its agents, and limits how many chats each of them takes.

use frontdesk_core::ids::QueueId;
use frontdesk_core::setting_schema::{DurationText, OptionalDuration};
use frontdesk_core::time::Millis;
use frontdesk_presence_core::limits::MAX_CAPACITY;
use frontdesk_presence_core::skills::SkillRequirements;
use frontdesk_presence_core::{AgentView, ReservationState};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Decides which of several suitable agents is asked. Some agents come first under any policy: the
/// target of a transfer, the previous agent of the conversation, and agents who list the queue
/// before others.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SelectionPolicy {
    /// The smallest share of capacity in use, then the longest idle.
    #[default]
    LeastLoaded,
    /// The longest time since getting or finishing a chat or going online, then the least loaded.
    LongestIdle,
    /// The highest levels in the skills of the queue's first step, then the least loaded.
    BestProficiency,
    /// The fewest open offers, then the longest time without a new chat.
    RoundRobin,
}

/// How an agent gets a conversation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AcceptanceMode {
    /// It is offered, and the agent accepts.
    #[default]
    Offer,
    /// It is offered, and accepted automatically.
    Auto,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Language rule")]
pub struct LanguageRequirement {
    /// Agents must speak the visitor's language, if it is known.
    pub require: bool,
    /// After this waiting time, agents of any language are suitable. Never if absent.
    #[serde(default, with = "OptionalDuration")]
    #[schemars(extend("x-range" = ["1s", "1day"]))]
    pub relax_after: Option<Millis>,
}

/// Which agents get the conversations of a queue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct MatchingRules {
    /// Which of several suitable agents is asked first.
    #[serde(rename = "agent_selection")]
    pub policy: SelectionPolicy,
    /// How long a returning conversation waits for its previous agent, if that agent is signed in
    /// but has no free slots.
    #[serde(with = "DurationText")]
    #[schemars(extend("x-range" = ["0s", "1h"]))]
    pub wait_for_previous_agent: Millis,
    /// How long a conversation that turns live waits for its assignee, even if that agent is offline
    /// or full. Then it is offered to the others.
    #[serde(with = "DurationText")]
    #[schemars(extend("x-range" = ["0s", "1h"]))]
    pub wait_for_assignee: Millis,
    /// The skills that agents need, at first and after some waiting time. No step may require more
    /// than the step before it.
    #[serde(rename = "skills")]
    pub skill_requirements: SkillRequirements,
    /// Whether agents must speak the visitor's language.
    #[serde(rename = "language")]
    pub language_rule: Option<LanguageRequirement>,
    /// How many conversations of the queue one agent may have at once.
    #[schemars(range(min = 1, max = MAX_CAPACITY))]
    pub max_per_agent: Option<u32>,
    /// How many conversations of the queue all agents together may have at once. The limit may be
    /// exceeded briefly, because the agents' states may be slightly outdated.
    #[schemars(range(min = 1, max = 100_000))]
    pub max_active: Option<u32>,
    /// How an agent gets a conversation.
    pub acceptance: AcceptanceMode,
}

impl Default for MatchingRules {
    fn default() -> Self {
        Self {
            policy: SelectionPolicy::default(),
            wait_for_previous_agent: Millis::ZERO,
            wait_for_assignee: Millis::from_secs(30),
            skill_requirements: SkillRequirements::default(),
            language_rule: None,
            max_per_agent: None,
            max_active: None,
            acceptance: AcceptanceMode::default(),
        }
    }
}

impl MatchingRules {
    /// `None` if agents of any language are suitable.
    pub fn language_requirement(&self) -> Option<LanguageRequirement> {
        self.language_rule.filter(|rule| rule.require)
    }

    /// How many conversations of a queue its agents could take now, if each takes `weight` slots
    /// and every agent is suitable.
    pub fn count_free_conversation_slots<'a>(
        &self,
        queue: &QueueId,
        weight: u32,
        agents: impl IntoIterator<Item = &'a AgentView>,
    ) -> u32 {
        let mut free = 0_u32;
        let mut active = 0_u32;
        for agent in agents {
            free =
                free.saturating_add(agent.max_new_conversations(queue, weight, self.max_per_agent));
            active = active.saturating_add(count_active_conversations(agent, queue));
        }
        self.max_active.map_or(free, |max| free.min(max.saturating_sub(active)))
    }

    /// Whether a limit applies to this agent's conversations of the queue, so that they must be
    /// counted.
    pub fn has_conversation_limit(&self, queue: &QueueId, agent: &AgentView) -> bool {
        self.max_active.is_some() || agent.queue_limit(queue, self.max_per_agent).is_some()
    }
}

/// Conversations of the queue that the agent has, without those in wrap-up.
pub(super) fn count_active_conversations(agent: &AgentView, queue: &QueueId) -> u32 {
    let wraps_up = |state: &ReservationState| matches!(state, ReservationState::WrapUp(_));
    let active =
        agent.reservations_counted_for_limit(queue).filter(|r| !wraps_up(&r.state)).count();
    u32::try_from(active).unwrap_or(u32::MAX)
}
