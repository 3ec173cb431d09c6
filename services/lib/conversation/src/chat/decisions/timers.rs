//! Computes when the SLA targets and the next alarm are due, and acts when a timer has ended.
//!
//! Due times are events, so that readers and lists need no configuration. A change of the
//! configuration therefore has to be brought to each conversation, which `CheckTimers` does. After a
//! save, the courier sends it to every open conversation that is not live and whose due times no
//! longer fit. A live chat gets it at its old due time, so a new holiday never causes a miss. On a
//! site without targets a command must cost nothing here.

use crate::automation::fired_rules::RaisedAlarm;
use crate::automation::rules::RuleEngine;
use crate::chat::event::{Event, EventBody};
use crate::chat::parts::lifecycle::UNDO_TOLERANCE;
use crate::chat::parts::phase::ConversationPhase;
use crate::chat::parts::request::{Closer, Request, RequestClocks};
use crate::chat::state::Conversation;
use crate::chat::summary::fields::ConversationSummary;
use crate::chat::summary::timers::AlarmInputs;
use crate::chat::values::{QueuedReason, WakeReason, WakesOn};
use crate::opening_hours::{OpeningHours, open_time_since};
use crate::tickets::{DueTime, QueueTargets, Target, TicketSettings};
use frontdesk_core::ids::QueueId;
use frontdesk_core::principal::Participant;
use frontdesk_core::protocol_limits::ABSENT_VISITOR_SNOOZE_TIME;
use frontdesk_core::time::{Millis, Timestamp};

/// Everything in a conversation on which its due times depend.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct TargetClocks {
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
    fn from_parts(
        queue: &QueueId,
        priority_minutes: i32,
        phase: &ConversationPhase,
        request: &Request,
    ) -> Self {
        let resolved_at = match *phase {
            ConversationPhase::Resolved { at } => Some(at),
            _ => None,
        };
        let is_in_quick_replies =
            *phase == ConversationPhase::Waiting && request.is_with_automation();
        let is_running = resolved_at.is_none() && !is_in_quick_replies;
        let customer_turn = phase.snooze().filter(|now| now.wakes_on == WakesOn::Reply);
        Self {
            queue: queue.clone(),
            priority_minutes,
            opened_at: is_running.then_some(request.clocks().started_at),
            is_answered: request.has_first_answer(),
            unanswered_since: request.unanswered_since(),
            customer_turn_since: customer_turn.map(|snooze| snooze.since),
            resolved_at,
        }
    }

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

/// Lets the courier find out, without asking the conversation, whether it needs `CheckTimers`
/// because a setting has changed.
pub struct DueTimeCheck {
    clocks: TargetClocks,
    stored: RequestClocks,
}

impl DueTimeCheck {
    /// `None` if the site's settings do not apply to this conversation.
    pub fn from_summary(summary: &ConversationSummary) -> Option<Self> {
        if summary.is_side_conversation() || summary.ticket.is_untouched_import() {
            return None;
        }

        let ConversationSummary { queue, extra_priority_minutes, phase, request, .. } = summary;
        let clocks = TargetClocks::from_parts(queue, *extra_priority_minutes, phase, request);
        Some(Self { clocks, stored: request.clocks().clone() })
    }

    pub fn is_outdated(
        &self,
        settings: &TicketSettings,
        of_queue: Option<QueueTargets>,
        hours: Option<&OpeningHours>,
    ) -> bool {
        let minutes = self.clocks.priority_minutes;
        let targets = settings.combine_targets(minutes, of_queue).unwrap_or_default();
        let due_times = self.clocks.compute_due_times(&targets, hours, self.stored.paused_for);
        due_times != self.stored.due_times || settings.find_changed_minutes(minutes).is_some()
    }
}

/// Brings the priority and the due times in line with the present settings.
pub(crate) fn follow_changed_settings(
    conversation: &mut Conversation,
    engine: Option<&RuleEngine>,
    now: Timestamp,
) -> Vec<Event> {
    let mut events = Vec::new();
    // An import has the due times of the other system.
    if conversation.is_resolved() || conversation.import.is_untouched_import() {
        return events;
    }

    let minutes = conversation.labels.extra_priority_minutes();
    let settings = engine.map(|engine| &engine.ticket_policy().settings);
    if let Some(changed) = settings.and_then(|settings| settings.find_changed_minutes(minutes)) {
        let body = EventBody::PriorityChanged { extra_priority_minutes: changed };
        let by = Participant::system_participant();
        events.push(conversation.create_and_apply_event(by, body, now));
    }
    events.extend(update_due_times(conversation, None, engine, now));
    events
}

/// `None` if no due time can change.
pub(crate) fn target_clocks(
    conversation: &Conversation,
    engine: Option<&RuleEngine>,
) -> Option<TargetClocks> {
    let has_targets = engine.is_some_and(|engine| engine.ticket_policy().has_targets());
    (has_targets || !conversation.request().clocks().due_times.is_empty())
        .then(|| current_clocks(conversation))
}

fn current_clocks(conversation: &Conversation) -> TargetClocks {
    let minutes = conversation.labels.extra_priority_minutes();
    TargetClocks::from_parts(
        conversation.queue(),
        minutes,
        conversation.phase(),
        conversation.request(),
    )
}

/// Appends `DueTimesChanged` if a command has changed the clocks. Without `before`, such as for a
/// start, it computes the due times in any case.
pub(crate) fn update_due_times(
    conversation: &mut Conversation,
    before: Option<&TargetClocks>,
    engine: Option<&RuleEngine>,
    now: Timestamp,
) -> Option<Event> {
    let clocks = current_clocks(conversation);
    if before == Some(&clocks) || conversation.is_resolved() {
        return None;
    }

    let targets = engine.and_then(|engine| {
        engine.ticket_policy().find_targets(conversation.queue(), clocks.priority_minutes)
    });
    let hours = targets.as_ref().and_then(|_| engine?.hours_of_queue(conversation.queue()));
    let kept = conversation.request().clocks();
    let pause_start = before.and_then(|before| {
        let resolved_at = before.resolved_at.filter(|at| now.since(*at) > UNDO_TOLERANCE);
        before.customer_turn_since.or(resolved_at)
    });
    let finished_pause = pause_start
        .filter(|since| clocks.customer_turn_since != Some(*since))
        .map_or(Millis::ZERO, |since| open_time_since(hours, since.max(kept.started_at), now));
    let paused_for = Millis::new(kept.paused_for.get() + finished_pause.get());

    let due_times = targets.map(|targets| clocks.compute_due_times(&targets, hours, paused_for));
    let due_times = due_times.unwrap_or_default();
    if due_times == kept.due_times && paused_for == kept.paused_for {
        return None;
    }
    let body = EventBody::DueTimesChanged { due_times, paused_for };
    Some(conversation.create_and_apply_event(Participant::system_participant(), body, now))
}

fn next_alarm(
    conversation: &Conversation,
    engine: Option<&RuleEngine>,
) -> Option<(Timestamp, RaisedAlarm)> {
    let engine = engine?;
    let priority_minutes = conversation.labels.extra_priority_minutes();
    let targets = engine.ticket_policy().find_targets(conversation.queue(), priority_minutes);
    let answer_within = targets.and_then(|targets| targets.answer_within);
    let times = engine.site_rules().alarm_times(conversation.queue(), answer_within);
    if times.is_empty() {
        return None;
    }

    let inputs = AlarmInputs::inputs_from_summary(&conversation.summary());
    inputs.earliest_pending_alarm(&times, engine.hours_of_queue(conversation.queue()))
}

/// Appends `AlarmScheduled` if the next alarm of a conversation in the inbox has moved.
pub(crate) fn update_scheduled_alarm(
    conversation: &mut Conversation,
    engine: Option<&RuleEngine>,
    now: Timestamp,
) -> Option<Event> {
    if *conversation.phase() != ConversationPhase::Inbox {
        return None;
    }

    let due_at = next_alarm(conversation, engine).map(|(due_at, _)| due_at);
    (due_at != conversation.alarms.tracker().next_alarm_at).then(|| {
        let body = EventBody::AlarmScheduled { due_at };
        conversation.create_and_apply_event(Participant::system_participant(), body, now)
    })
}

pub(crate) fn events_for_ended_timers(
    conversation: &Conversation,
    engine: Option<&RuleEngine>,
    now: Timestamp,
) -> Vec<EventBody> {
    let wake_time = conversation.phase().snooze().and_then(|snooze| snooze.until);
    // `end_overdue_automation` decides what follows the assistant's wait.
    let is_due = wake_time.is_some_and(|at| at <= now) && !conversation.is_with_assistant();
    let woken = conversation.lifecycle.event_for_waking(WakeReason::Time).filter(|_| is_due);
    let missed = conversation.request().clocks().unmissed_due_times().filter(|due| due.at <= now);
    let missed = missed.map(|due| EventBody::TargetMissed { target: due.target });
    if let Some(overdue) =
        conversation.delivery.events_for_overdue_reply(&conversation.lifecycle, now)
    {
        return overdue.into_iter().chain(missed).collect();
    }
    let alarm = event_for_due_alarm(conversation, engine, now);
    woken
        .into_iter()
        .chain(missed)
        .chain(alarm)
        .chain(events_for_done_bot(conversation, now))
        .collect()
}

/// One at a time, because its rules may end the wait.
pub(crate) fn event_for_due_alarm(
    conversation: &Conversation,
    engine: Option<&RuleEngine>,
    now: Timestamp,
) -> Option<EventBody> {
    let (due_at, alarm) = next_alarm(conversation, engine)?;
    (due_at <= now).then_some(EventBody::AlarmRaised(alarm))
}

/// Waits once for the customer's reply, and resolves the conversation if none has come.
pub(crate) fn events_for_done_bot(conversation: &Conversation, now: Timestamp) -> Vec<EventBody> {
    let has_waited = conversation.lifecycle.arrival().reason
        == QueuedReason::Woken(WakeReason::Time)
        && conversation.request().last_reply_at() < Some(conversation.lifecycle.arrival().at);
    match conversation.summary().bot_done_at(conversation.reachability).filter(|at| *at <= now) {
        None => vec![],
        Some(_) if has_waited => conversation.lifecycle.events_for_close(Closer::Silence),
        Some(_) => conversation.lifecycle.events_for_snooze(
            WakesOn::Reply,
            Some(now + ABSENT_VISITOR_SNOOZE_TIME),
            now,
        ),
    }
}
