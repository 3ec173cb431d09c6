//! Limits an agent's reading to their own queues. It only narrows what
//! `Conversation::may_read_conversation` allows, and must never replace that check.

use super::{AgentAccount, SiteConfig};
use crate::conversation::ConversationSummary;
use crate::ids::QueueId;
use crate::principal::{Principal, UserRole};

/// The queues in which a reader may look up conversations of others. Empty stands for all queues.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReadableQueues(pub Vec<QueueId>);

impl ReadableQueues {
    pub fn of_account(site: &SiteConfig, account: &AgentAccount) -> Self {
        let is_limited = site.privacy.limit_agents_to_own_queues && !account.role.may_supervise();
        Self(if is_limited { account.profile.queues.clone() } else { Vec::new() })
    }

    pub fn include(&self, queue: &QueueId) -> bool {
        self.0.is_empty() || self.0.contains(queue)
    }

    pub fn allow_reading(&self, reader: &Principal, summary: &ConversationSummary) -> bool {
        summary.phase.is_live() || self.allow_assigning(reader, summary)
    }

    /// Unlike reading, this limit also covers live conversations, which any agent may pick.
    pub fn allow_assigning(&self, caller: &Principal, summary: &ConversationSummary) -> bool {
        self.include(&summary.queue)
            || caller.role != UserRole::Agent
            || summary.involved_agents().any(|agent| agent.as_uuid() == caller.id)
    }
}

/// Whether the reader is an agent who may read the conversation only because it is not live.
pub fn is_uninvolved_agent(reader: &Principal, summary: &ConversationSummary) -> bool {
    reader.role == UserRole::Agent
        && !summary.phase.is_live()
        && !summary.involved_agents().any(|agent| agent.as_uuid() == reader.id)
}
