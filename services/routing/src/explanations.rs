//! Keeps the reasons for the newest routing decisions, for `explain_routing`. Their number is
//! limited, and they are lost when the process ends.

use frontdesk_conversation_rpc::api::routing::RoutingExplanation;
use frontdesk_core::ids::{ConversationId, SiteId};
use std::collections::{HashMap, VecDeque};

/// Maximum number of agents in all stored decisions: 500,000 × 24 bytes = 12 MB.
const MAX_CANDIDATES: usize = 500_000;
/// Maximum number of decisions, including replaced ones that are still in `insertion_order`.
const MAX_DECISIONS: usize = 50_000;

#[derive(Default)]
pub(crate) struct RecentExplanations {
    by_conversation: HashMap<ConversationId, (u64, SiteId, RoutingExplanation)>,
    /// Oldest first. Decisions that were replaced later are recognised by their number and skipped.
    insertion_order: VecDeque<(u64, ConversationId)>,
    last_number: u64,
    candidate_count: usize,
}

impl RecentExplanations {
    /// Stores a decision and replaces the previous one for the same conversation.
    pub(crate) fn store_explanation(&mut self, site: &SiteId, explanation: RoutingExplanation) {
        self.last_number += 1;
        let conversation = explanation.match_trace.conversation;
        self.candidate_count += explanation.match_trace.candidates.len();
        self.insertion_order.push_back((self.last_number, conversation));
        let replaced = self
            .by_conversation
            .insert(conversation, (self.last_number, site.clone(), explanation));
        if let Some((.., removed)) = replaced {
            self.candidate_count -= removed.match_trace.candidates.len();
        }

        while self.insertion_order.len() > MAX_DECISIONS || self.candidate_count > MAX_CANDIDATES {
            let Some((number, conversation)) = self.insertion_order.pop_front() else { return };
            if self
                .by_conversation
                .get(&conversation)
                .is_some_and(|(stored_number, ..)| *stored_number == number)
                && let Some((.., removed)) = self.by_conversation.remove(&conversation)
            {
                self.candidate_count -= removed.match_trace.candidates.len();
            }
        }
    }

    /// Returns a decision only if it belongs to this site.
    pub(crate) fn find_explanation(
        &self,
        site: &SiteId,
        conversation: ConversationId,
    ) -> Option<RoutingExplanation> {
        let (_, owner_site, explanation) = self.by_conversation.get(&conversation)?;
        (owner_site == site).then(|| explanation.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_conversation::agent_matching::{AgentVerdict, MatchTrace};
    use frontdesk_core::time::Timestamp;
    use frontdesk_fakes::{agent_id, conversation_id};
    use frontdesk_presence_core::skills::Skills;

    fn explanation_of(conversation: u128, agents: usize) -> RoutingExplanation {
        let chosen = (agent_id(1), AgentVerdict::Chosen);
        RoutingExplanation {
            decided_at: Timestamp::ZERO,
            queue: "sales".parse().unwrap(),
            waiting_since: Timestamp::ZERO,
            match_trace: MatchTrace {
                conversation: conversation_id(conversation),
                required_skills: Skills::default(),
                language: None,
                candidates: vec![chosen; agents],
            },
        }
    }

    #[test]
    fn newest_explanations_are_kept_within_limits() {
        let site = "shop".parse().unwrap();
        let mut explanations = RecentExplanations::default();
        for n in 0..60 {
            explanations.store_explanation(&site, explanation_of(n % 30, MAX_CANDIDATES / 20));
        }
        assert!(explanations.candidate_count <= MAX_CANDIDATES);

        let find = |n| explanations.find_explanation(&site, conversation_id(n));
        assert!(find(29).is_some() && find(9).is_none());
        assert_eq!(
            explanations.find_explanation(&"other".parse().unwrap(), conversation_id(29)),
            None
        );

        let counted: usize = explanations
            .by_conversation
            .values()
            .map(|(.., e)| e.match_trace.candidates.len())
            .sum();
        assert_eq!(counted, explanations.candidate_count);
    }
}
