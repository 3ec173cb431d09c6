//! Appends what has happened in the other system since the last run. It must never overwrite a
//! decision that somebody has made here, so a touched conversation gets only the messages.

use super::ConversationHistory;
use crate::conversation::{
    AppliedCommand, CommandError, CommandOutcome, Conversation, ConversationPhase, Event, EventBody,
};
use crate::principal::Participant;
use crate::tickets::Target;
use crate::time::Timestamp;

impl Conversation {
    pub(in crate::l2_engine::conversation) fn append_history(
        &mut self,
        history: &ConversationHistory,
        now: Timestamp,
    ) -> Result<AppliedCommand, CommandError> {
        let mark = self.ticket.import.as_ref().ok_or(CommandError::NotFound)?;
        let is_repetition = mark.seq != history.previous_mark;
        let mut events = Vec::new();
        if !is_repetition && !self.erased {
            let mut changed = self.clone();
            events = changed.apply_later_run(history, now)?;
            *self = changed;
        }
        Ok(AppliedCommand { events, outcome: CommandOutcome::Done })
    }

    fn apply_later_run(
        &mut self,
        history: &ConversationHistory,
        now: Timestamp,
    ) -> Result<Vec<Event>, CommandError> {
        let system = Participant::system_participant();
        let channel = self.channel_state.as_ref().and_then(|state| state.reply_channel.clone());
        let mark = history.event_for_mark(self.head_seq, channel.as_deref());
        let is_untouched = self.ticket.is_untouched_import();

        let mut events = Vec::new();
        if self.is_reopened_by(history, now) {
            let at = history.messages.first().map_or(now, |first| first.at);
            for body in self.events_for_reopen_in_inbox() {
                events.push(self.apply_next_event(system.clone(), body, at));
            }
        }
        for message in &history.messages {
            let by = message.agent.as_ref().unwrap_or(&self.visitor).clone();
            events.push(self.apply_next_event(by, message.to_event_body()?, message.at));
            if message.agent.is_some() && !message.is_note {
                self.stop_reply_timers(&mut events, message.at);
            }
        }

        if is_untouched {
            let at = history.resolved_at.unwrap_or(self.last_event_at);
            for (by, body) in self.list_imported_changes(history, now)? {
                events.push(self.apply_next_event(by, body, at));
            }
        }
        if !events.is_empty() {
            events.push(self.apply_next_event(system, mark, now));
        }
        Ok(events)
    }

    /// Otherwise rules would report a late reply that the customer has had in the other system.
    fn stop_reply_timers(&mut self, events: &mut Vec<Event>, at: Timestamp) {
        let clocks = self.request.clocks();
        let mut due_times = clocks.due_times.clone();
        due_times.retain(|due| due.target == Target::Resolve);

        let mut bodies = Vec::new();
        if due_times != clocks.due_times {
            bodies.push(EventBody::DueTimesChanged { due_times, paused_for: clocks.paused_for });
        }
        if self.alarm_tracker.next_alarm_at.is_some() {
            bodies.push(EventBody::AlarmScheduled { due_at: None });
        }
        self.append_system_events(bodies, events, at);
    }

    fn is_reopened_by(&self, history: &ConversationHistory, now: Timestamp) -> bool {
        let state = history.event_for_state(now);
        if !self.ticket.is_untouched_import() {
            return state.is_none() && history.messages.iter().any(|one| one.agent.is_none());
        }
        match state {
            Some(EventBody::Resolved { .. }) => history.messages.iter().any(|one| !one.is_note),
            Some(_) => self.is_resolved(),
            None => true,
        }
    }

    fn list_imported_changes(
        &self,
        history: &ConversationHistory,
        now: Timestamp,
    ) -> Result<Vec<(Participant, EventBody)>, CommandError> {
        let mut bodies = history.events_for_labels(self)?;
        if history.start.queue != self.queue {
            bodies.push(EventBody::QueueChanged { queue: history.start.queue.clone() });
        }
        if history.assignee.as_ref().map(|agent| agent.id) != self.assignee().map(|agent| agent.id)
        {
            bodies.push(EventBody::AssigneeChanged {
                assignee: history.assignee.clone(),
                reason: None,
            });
        }

        let system = Participant::system_participant();
        let mut changes = Vec::from_iter(bodies.into_iter().map(|body| (system.clone(), body)));
        if self.phase == ConversationPhase::Inbox
            || history.resolved_at.is_some() && !self.is_resolved()
        {
            let by = history.assignee.clone().unwrap_or(system);
            changes.extend(history.event_for_state(now).map(|body| (by, body)));
        }
        changes
            .extend(history.event_for_new_rating(self)?.map(|body| (self.visitor.clone(), body)));
        Ok(changes)
    }
}
