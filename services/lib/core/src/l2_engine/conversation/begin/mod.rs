//! Begins a request, in the same way on every channel and for new and returning customers. It is
//! responsible for promise P12 of the README.

mod hours;
mod routes;

pub(super) use routes::EntryPoint;

use super::automation::rule_reaction::RuleReaction;
use super::email_facts::{SUBJECT, subject_with_text};
use super::inbox::UnassignedReason;
use super::{
    Conversation, ConversationPhase, Event, EventBody, OPENING_MESSAGE_SEQ, Outcome, QueuedReason,
    SUBJECT_ATTRIBUTE,
};
use crate::principal::Participant;
use crate::rules::RuleEngine;
use crate::time::{Millis, Timestamp};
use std::borrow::Cow;

/// A customer who writes within this time after a resolve continues the request.
const CONTINUATION_TIME: Millis = Millis::from_mins(24 * 60);

impl Conversation {
    /// Adds the queue, and the reactions of rules, assistant, hours and SLA targets to `events`.
    /// These have started or reopened the conversation, and are applied already.
    pub(super) fn begin_request(
        &mut self,
        reason: QueuedReason,
        events: &mut Vec<Event>,
        engine: Option<&RuleEngine>,
        now: Timestamp,
    ) {
        let message = self.find_customer_message(events).cloned();
        let words = message.as_ref().map(|message| self.words_of_first_message(message));
        let (queue, priority) =
            self.route_request(words.as_deref().unwrap_or_default(), engine, now);
        let is_received =
            |event: &Event| matches!(event.body, EventBody::Message { origin: Some(_), .. });
        let arrival = match events.iter().any(is_received) {
            true => EventBody::MovedToInbox { queue, reason },
            false => EventBody::Queued { queue, reason },
        };
        self.append_system_events(priority, events, now);
        events.push(self.create_and_apply_event(self.visitor.clone(), arrival, now));

        let is_old = message.as_ref().is_some_and(|message| message.body.is_old_email());
        let reaction = RuleReaction::new(self, engine.filter(|_| !is_old), now);
        events.extend(reaction.react_to_start(words.as_deref(), message.as_ref()));

        self.leave_closed_queue(events, engine, now);
        self.tell_if_closed(events, engine, now);
        events.extend(self.update_due_times(None, engine, now));
        events.extend(self.update_scheduled_alarm(engine.filter(|_| !is_old), now));
    }

    /// Opens a resolved conversation for its customer. `arrival` is used if the request continues.
    /// Otherwise `begin_request` follows.
    pub(super) fn events_for_return(&self, arrival: EventBody, now: Timestamp) -> Vec<EventBody> {
        let ConversationPhase::Resolved { at } = self.phase else { return vec![] };
        let continues = match self.request.outcome() {
            Some(Outcome::Missed) => true,
            // The real owner of a forged address gets a request of their own.
            Some(Outcome::Spam) => false,
            Some(Outcome::Expired) if self.request.is_before_first_question() => false,
            _ => now.since(at) < CONTINUATION_TIME,
        };

        let reopened = EventBody::Reopened { continues };
        match continues {
            true => vec![reopened, arrival],
            false => [self.events_for_lost_assignee(UnassignedReason::NewRequest), vec![reopened]]
                .concat(),
        }
    }

    /// Leaves out asides.
    pub(super) fn find_customer_message<'e>(&self, events: &'e [Event]) -> Option<&'e Event> {
        events.iter().find(|event| {
            event.by.id == self.visitor.id
                && matches!(event.body, EventBody::Message { intent, .. } if !intent.is_aside())
        })
    }

    /// A later email repeats the subject of an earlier request, so only the first subject counts.
    pub(crate) fn words_of_first_message<'e>(&self, message: &'e Event) -> Cow<'e, str> {
        let EventBody::Message { text, origin, .. } = &message.body else { return "".into() };
        let origin = origin.as_ref().filter(|_| message.seq == OPENING_MESSAGE_SEQ);
        let subject = origin.and_then(|origin| {
            origin.data.get(SUBJECT).or_else(|| self.attributes.get(SUBJECT_ATTRIBUTE))
        });
        subject_with_text(subject.map_or("", |subject| subject), text)
    }

    pub(super) fn append_system_events(
        &mut self,
        bodies: impl IntoIterator<Item = EventBody>,
        events: &mut Vec<Event>,
        now: Timestamp,
    ) {
        for body in bodies {
            events.push(self.create_and_apply_event(Participant::system_participant(), body, now));
        }
    }
}
