//! Chooses what the widget's home screen shows. Strangers see all of it.

use super::agents::AgentAccount;
use super::{QueueConfig, SiteConfig};
use frontdesk_conversation::automation::queue_routes::VisitContext;
use frontdesk_conversation::automation::rules::RuleAction;
use frontdesk_conversation::automation::rules::conditions::{RuleCause, RuleFacts};
use frontdesk_conversation::opening_hours::OpeningState;
use frontdesk_conversation::queue::UnservedPolicy;
use frontdesk_core::ids::QueueId;
use frontdesk_core::time::Timestamp;
use frontdesk_presence_core::{AgentStatus, AgentView};
use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

impl SiteConfig {
    /// The queue that takes a new conversation of `queue` now, with the state of its hours.
    pub fn find_answering_queue<'s>(
        &'s self,
        queue: &'s QueueConfig,
        now: Timestamp,
    ) -> (&'s QueueConfig, OpeningState) {
        let state_of = |queue: &QueueConfig| match self.opening_hours_of_queue(queue) {
            Some(hours) => hours.opening_state(now),
            None => OpeningState::Open { until: None },
        };
        let state = state_of(queue);
        if matches!(state, OpeningState::Closed { .. })
            && let UnservedPolicy::Queue(name) = &queue.limits.when_closed
            && let Some(fallback) = self.find_queue(name)
        {
            return (fallback, state_of(fallback));
        }
        (queue, state)
    }

    /// The labels of the choices that a conversation gets if it starts without a message.
    pub fn list_quick_replies(&self, visit: &VisitContext<'_>, queue: &QueueId) -> Vec<String> {
        let facts = RuleFacts {
            page: visit.page,
            language: visit.language,
            channel: visit.channel,
            attributes: Cow::Borrowed(visit.attributes),
            queue,
            tags: &[],
            was_served: false,
            stars: None,
            agreed_questions: &[],
        };

        let cause = RuleCause::Started { first_message: "" };
        let rules =
            cause.select_rules(self.rules.enabled_rules(), &facts, &self.calendars, visit.now);
        let asked =
            rules.into_iter().flat_map(|rule| &rule.actions).find_map(RuleAction::asked_question);
        let question = asked.and_then(|name| self.rules.find_question(name));
        let choices = question.into_iter().flat_map(|question| &question.choices);
        choices.map(|choice| choice.label.text_for_language(visit.language).to_string()).collect()
    }
}

/// The people in the order in which a visitor may expect them: online ones first, and then by their
/// last conversation.
pub fn rank_team(
    mut accounts: Vec<Arc<AgentAccount>>,
    agents: &[Arc<AgentView>],
) -> Vec<Arc<AgentAccount>> {
    let ranks: BTreeMap<_, _> = agents
        .iter()
        .map(|agent| (agent.id, (agent.status == AgentStatus::Online, agent.last_assigned_at)))
        .collect();
    accounts
        .retain(|account| !account.disabled && !account.profile.bot && account.role.may_reply());
    accounts.sort_by_cached_key(|account| {
        (Reverse(ranks.get(&account.id).copied()), account.email.clone())
    });
    accounts
}
