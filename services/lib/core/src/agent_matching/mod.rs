//! Decides which agent gets which waiting conversation, in rounds.
//!
//! A round takes the waiting conversations by their score, which is the waiting time plus the
//! priority. A conversation may be held for one agent, such as the target of a transfer. Otherwise
//! it goes to its previous agent if that one is suitable and free, and if not, the queue's
//! `SelectionPolicy` chooses the agent. An agent is suitable with the required skills and
//! language, and these requirements can relax as the customer waits. An agent who has declined is
//! asked again only when nobody else is left.
//!
//! A round must never give an agent more than its capacity, nor assign a conversation twice. It
//! only proposes: presence decides whether an agent has free slots, and the conversation decides
//! who is assigned.

mod candidate_state;
mod eligibility;
#[cfg(test)]
mod proptests;
mod request_classes;
pub mod requirements;
mod round;
#[cfg(test)]
mod round_proptests;
#[cfg(test)]
pub mod tests;

pub use eligibility::{EligibilityCache, EligibilityStep, RequirementKey, estimate_wait};

use crate::ids::{AgentId, ConversationId, QueueId};
use crate::language::Language;
use crate::presence::AgentView;
use crate::presence::limits::MAX_CAPACITY;
use crate::queue::WaitingConversation;
use crate::setting_schema::{DurationText, OptionalDuration};
use crate::skills::{SkillRequirements, Skills};
use crate::time::{Millis, Timestamp};
use requirements::ConversationRequirements;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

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
            active =
                active.saturating_add(candidate_state::count_active_conversations(agent, queue));
        }
        self.max_active.map_or(free, |max| free.min(max.saturating_sub(active)))
    }

    /// Whether every agent of the queue is suitable for this conversation.
    pub fn is_every_agent_suitable(&self, entry: &WaitingConversation) -> bool {
        ConversationRequirements::from_waiting_conversation(self, entry).is_met_by_every_agent()
    }

    /// Whether a limit applies to this agent's conversations of the queue, so that they must be
    /// counted.
    pub fn has_conversation_limit(&self, queue: &QueueId, agent: &AgentView) -> bool {
        self.max_active.is_some() || agent.queue_limit(queue, self.max_per_agent).is_some()
    }
}

/// A conversation that waits for an agent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MatchRequest {
    pub queue: QueueId,
    pub entry: WaitingConversation,
    /// Agents who declined or missed an offer are not asked again before this time.
    pub ask_again_at: Option<Timestamp>,
    pub rules: Arc<MatchingRules>,
}

/// An agent who may get offers in this round.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AgentCandidate {
    pub agent: Arc<AgentView>,
    /// Taken slots that `agent` does not include yet.
    pub pending_slots: u32,
    /// The queues of the conversations that take the `pending_slots`.
    pub pending_queues: Vec<QueueId>,
}

impl AgentCandidate {
    /// An agent without pending slots.
    pub fn new(agent: Arc<AgentView>) -> Self {
        Self { agent, pending_slots: 0, pending_queues: Vec::new() }
    }
}

/// A conversation, and the agent who is asked to take it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProposedAssignment {
    pub conversation: ConversationId,
    pub queue: QueueId,
    pub agent: AgentId,
    /// In slots.
    pub weight: u32,
}

/// Why an agent was not chosen for a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, strum::IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum AgentRejection {
    /// The agent serves other queues.
    NotServing,
    /// The agent lacks a skill, or its level is too low.
    Unskilled,
    /// The agent does not speak the visitor's language.
    #[strum(serialize = "language")]
    LanguageNotSpoken,
    /// The agent is busy, away or offline, or is not connected.
    NotOnline,
    /// The conversation is reserved for the target agent of a transfer.
    HeldForTarget,
    /// The conversation waits for its previous agent.
    HeldForPrevious,
    /// The agent declined or missed an offer, and other agents can be asked.
    #[strum(serialize = "rejected_before")]
    Excluded,
    /// The agent declined or missed an offer. Nobody else can take the conversation, but it is too
    /// early to ask again.
    #[strum(serialize = "asked_too_recently")]
    AskedJustNow,
    /// All agents together have as many conversations of the queue as allowed.
    QueueLimitReached,
    /// The agent has as many conversations of the queue as allowed.
    AgentLimitReached,
    /// The agent has too few free slots.
    NoRoom,
    /// The agent's free slots are saved for a heavier conversation with a higher score.
    SavedForHeavier,
    /// The agent is suitable, but another one ranks higher.
    Outranked,
}

/// The result for one agent and one conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AgentVerdict {
    /// The agent is asked.
    Chosen,
    Rejected(AgentRejection),
}

impl AgentVerdict {
    /// The name that users and clients see.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Chosen => "chosen",
            Self::Rejected(reason) => reason.into(),
        }
    }
}

/// The decision about one conversation, with the reasons.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MatchTrace {
    pub conversation: ConversationId,
    /// The skills required at this moment.
    pub required_skills: Skills,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<Language>,
    /// Every agent that was checked.
    pub candidates: Vec<(AgentId, AgentVerdict)>,
}

/// Maximum number of recorded verdicts about conversations that no agent gets. 65,536 × 24 bytes
/// are 1.5 MiB, and recording them takes a millisecond. Assigned conversations always have a trace.
pub const MAX_RECORDED_VERDICTS: usize = 65_536;

/// The result of a round.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MatchOutcome {
    /// Highest score first.
    pub assignments: Vec<ProposedAssignment>,
    /// Highest score first. The list ends where no agent had free slots left. Unmatched
    /// conversations are included only until the traces hold `MAX_RECORDED_VERDICTS` verdicts.
    pub traces: Vec<MatchTrace>,
    /// When the result may change although nothing else happens.
    pub recheck_at: Option<Timestamp>,
    /// The round has reached its limit of assignments. Another round may find more.
    pub has_more: bool,
}

/// Decides one round over all given queues, highest score first.
pub fn run_matching_round(
    requests: &[MatchRequest],
    candidates: &[AgentCandidate],
    now: Timestamp,
) -> MatchOutcome {
    run_limited_matching_round(requests, candidates, now, usize::MAX)
}

/// Like `run_matching_round`, but ends after `max_assignments`, so that a round stays short.
pub fn run_limited_matching_round(
    requests: &[MatchRequest],
    candidates: &[AgentCandidate],
    now: Timestamp,
    max_assignments: usize,
) -> MatchOutcome {
    let mut by_score: Vec<&MatchRequest> = requests.iter().collect();
    by_score.sort_by_cached_key(|request| request.entry.order_key());
    let mut round = round::MatchingRound::new(requests, candidates, now);
    for request in by_score {
        if !round.has_open_candidate() {
            break;
        }
        if round.assignment_count() >= max_assignments {
            return MatchOutcome { has_more: true, ..round.into_outcome() };
        }
        round.match_request_with_agent(request);
    }
    round.into_outcome()
}
