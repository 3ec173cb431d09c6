//! Derives an account's limits from the site's settings. They become `Principal::queues`, and
//! `frontdesk_core::access` says where they are enforced.

use super::SiteConfig;
use super::agents::AgentAccount;
use frontdesk_conversation::ConversationSummary;
use frontdesk_core::principal::{Principal, ReadableQueues};

impl AgentAccount {
    pub fn readable_queues(&self, site: &SiteConfig) -> ReadableQueues {
        if site.privacy.limit_agents_to_own_queues && self.role.reads_like_agent() {
            ReadableQueues::from_served_queues(&self.profile.queues)
        } else {
            ReadableQueues::widest_for(self.role)
        }
    }
}

/// Whether the reader is an agent who may read the conversation only because it is not live.
pub fn is_uninvolved_agent(reader: &Principal, summary: &ConversationSummary) -> bool {
    reader.role.reads_like_agent()
        && !summary.phase.is_live()
        && !summary.involved_agents().any(|agent| agent.as_uuid() == reader.id)
}
