//! Computes when the queue's targets are due, and notices when one is missed.
//!
//! Due times are events, so that readers and lists need no configuration. A change of the
//! configuration therefore reaches a conversation when its clocks next change. On a site without
//! targets a command must cost nothing here.

use crate::conversation::event::{Event, EventBody};
use crate::conversation::request::Outcome;
use crate::conversation::snooze::{WakeReason, WakesOn};
use crate::conversation::state::{Conversation, ConversationPhase};
use crate::ids::QueueId;
use crate::opening_hours::{OpeningHours, open_time_since};
use crate::principal::Participant;
use crate::rules::RuleEngine;
use crate::tickets::{DueTime, QueueTargets, Target};
use crate::time::{Millis, Timestamp};

/// A resolve that is undone within this time has never paused a clock.
const UNDO_TOLERANCE: Millis = Millis::from_mins(1);

/// Everything in a conversation on which its due times depend.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::l2_engine::conversation) struct TargetClocks {
    queue: QueueId,
    priority_minutes: i32,
    /// `None` while the conversation is resolved or in the quick replies.
    opened_at: Option<Timestamp>,
    is_answered: bool,
    unanswered_since: Option<Timestamp>,
    customer_turn_since: Option<Timestamp>,
    resolved_at: Option<Timestamp>,
}

impl TargetClocks {
    fn compute_due_times(
        &self,
        targets: &QueueTargets,
        hours: Option<&OpeningHours>,
        paused_for: Millis,
    ) -> Vec<DueTime> {
        let Some(opened_at) = self.opened_at.filter(|_| self.customer_turn_since.is_none()) else {
            return Vec::new();
        };

        let awaits_first_answer = !self.is_answered && targets.answer_within.is_some();
        let due_time = |target| {
            let allowed = targets.allowed_time(target)?;
            let (since, allowed) = match target {
                Target::Answer if awaits_first_answer => (opened_at, allowed),
                Target::Reply if !awaits_first_answer => {
                    (self.unanswered_since?.max(opened_at), allowed)
                }
                Target::Answer | Target::Reply => return None,
                Target::Resolve => (opened_at, Millis::new(allowed.get() + paused_for.get())),
            };
            let at = match hours {
                Some(hours) => hours.time_after_open_time(since, allowed)?,
                None => since + allowed,
            };
            Some(DueTime { at, target })
        };
        let mut due_times: Vec<_> = Target::ALL.into_iter().filter_map(due_time).collect();
        due_times.sort_unstable();
        due_times
    }
}

impl Conversation {
    /// Whether this event takes back a resolve of the staff. It must not be applied yet.
    pub(in crate::l2_engine::conversation) fn is_undo(&self, event: &Event) -> bool {
        let ConversationPhase::Resolved { at } = self.phase else { return false };
        matches!(event.body, EventBody::Reopened { continues: true })
            && event.by.agent_id().is_some()
            && event.at.since(at) <= UNDO_TOLERANCE
            && self.request.outcome().is_some_and(Outcome::is_by_staff)
    }

    /// `None` if no due time can change.
    pub(in crate::l2_engine::conversation) fn target_clocks(
        &self,
        engine: Option<&RuleEngine>,
    ) -> Option<TargetClocks> {
        let has_targets = engine.is_some_and(|engine| engine.ticket_policy().has_targets());
        (has_targets || !self.request.clocks().due_times.is_empty()).then(|| self.current_clocks())
    }

    fn current_clocks(&self) -> TargetClocks {
        let is_running = !self.is_resolved() && !self.is_in_quick_replies();
        let customer_turn = self.phase.snooze().filter(|now| now.wakes_on == WakesOn::Reply);
        TargetClocks {
            queue: self.queue.clone(),
            priority_minutes: self.labels.extra_priority_minutes(),
            opened_at: is_running.then_some(self.request.clocks().started_at),
            is_answered: self.request.has_first_answer(),
            unanswered_since: self.request.unanswered_since(),
            customer_turn_since: customer_turn.map(|snooze| snooze.since),
            resolved_at: match self.phase {
                ConversationPhase::Resolved { at } => Some(at),
                _ => None,
            },
        }
    }

    /// Appends `DueTimesChanged` if a command has changed the clocks. `before` is `None` for a start.
    pub(in crate::l2_engine::conversation) fn update_due_times(
        &mut self,
        before: Option<&TargetClocks>,
        engine: Option<&RuleEngine>,
        now: Timestamp,
    ) -> Option<Event> {
        let clocks = self.current_clocks();
        if before == Some(&clocks) || self.is_resolved() {
            return None;
        }

        let targets = engine.and_then(|engine| {
            engine.ticket_policy().find_targets(&self.queue, clocks.priority_minutes)
        });
        let hours = targets.as_ref().and_then(|_| engine?.hours_of_queue(&self.queue));
        let kept = self.request.clocks();
        let pause_start = before.and_then(|before| {
            let resolved_at = before.resolved_at.filter(|at| now.since(*at) > UNDO_TOLERANCE);
            before.customer_turn_since.or(resolved_at)
        });
        let finished_pause = pause_start
            .filter(|since| clocks.customer_turn_since != Some(*since))
            .map_or(Millis::ZERO, |since| open_time_since(hours, since.max(kept.started_at), now));
        let paused_for = Millis::new(kept.paused_for.get() + finished_pause.get());

        let due_times =
            targets.map(|targets| clocks.compute_due_times(&targets, hours, paused_for));
        let due_times = due_times.unwrap_or_default();
        if due_times == kept.due_times && paused_for == kept.paused_for {
            return None;
        }
        let body = EventBody::DueTimesChanged { due_times, paused_for };
        Some(self.create_and_apply_event(Participant::system_participant(), body, now))
    }

    pub(in crate::l2_engine::conversation) fn events_for_ended_timers(
        &self,
        engine: Option<&RuleEngine>,
        now: Timestamp,
    ) -> Vec<EventBody> {
        let wake_time = self.phase.snooze().and_then(|snooze| snooze.until);
        // `end_overdue_automation` decides what follows the assistant's wait.
        let is_due = wake_time.is_some_and(|at| at <= now) && !self.is_with_assistant();
        let woken = self.event_for_waking(WakeReason::Time).filter(|_| is_due);
        let missed = self.request.clocks().unmissed_due_times().filter(|due| due.at <= now);
        let missed = missed.map(|due| EventBody::TargetMissed { target: due.target });
        if let Some(overdue) = self.events_for_overdue_reply(now) {
            return overdue.into_iter().chain(missed).collect();
        }
        let alarm = self.event_for_due_alarm(engine, now);
        woken.into_iter().chain(missed).chain(alarm).chain(self.events_for_done_bot(now)).collect()
    }
}

impl DueTime {
    /// Whether the event meets this running target or shows that it was missed. `None` if neither.
    /// Lists and reports both judge by this.
    pub(crate) fn judge_event(self, event: &Event) -> Option<bool> {
        let is_for_resolving = self.target == Target::Resolve;
        match &event.body {
            // The timer may come after a late answer.
            _ if event.at > self.at => Some(false),
            EventBody::TargetMissed { target } if *target == self.target => Some(false),
            EventBody::Message { .. } if !is_for_resolving => event.by.agent_id().map(|_| true),
            EventBody::Resolved {
                outcome:
                    Outcome::Answered
                    | Outcome::ClosedWithoutReply
                    | Outcome::Confirmed
                    | Outcome::ByRule,
            } => is_for_resolving.then_some(true),
            _ => None,
        }
    }
}
