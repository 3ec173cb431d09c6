//! Turns a conversation of another system into the events of one append. No rule may see them.
//!
//! The events have their original times. An activity with the present time follows them, so that
//! searches for changed conversations find the import.

use super::command_rules::events_for_start;
use super::input_checks::check_message_content;
use super::surveys::unasked_survey_answer;
use super::{
    Activity, AppliedCommand, CommandError, CommandOutcome, Conversation, ConversationSummary,
    Event, EventBody, MAX_SNOOZE_TIME, Outcome, QueuedReason, StartRequest, WakesOn,
};
use crate::ids::{ClientMsgId, ConversationId, Seq};
use crate::principal::{Origin, Participant};
use crate::rules::QuestionKind;
use crate::tickets::{ConversationReference, DueTime, Target};
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

pub const MAX_IMPORTS_PER_REQUEST: usize = 100;
/// In one call, and therefore in one append.
pub const MAX_IMPORTED_MESSAGES: usize = 5_000;
pub(crate) const IMPORT_ACTIVITY: &str = "imported";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationHistory {
    pub external_id: String,
    /// Tells a repetition from another conversation with the same id.
    pub fingerprint: ClientMsgId,
    /// Without a first message.
    pub start: StartRequest,
    /// The channel for new replies, if only the owner of the visitor's address can read them.
    pub reply_channel: Option<Arc<str>>,
    pub messages: Vec<HistoricMessage>,
    pub assignee: Option<Participant>,
    pub tags: Vec<Arc<str>>,
    pub rating: Option<(u8, Arc<str>)>,
    pub resolved_at: Option<Timestamp>,
    /// How it has ended in the other system, if that is known.
    pub outcome: Option<Outcome>,
    pub snoozed_until: Option<Timestamp>,
    pub was_live: bool,
    pub accepted_at: Option<Timestamp>,
    pub answer_due_at: Option<Timestamp>,
    pub nps: Option<u32>,
    pub assistant_step: Option<Activity>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoricMessage {
    pub id: ClientMsgId,
    pub at: Timestamp,
    /// `None`: the customer.
    pub agent: Option<Participant>,
    pub text: Arc<str>,
    pub is_note: bool,
}

/// The end of a conversation's imported events.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportMark {
    pub seq: Seq,
    pub fingerprint: ClientMsgId,
    pub history_ended_at: Timestamp,
}

impl ConversationHistory {
    /// An existing conversation accepts only the import that has created it.
    pub fn check_is_repetition(&self, mark: Option<&ImportMark>) -> Result<(), CommandError> {
        let conflict = "this external_id was already imported with other messages";
        let is_same = mark.is_some_and(|mark| mark.fingerprint == self.fingerprint);
        if is_same { Ok(()) } else { Err(CommandError::Invalid(conflict)) }
    }

    /// Returns the times of the first and the last event.
    fn check_times(&self, now: Timestamp) -> Result<(Timestamp, Timestamp), CommandError> {
        let times = Vec::from_iter(self.messages.iter().map(|m| m.at).chain(self.resolved_at));
        Err(CommandError::Invalid(if self.messages.is_empty() {
            "the conversation has no message"
        } else if times.iter().any(|at| at.is_far_ahead_of(now)) {
            "a time is in the future"
        } else if !times.is_sorted() {
            "the times are out of order: the oldest message comes first, and resolved_at last"
        } else if self.snoozed_until.and(self.resolved_at).is_some() {
            "a resolved conversation cannot be snoozed"
        } else if self.was_live && self.resolved_at.is_none() {
            "a live chat must be resolved"
        } else if self.accepted_at.into_iter().chain(self.answer_due_at).any(|at| at < times[0]) {
            "accepted_at or answer_due_at is before the first message"
        } else {
            return Ok((times[0], times[times.len() - 1]));
        }))
    }

    /// `origin` is the visitor.
    pub fn to_conversation(
        &self,
        id: ConversationId,
        reference: ConversationReference,
        origin: &Origin,
        now: Timestamp,
    ) -> Result<(Conversation, AppliedCommand), CommandError> {
        let (at, end) = self.check_times(now)?;
        let (visitor, mut opening) = events_for_start(origin, &self.start, reference, at)?;
        let (mut state, mut events) =
            Conversation::begin_journal(id, &visitor, opening.remove(0), at)?;
        let tags = state.events_for_tags(self.tags.clone())?.pop();
        let rating = match &self.rating {
            Some((score, comment)) => state.event_for_rating(*score, comment)?,
            None => None,
        };

        let system = Participant::system_participant();
        let mut add = |by: &Participant, at, body: Option<EventBody>| {
            events.extend(body.map(|body| state.create_and_apply_event(by.clone(), body, at)));
        };
        add(&visitor, at, self.start.customer.clone().map(EventBody::CustomerIdentified));
        for (by, at, body) in self.list_timeline(&visitor, (at, end), now)? {
            add(&by, at, Some(body));
        }

        add(&system, end, tags);
        add(&system, end, self.assistant_step.clone().map(|step| EventBody::Activity(step.into())));
        add(
            self.assignee.as_ref().unwrap_or(if self.was_live { &visitor } else { &system }),
            end,
            self.event_for_state(now),
        );
        add(&visitor, end, rating);
        add(&visitor, end, self.nps.map(event_for_nps).transpose()?);

        let channel = self.reply_channel.as_deref().unwrap_or_default();
        let data = [("external_id", self.external_id.as_str()), ("reply_channel", channel)];
        let text = "Imported from another system";
        let mark = Activity::for_staff(self.fingerprint.clone(), IMPORT_ACTIVITY, &data, text);
        add(&system, now, Some(EventBody::Activity(mark.into())));
        Ok((state, AppliedCommand { events, outcome: CommandOutcome::Done }))
    }

    /// The messages, with the events of the queue and of the SLA target between them.
    fn list_timeline(
        &self,
        visitor: &Participant,
        (start, end): (Timestamp, Timestamp),
        now: Timestamp,
    ) -> Result<Vec<(Participant, Timestamp, EventBody)>, CommandError> {
        let by_system = |at, body| (Participant::system_participant(), at, body);
        let queue = self.start.queue.clone();
        let reason = QueuedReason::Started;
        let arrival = match self.was_live {
            true => EventBody::Queued { queue, reason },
            false => EventBody::MovedToInbox { queue, reason },
        };
        let mut timeline = vec![(visitor.clone(), start, arrival)];
        let answer = self.messages.iter().find(|one| one.agent.is_some() && !one.is_note);
        timeline.extend(self.assignee.clone().map(|agent| {
            if !self.was_live {
                return by_system(
                    start,
                    EventBody::AssigneeChanged { assignee: Some(agent), reason: None },
                );
            }
            let latest = answer.map_or(end, |answer| answer.at);
            by_system(self.accepted_at.unwrap_or(latest).min(latest), EventBody::Assigned { agent })
        }));

        let set_due =
            |due_times| EventBody::DueTimesChanged { due_times, paused_for: Millis::ZERO };
        let due = self.answer_due_at.map(|at| DueTime { at, target: Target::Answer });
        timeline.extend(due.map(|due| by_system(start, set_due(vec![due]))));
        for (index, message) in self.messages.iter().enumerate() {
            let author = message.agent.as_ref().unwrap_or(visitor).clone();
            let position = if index == 0 { 0 } else { timeline.len() };
            timeline.insert(position, (author, message.at, message.to_event_body()?));
        }

        match (due, answer) {
            (Some(_), Some(answer)) => timeline.push(by_system(answer.at, set_due(Vec::new()))),
            // Otherwise a timer would report the miss, and rules would see it.
            (Some(DueTime { at, target }), None) if at < self.resolved_at.unwrap_or(now) => {
                timeline.push(by_system(at.min(end), EventBody::TargetMissed { target }));
            }
            _ => {}
        }

        // Events of the same moment keep their order.
        timeline.sort_by_key(|(_, at, _)| *at);
        Ok(timeline)
    }

    fn event_for_state(&self, now: Timestamp) -> Option<EventBody> {
        if self.resolved_at.is_some() {
            return Some(EventBody::Resolved {
                outcome: self.outcome.unwrap_or(Outcome::Imported),
            });
        }
        let until = Some(self.snoozed_until.filter(|at| *at > now)?.min(now + MAX_SNOOZE_TIME));
        Some(EventBody::Snoozed { assignee: self.assignee.clone(), until, wakes_on: WakesOn::Time })
    }
}

fn event_for_nps(score: u32) -> Result<EventBody, CommandError> {
    if score > 10 {
        return Err(CommandError::Invalid("nps must be from 0 to 10"));
    }
    let id = "import-nps".parse().expect("a message id");
    Ok(unasked_survey_answer(id, QuestionKind::Score, score, ""))
}

impl HistoricMessage {
    fn to_event_body(&self) -> Result<EventBody, CommandError> {
        check_message_content(&self.text, &[])?;
        let client_msg_id = self.id.clone();
        let text = self.text.clone();
        if self.is_note {
            self.agent.as_ref().ok_or(CommandError::Invalid("a note needs an agent"))?;
            return Ok(EventBody::Note {
                client_msg_id,
                text,
                mentions: Vec::new(),
                attachments: vec![],
            });
        }
        Ok(EventBody::text_message(client_msg_id, text, None))
    }
}

impl Conversation {
    /// Must be called before the event changes the head.
    pub(super) fn apply_import_mark(&mut self, event: &Event) {
        let mark = match &event.body {
            EventBody::Activity(mark) if &*mark.kind == IMPORT_ACTIVITY => mark,
            _ => return,
        };
        let seq = event.seq;
        let fingerprint = mark.id.clone();
        let history_ended_at = self.last_event_at;
        self.ticket.import = Some(Box::new(ImportMark { seq, fingerprint, history_ended_at }));
        self.visitor_read_seq = self.public_head_seq;
        if self.request.unanswered_since().is_none() {
            self.agent_read_seq = seq;
        }

        // No delayed rule follows an end in the other system.
        self.rule_state = None;
        self.alarm_tracker.is_wait_inherited = true;
        if let Some(channel) = mark.data.get("reply_channel") {
            self.remember_address_from_staff();
            self.channel_state.get_or_insert_default().reply_channel = Some(channel.clone());
        }
    }

    pub(super) fn directly_follows_import(&self, events: &[Event]) -> bool {
        let mark_and_event = self.ticket.import.as_ref().zip(events.first());
        mark_and_event.is_some_and(|(mark, event)| mark.seq.next() == event.seq)
    }
}

impl ConversationSummary {
    /// The time of the last event, apart from the import itself.
    pub fn last_activity_at(&self) -> Timestamp {
        let mark = self.ticket.import.as_ref().filter(|mark| mark.seq == self.head_seq);
        mark.map_or(self.last_event_at, |mark| mark.history_ended_at)
    }
}
