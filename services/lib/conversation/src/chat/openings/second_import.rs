//! Appends what has happened in the other system since the last run. It must never overwrite a
//! decision that somebody has made here, so a touched conversation gets only the messages.

use crate::chat::command::{AppliedCommand, CommandOutcome};
use crate::chat::event::{Event, EventBody};
use crate::chat::parts::phase::ConversationPhase;
use crate::chat::state::Conversation;
use crate::chat::values::ConversationHistory;
use crate::tickets::Target;
use frontdesk_core::command_error::CommandError;
use frontdesk_core::principal::Participant;
use frontdesk_core::time::Timestamp;

pub(crate) fn append_history(
    conversation: &mut Conversation,
    history: &ConversationHistory,
    now: Timestamp,
) -> Result<AppliedCommand, CommandError> {
    let mark = conversation.import.mark().ok_or(CommandError::NotFound)?;
    let is_repetition = mark.seq != history.previous_mark;
    let mut events = Vec::new();
    if !is_repetition && !conversation.is_erased() {
        let mut changed = conversation.clone();
        events = apply_later_run(&mut changed, history, now)?;
        *conversation = changed;
    }
    Ok(AppliedCommand { events, outcome: CommandOutcome::Done })
}

fn apply_later_run(
    conversation: &mut Conversation,
    history: &ConversationHistory,
    now: Timestamp,
) -> Result<Vec<Event>, CommandError> {
    let system = Participant::system_participant();
    let channel = conversation.delivery.reply_channel().cloned();
    let after_seq = conversation.head_seq();
    let is_untouched = conversation.import.is_untouched_import();

    let mut events = Vec::new();
    if is_reopened_by(conversation, history, now) {
        let at = history.messages.first().map_or(now, |first| first.at);
        for body in conversation.lifecycle.events_for_reopen_in_inbox() {
            events.push(conversation.apply_next_event(system.clone(), body, at));
        }
    }

    let request = conversation.request();
    let earlier = request.unanswered_since().filter(|_| request.has_open_question());
    // The other system knows nothing of a reply that was written here.
    let waits_since = if is_untouched {
        history.find_start_of_wait(earlier)
    } else {
        history.find_open_question(earlier)
    };

    for message in &history.messages {
        let by = message.agent.as_ref().unwrap_or(conversation.visitor()).clone();
        events.push(conversation.apply_next_event(by, message.to_event_body()?, message.at));
        if message.is_reply_of_person() {
            stop_reply_timers(conversation, &mut events, message.at);
        }
    }

    if is_untouched {
        let at = history.resolved_at.unwrap_or(conversation.last_event_at());
        for (by, body) in list_imported_changes(conversation, history, now)? {
            events.push(conversation.apply_next_event(by, body, at));
        }
    }
    if !events.is_empty() {
        let waits_since = waits_since.filter(|_| !conversation.is_resolved());
        let mark = history.event_for_mark(after_seq, channel.as_deref(), waits_since);
        events.push(conversation.apply_next_event(system, mark, now));
    }
    Ok(events)
}

/// Otherwise rules would report a late reply that the customer has had in the other system.
fn stop_reply_timers(conversation: &mut Conversation, events: &mut Vec<Event>, at: Timestamp) {
    let clocks = conversation.request().clocks();
    let mut due_times = clocks.due_times.clone();
    due_times.retain(|due| due.target == Target::Resolve);

    let mut bodies = Vec::new();
    if due_times != clocks.due_times {
        bodies.push(EventBody::DueTimesChanged { due_times, paused_for: clocks.paused_for });
    }
    if conversation.alarms.tracker().next_alarm_at.is_some() {
        bodies.push(EventBody::AlarmScheduled { due_at: None });
    }
    conversation.append_system_events(bodies, events, at);
}

fn is_reopened_by(
    conversation: &Conversation,
    history: &ConversationHistory,
    now: Timestamp,
) -> bool {
    let state = history.event_for_state(now);
    if !conversation.import.is_untouched_import() {
        return state.is_none() && history.messages.iter().any(|one| one.agent.is_none());
    }
    match state {
        Some(EventBody::Resolved { .. }) => history.messages.iter().any(|one| !one.is_note),
        Some(_) => conversation.is_resolved(),
        None => true,
    }
}

fn list_imported_changes(
    conversation: &Conversation,
    history: &ConversationHistory,
    now: Timestamp,
) -> Result<Vec<(Participant, EventBody)>, CommandError> {
    let mut bodies = history.events_for_labels(conversation)?;
    if history.start.queue != *conversation.queue() {
        bodies.push(EventBody::QueueChanged { queue: history.start.queue.clone() });
    }
    if history.assignee.as_ref().map(|agent| agent.id)
        != conversation.assignee().map(|agent| agent.id)
    {
        bodies.push(EventBody::AssigneeChanged {
            assignee: history.assignee.clone(),
            reason: None,
            chosen_at: None,
        });
    }

    let system = Participant::system_participant();
    let mut changes = Vec::from_iter(bodies.into_iter().map(|body| (system.clone(), body)));
    if *conversation.phase() == ConversationPhase::Inbox
        || history.resolved_at.is_some() && !conversation.is_resolved()
    {
        let by = history.assignee.clone().unwrap_or(system);
        changes.extend(history.event_for_state(now).map(|body| (by, body)));
    }
    changes.extend(
        history
            .event_for_new_rating(conversation)?
            .map(|body| (conversation.visitor().clone(), body)),
    );
    Ok(changes)
}
