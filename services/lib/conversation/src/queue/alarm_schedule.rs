//! All conversations of a site for which an alarm may become due, sorted by that time. There is no
//! work between these times, except for new summaries.

use super::alarms::{DueAction, ObservedConversation, QueueAlarmSettings};
use crate::{AlarmInputs, ConversationSummary};
use frontdesk_core::ids::{AgentId, ConversationId, Seq};
use frontdesk_core::time::{Millis, Timestamp};
use std::collections::{BTreeSet, HashMap};

/// An action that failed is tried again after this time. The owner is asked first.
const RETRY_DELAY: Millis = Millis::from_secs(5);
/// A snoozed conversation is scheduled only this long before its next timer. Until then it takes no
/// memory, and the journal remembers the timer.
pub const SNOOZED_TIMER_HORIZON: Millis = Millis::from_secs(60);

#[derive(Debug, Clone)]
struct ScheduledConversation {
    version: Seq,
    observed: ObservedConversation,
    /// Set after an action was due, until the next summary arrives.
    must_ask_owner: bool,
    next_check_at: Option<Timestamp>,
}

/// Conversations by the time at which something may be due.
#[derive(Debug, Clone, Default)]
pub struct AlarmSchedule {
    conversations: HashMap<ConversationId, ScheduledConversation>,
    by_time: BTreeSet<(Timestamp, ConversationId)>,
}

impl AlarmSchedule {
    /// Applies a summary of a conversation, unless the same or a newer one is known.
    pub fn apply_summary(&mut self, summary: &ConversationSummary, now: Timestamp) {
        let existing = self.conversations.get_mut(&summary.id);
        if existing.as_ref().is_some_and(|existing| existing.version >= summary.head_seq) {
            return;
        }
        if can_raise_no_alarm(summary, now) {
            self.remove_conversation(summary.id);
            return;
        }

        match existing {
            Some(existing) => {
                let last_known = existing.observed.alarm_inputs.alarm_tracker.visitor_connection;
                existing.observed.alarm_inputs = AlarmInputs::inputs_from_summary(summary);
                // This summary does not say whether the visitor is connected, so the last answer of
                // the owner remains valid.
                let connection =
                    &mut existing.observed.alarm_inputs.alarm_tracker.visitor_connection;
                *connection = connection.or(last_known);
                existing.observed.inputs_valid_at =
                    existing.observed.inputs_valid_at.max(summary.last_event_at);
                (existing.version, existing.must_ask_owner) = (summary.head_seq, false);
            }
            None => {
                let version = summary.head_seq;
                let observed = ObservedConversation::new(summary, now);
                let scheduled = ScheduledConversation {
                    version,
                    observed,
                    must_ask_owner: false,
                    next_check_at: None,
                };
                self.conversations.insert(summary.id, scheduled);
            }
        }
        self.reschedule(summary.id, Some(now));
    }

    /// Applies the summary with which the owner has answered.
    pub fn apply_owner_answer(&mut self, summary: &ConversationSummary, now: Timestamp) {
        if can_raise_no_alarm(summary, now) {
            self.remove_conversation(summary.id);
            return;
        }
        let Some(existing) =
            self.conversations.get_mut(&summary.id).filter(|k| k.version <= summary.head_seq)
        else {
            return;
        };
        existing.observed.alarm_inputs = AlarmInputs::inputs_from_summary(summary);
        (existing.observed.inputs_valid_at, existing.observed.connection_checked_at) =
            (now, Some(now));
        (existing.version, existing.must_ask_owner) = (summary.head_seq, false);
        self.reschedule(summary.id, Some(now));
    }

    /// Removes a conversation that no longer exists.
    pub fn remove_conversation(&mut self, conversation: ConversationId) {
        self.reschedule(conversation, None);
        self.conversations.remove(&conversation);
    }

    /// Checks every conversation again, after a change of the configuration.
    pub fn recheck_all(&mut self, now: Timestamp) {
        let conversations: Vec<ConversationId> = self.conversations.keys().copied().collect();
        conversations.into_iter().for_each(|conversation| self.reschedule(conversation, Some(now)));
    }

    /// The actions that are due now, for at most `max_conversations` conversations. The others stay
    /// due.
    pub fn take_due_actions<'p>(
        &mut self,
        now: Timestamp,
        max_conversations: usize,
        settings_of: impl Fn(&AlarmInputs) -> Option<QueueAlarmSettings<'p>>,
        is_agent_available: impl Fn(AgentId) -> bool,
    ) -> Vec<(ConversationId, Vec<DueAction>)> {
        let mut due_actions = Vec::new();
        while due_actions.len() < max_conversations
            && let Some((at, conversation)) = self.by_time.first().copied()
            && at <= now
        {
            self.reschedule(conversation, None);
            let Some(scheduled) = self.conversations.get_mut(&conversation) else { continue };
            let settings = settings_of(&scheduled.observed.alarm_inputs);
            let assessment = settings.map(|settings| {
                scheduled.observed.assess_alarms(&settings, &is_agent_available, now)
            });
            let mut assessment = assessment.unwrap_or_default();
            // Timers run also in a queue that the site no longer has.
            scheduled.observed.assess_timers(now, &mut assessment);

            let mut next = assessment.next_check_at;
            if assessment.due_actions.is_empty() {
                scheduled.must_ask_owner = false;
            } else {
                next = Some(next.map_or(now + RETRY_DELAY, |next| next.min(now + RETRY_DELAY)));
                let due = if scheduled.must_ask_owner {
                    vec![DueAction::AskOwner]
                } else {
                    assessment.due_actions
                };
                scheduled.must_ask_owner = true;
                due_actions.push((conversation, due));
            }

            self.reschedule(conversation, next);
        }
        due_actions
    }

    /// When something may be due next.
    pub fn next_due_time(&self) -> Option<Timestamp> {
        self.by_time.first().map(|(at, _)| *at)
    }

    fn reschedule(&mut self, conversation: ConversationId, next: Option<Timestamp>) {
        let Some(scheduled) = self.conversations.get_mut(&conversation) else { return };
        if let Some(previous_time) = std::mem::replace(&mut scheduled.next_check_at, next) {
            self.by_time.remove(&(previous_time, conversation));
        }
        self.by_time.extend(next.map(|at| (at, conversation)));
    }
}

/// Whether no alarm can become due any more, or no timer of a snoozed conversation ends soon.
fn can_raise_no_alarm(summary: &ConversationSummary, now: Timestamp) -> bool {
    if summary.phase.is_open_and_not_live() {
        return summary.next_timer_at().is_none_or(|at| at > now + SNOOZED_TIMER_HORIZON);
    }
    !summary.phase.is_live()
}
