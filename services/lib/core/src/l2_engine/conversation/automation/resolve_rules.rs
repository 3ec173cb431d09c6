//! Holds the rules on resolve back while an agent can still undo it, because nobody can take an
//! email back. A live chat never waits: its visitor sees the end at once, and leaves.

use crate::conversation::command::CommandError;
use crate::conversation::event::{Event, EventBody};
use crate::conversation::state::Conversation;
use crate::principal::ParticipantKind;
use crate::rules::{ResolvingSide, RuleCause, RuleTrigger};
use crate::time::{Millis, Timestamp};

/// The workspace offers Undo for 7 s. The rest is for the network.
pub(in crate::l2_engine::conversation) const UNDO_TIME: Millis = Millis::from_secs(10);
/// A proposal that fires no rule leaves no event. After this time it has usually been made, so a
/// later tag or rating must not fulfil a condition.
const USUAL_LATENESS: Millis = Millis::from_secs(60);
/// A survey after a long outage would be out of place.
const MAX_LATENESS: Millis = Millis::from_mins(24 * 60);

impl Conversation {
    pub(in crate::l2_engine::conversation) fn resolve_rules_due_at(&self) -> Option<Timestamp> {
        let is_held = self.rule_state.as_ref()?.holds_resolve_rules;
        self.end_by_person().filter(|_| is_held).map(|(resolved_at, _)| resolved_at + UNDO_TIME)
    }

    pub(in crate::l2_engine::conversation) fn are_resolve_rules_due(&self, now: Timestamp) -> bool {
        self.resolve_rules_due_at().is_some_and(|at| (at..at + MAX_LATENESS).contains(&now))
    }

    /// The error asks a courier with a faster clock to try again. `RuleReaction` adds all events.
    pub(in crate::l2_engine::conversation) fn events_for_resolve_rules(
        &self,
        now: Timestamp,
    ) -> Result<Vec<EventBody>, CommandError> {
        match self.resolve_rules_due_at() {
            Some(at) if now < at => Err(CommandError::InvalidState("the rules are not due yet")),
            _ => Ok(vec![]),
        }
    }

    /// Must be called after `update_rule_state`, and before the event changes the phase.
    pub(in crate::l2_engine::conversation) fn update_held_resolve_rules(&mut self, event: &Event) {
        let is_late = self.resolve_rules_due_at().is_some_and(|at| event.at > at + USUAL_LATENESS);
        let Some(state) = &mut self.rule_state else { return };
        state.holds_resolve_rules = match (&event.body, RuleCause::from_event(event)) {
            (_, Some(RuleCause::Resolved(ResolvingSide::Agent))) => !self.phase.is_live(),
            (EventBody::RuleFired(fired), _) if fired.trigger == RuleTrigger::Resolved => false,
            _ if is_late && event.by.kind != ParticipantKind::System => false,
            _ => return,
        };
    }
}
