//! Small values that the tests of several modules need.

#[path = "../../presence-core/src/test_support.rs"]
mod agents;

pub(crate) use agents::*;

use frontdesk_conversation::agent_matching::MatchRequest;
use frontdesk_conversation::queue::WaitingConversation;
use frontdesk_conversation::{ContactStatus, QueueArrival, QueuedReason};
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_presence_core::skills::Skills;
use std::sync::Arc;
use uuid::Uuid;

pub(crate) fn waiting_request(id: u128, since: u64) -> MatchRequest {
    MatchRequest {
        queue: queue_id("sales"),
        entry: WaitingConversation {
            conversation: ConversationId::from_uuid(Uuid::from_u128(id)),
            version: Seq::new(1),
            waiting_since: at_secs(since),
            arrival: QueueArrival { at: at_secs(since), reason: QueuedReason::Started },
            contact_status: ContactStatus::NotRequested,
            priority_minutes: 0,
            extra_priority_minutes: 0,
            weight: 1,
            excluded_agents: vec![],
            reserved_for: None,
            previous_agent: None,
            transfer_skills: Skills::default(),
            language: None,
        },
        ask_again_at: None,
        rules: Arc::default(),
    }
}
