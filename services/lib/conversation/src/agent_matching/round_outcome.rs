//! The result of a round: the assignments that it proposes, and the reasons for them.

use frontdesk_core::ids::{AgentId, ConversationId, QueueId};
use frontdesk_core::language::Language;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::skills::Skills;
use serde::{Deserialize, Serialize};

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
