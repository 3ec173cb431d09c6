//! Decides whether a delayed rule fires when the courier proposes it. A rule must fire at most once
//! in a conversation, and only while the conversation is resolved.

use super::rule_state::FiredRule;
use crate::conversation::ConversationSummary;
use crate::conversation::command::CommandError;
use crate::conversation::event::EventBody;
use crate::conversation::state::{Conversation, ConversationPhase};
use crate::rules::{
    DelayState, MAX_COUNTED_CHATS, ResolvingSide, Rule, RuleAction, RuleCause, RuleEngine,
};
use crate::time::Timestamp;

pub(in crate::l2_engine::conversation) fn find_delayed_rule<'r>(
    engine: Option<&'r RuleEngine>,
    name: &str,
) -> Option<&'r Rule> {
    engine?.site_rules().delayed_rules().find(|rule| &*rule.name == name)
}

impl Conversation {
    /// When and by which person the conversation was ended. `None` if it is open or erased, or if a
    /// rule, a bot or a timer has ended it.
    pub(crate) fn end_by_person(&self) -> Option<(Timestamp, ResolvingSide)> {
        let ConversationPhase::Resolved { at } = self.phase else { return None };
        Some((at, self.rule_state.as_ref()?.resolved_by?))
    }

    /// An error asks the courier to try again: it may have newer rules or a faster clock.
    /// `RuleReaction` adds the events of the actions.
    pub(in crate::l2_engine::conversation) fn events_for_delayed_rule(
        &self,
        engine: Option<&RuleEngine>,
        name: &str,
        chat_count: u32,
        now: Timestamp,
    ) -> Result<Vec<EventBody>, CommandError> {
        let end = self.end_by_person().filter(|_| !self.is_side_conversation());
        let Some((resolved_at, side)) = end else { return Ok(vec![]) };
        let Some((engine, rule)) = engine.zip(find_delayed_rule(engine, name)) else {
            return Err(CommandError::InvalidState("the site has no such delayed rule"));
        };

        let due_at = match rule.delay_state(resolved_at, now) {
            DelayState::Due(due_at) => due_at,
            DelayState::Never => return Ok(vec![]),
            DelayState::Waiting(_) => {
                return Err(CommandError::InvalidState("the rule is not due yet"));
            }
        };

        // A later rating or answer must not fulfil conditions that failed when the rule was due.
        let has_visitor_returned = self.alarm_tracker.last_visitor_action_at > due_at;
        let is_present_tag = |action: &RuleAction| matches!(action, RuleAction::Tag(t) if self.labels.tags().contains(t));
        if self.has_fired_delayed_rule(&rule.name)
            || has_visitor_returned
            || rule.actions.iter().any(|action| self.repeats_sent_survey(action))
            || rule.actions.iter().all(is_present_tag)
        {
            return Ok(vec![]);
        }

        let cause = RuleCause::DelayEnded { side, chat_count };
        let facts = self.rule_facts();
        let rules = cause.select_rules(std::iter::once(rule), &facts, engine.calendars(), due_at);
        let to_event = |rule: &Rule| {
            FiredRule { resolved_at: Some(resolved_at), ..FiredRule::from_rule(rule) }.into_event()
        };
        Ok(rules.into_iter().map(to_event).collect())
    }
}

/// The value of the condition `chats`: this conversation and the visitor's earlier ones.
pub fn count_chats_up_to(
    conversation: &ConversationSummary,
    of_visitor: &[ConversationSummary],
) -> u32 {
    let is_earlier = |other: &&ConversationSummary| {
        !other.erased && (other.started_at, other.id) < (conversation.started_at, conversation.id)
    };
    let earlier_count = of_visitor.iter().filter(is_earlier).count();
    u32::try_from(earlier_count + 1).unwrap_or(u32::MAX).min(MAX_COUNTED_CHATS)
}
