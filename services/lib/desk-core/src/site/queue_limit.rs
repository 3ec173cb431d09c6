//! Limits an agent's reading to their own queues. It only narrows what
//! `Conversation::may_read_conversation` allows, and must never replace that check.

use super::SiteConfig;
use super::agents::AgentAccount;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{AgentId, QueueId};
use frontdesk_core::principal::{Principal, UserRole};
use serde::{Deserialize, Serialize};

/// The queues in which a reader may look up conversations of others.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReadableQueues {
    #[default]
    All,
    /// Empty for a restricted agent.
    Only(Vec<QueueId>),
}

impl ReadableQueues {
    pub const NONE: Self = Self::Only(Vec::new());

    pub fn of_account(site: &SiteConfig, account: &AgentAccount) -> Self {
        let is_limited = site.privacy.limit_agents_to_own_queues && !account.role.may_supervise();
        match account.role {
            UserRole::RestrictedAgent => Self::NONE,
            _ if is_limited => Self::from_served_queues(&account.profile.queues),
            _ => Self::All,
        }
    }

    /// The queues whose unassigned conversations call for this person's attention.
    pub fn for_alerts(role: UserRole, served: &[QueueId]) -> Self {
        if role.may_pick() { Self::from_served_queues(served) } else { Self::NONE }
    }

    /// An agent without a list serves all queues.
    fn from_served_queues(served: &[QueueId]) -> Self {
        if served.is_empty() { Self::All } else { Self::Only(served.to_vec()) }
    }

    /// `None` stands for all queues.
    pub fn as_list(&self) -> Option<&[QueueId]> {
        match self {
            Self::All => None,
            Self::Only(queues) => Some(queues),
        }
    }

    pub fn is_limited(&self) -> bool {
        *self != Self::All
    }

    pub fn include(&self, queue: &QueueId) -> bool {
        self.as_list().is_none_or(|queues| queues.contains(queue))
    }

    /// Whether the agent may read the conversation outside these queues too.
    pub fn count_as_own(&self, agent: AgentId, summary: &ConversationSummary) -> bool {
        match *self == Self::NONE {
            true => summary.current_agents().any(|own| own == agent),
            false => summary.involved_agents().any(|own| own == agent),
        }
    }

    pub fn allow_reading(&self, reader: &Principal, summary: &ConversationSummary) -> bool {
        summary.phase.is_live() || self.allow_assigning(reader, summary)
    }

    /// Unlike reading, this limit also covers live conversations, which any agent may pick.
    pub fn allow_assigning(&self, caller: &Principal, summary: &ConversationSummary) -> bool {
        self.include(&summary.queue)
            || caller.role.may_supervise()
            || caller.agent_id().is_none_or(|agent| self.count_as_own(agent, summary))
    }
}

/// Whether the reader is an agent who may read the conversation only because it is not live.
pub fn is_uninvolved_agent(reader: &Principal, summary: &ConversationSummary) -> bool {
    reader.role.reads_like_agent()
        && !summary.phase.is_live()
        && !summary.involved_agents().any(|agent| agent.as_uuid() == reader.id)
}
