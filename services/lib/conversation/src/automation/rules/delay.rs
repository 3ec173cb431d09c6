//! Delayed rules: `on: resolved` with `after`. Decides when such a rule is due. It must never be
//! due for a conversation that ended before the rule came into force, or long after its time.

use super::trigger::RuleTrigger;
use super::{Rule, SiteRules};
use frontdesk_core::time::{Millis, Timestamp};

/// A rule may fire late by its own delay, within these bounds.
const MIN_LATENESS: Millis = Millis::from_mins(60);
const MAX_LATENESS: Millis = Millis::from_mins(24 * 60);
/// The condition `chats` cannot tell higher numbers apart.
pub const MAX_COUNTED_CHATS: u32 = 100;

/// The state of a delayed rule for one end of a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DelayState {
    /// The rule is due at this time.
    Waiting(Timestamp),
    /// The rule has been due since this time.
    Due(Timestamp),
    /// The rule does not fire for this end.
    Never,
}

impl Rule {
    /// `after`, if this is a delayed rule.
    pub fn delay_after_resolve(&self) -> Option<Millis> {
        self.after.filter(|_| self.trigger == RuleTrigger::Resolved)
    }

    pub fn delay_state(&self, resolved_at: Timestamp, now: Timestamp) -> DelayState {
        let applies = !self.disabled && resolved_at >= self.in_force_since;
        let Some(delay) = self.delay_after_resolve().filter(|_| applies) else {
            return DelayState::Never;
        };
        let due_at = resolved_at + delay;
        if now < due_at {
            DelayState::Waiting(due_at)
        } else if now.since(due_at) <= delay.clamp(MIN_LATENESS, MAX_LATENESS) {
            DelayState::Due(due_at)
        } else {
            DelayState::Never
        }
    }
}

impl SiteRules {
    pub fn delayed_rules(&self) -> impl Iterator<Item = &Rule> {
        self.enabled_rules().filter(|rule| rule.delay_after_resolve().is_some())
    }

    /// Sets `in_force_since` of the delayed rules that replace `previous`. A rule with a shorter
    /// delay counts as new, because it would be overdue for many conversations at once.
    pub fn set_in_force_times(&mut self, previous: &Self, now: Timestamp) {
        for rule in self.rules.iter_mut().filter(|rule| rule.delay_after_resolve().is_some()) {
            let mut earlier_rules = previous.delayed_rules();
            let earlier =
                earlier_rules.find(|e| rule.has_had_name(&e.name) && e.after <= rule.after);
            rule.in_force_since = earlier.map_or(now, |earlier| earlier.in_force_since);
        }
    }
}
