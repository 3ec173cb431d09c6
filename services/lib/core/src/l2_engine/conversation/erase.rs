//! Erases the content of a conversation or of one message from the state and from earlier events.
//!
//! Statistics need the remaining data: times, queues, agents and scores. It contains no data of the
//! visitor except ids. Each event keeps its `seq`, its audience and the id of its author, so that
//! readers can continue after their last event.

use super::activity::Activity;
use super::channels::Recipients;
use super::command::CommandError;
use super::event::{ContactDetails, ErasedReason, Event, EventBody};
use super::request::Closer;
use super::state::Conversation;
use super::summary::ConversationSummary;
use crate::ids::Seq;
use crate::principal::{Audience, ParticipantKind};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Each summary lists them.
const MAX_REMOVED_MESSAGES: usize = 1_000;

/// The removed messages, and the events whose text the state has copied.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageRemovals {
    pub removed: Vec<Seq>,
    pub preview: Seq,
    pub contact: Seq,
}

impl ConversationSummary {
    pub fn is_message_removed(&self, seq: Seq) -> bool {
        self.ticket.removals.removed.contains(&seq)
    }
}

impl Conversation {
    pub fn is_erased(&self) -> bool {
        self.erased
    }

    pub(super) fn events_for_erasure(&self, reason: ErasedReason) -> Vec<EventBody> {
        if self.erased || reason == ErasedReason::ImportUndone && !self.ticket.is_untouched_import()
        {
            return vec![];
        }
        let mut bodies = self.events_for_close(Closer::Erasure);
        bodies.push(EventBody::Erased { reason });
        bodies
    }

    pub(super) fn events_for_removal(
        &self,
        seq: Seq,
        audience: Audience,
    ) -> Result<Vec<EventBody>, CommandError> {
        let removed = &self.ticket.removals.removed;
        if self.erased || removed.contains(&seq) {
            return Ok(vec![]);
        }
        if seq > self.head_seq {
            return Err(CommandError::NotFound);
        }
        if removed.len() >= MAX_REMOVED_MESSAGES {
            return Err(CommandError::InvalidState("too many removals; remove the conversation"));
        }
        Ok(vec![EventBody::MessageRemoved { seq, audience }])
    }

    pub(super) fn has_removed_source_of(&self, activity: &Activity) -> bool {
        activity.source_message().is_some_and(|seq| self.ticket.removals.removed.contains(&seq))
    }

    /// Must be called before the event sets the preview.
    pub(super) fn update_message_removals(&mut self, event: &Event) {
        let removals = &mut self.ticket.removals;
        match event.body {
            EventBody::Message { .. } if self.preview.is_empty() => removals.preview = event.seq,
            EventBody::ContactProvided(_) => removals.contact = event.seq,
            EventBody::Erased { .. } => *removals = MessageRemovals::default(),
            EventBody::MessageRemoved { seq, .. } => {
                removals.removed.push(seq);
                self.latest_messages.forget_text_of(seq);
                let copies = [
                    Some((removals.preview, &mut self.preview)),
                    self.correspondents.contact_text_mut().map(|text| (removals.contact, text)),
                ];
                for (_, text) in copies.into_iter().flatten().filter(|(source, _)| *source == seq) {
                    *text = Arc::from("");
                }
            }
            _ => {}
        }
    }

    /// Removes all texts from the state. Called for the event `Erased`.
    pub(super) fn erase_content(&mut self) {
        self.erased = true;
        self.visitor.name = Arc::from("");
        self.attributes.clear();
        self.entry_point.page = Arc::from("");
        self.channel_state = None;
        self.latest_messages.of_customer = None;
        self.preview = Arc::from("");
    }
}

impl Event {
    /// The marker of a removed message. It keeps the sender, so that answers still find their way.
    pub fn with_message_removed(self) -> Self {
        let mut body = self.clone().with_content_erased().body;
        match (&mut body, self.body) {
            (EventBody::Message { origin, .. }, EventBody::Message { origin: old, .. }) => {
                *origin = old;
                if let Some(origin) = origin {
                    origin.data.clear();
                }
            }
            (EventBody::ContactProvided(contact), EventBody::ContactProvided(old)) => {
                (contact.email, contact.phone) = (old.email, old.phone);
            }
            _ => {}
        }
        Self { body, ..self }
    }

    /// The event without its content, as it is stored after the erasure.
    pub fn with_content_erased(mut self) -> Self {
        let empty_text = || Arc::<str>::from("");
        if self.by.kind == ParticipantKind::Visitor {
            self.by.name = empty_text();
        }

        match &mut self.body {
            EventBody::Started { attributes, page, time_zone, .. } => {
                *time_zone = None;
                attributes.clear();
                *page = empty_text();
            }
            EventBody::Message { text, attachments, question, origin, delivery, .. } => {
                if let Some(delivery) = delivery {
                    *delivery.recipients = Recipients::default();
                }
                *origin = None;
                *text = empty_text();
                attachments.clear();
                if let Some(part) = question {
                    part.erase_texts();
                }
            }
            EventBody::Note { text, attachments, .. } => {
                *text = empty_text();
                attachments.clear();
            }
            EventBody::Whisper { text, .. } => *text = empty_text(),
            EventBody::OfferEnded { reason, .. } => *reason = empty_text(),
            EventBody::Transferred { note, .. } | EventBody::AgentInvited { note, .. } => {
                *note = empty_text()
            }
            EventBody::ReplyScheduled(reply) => reply.erase_reply_content(),
            EventBody::CustomerIdentified(customer) => *customer = Arc::default(),
            EventBody::Activity(activity) => {
                activity.data.clear();
                activity.text = empty_text();
            }
            EventBody::RecipientsChanged(recipients) => **recipients = Recipients::default(),
            EventBody::TagsChanged { tags } => tags.clear(),
            EventBody::FieldsChanged { values } => values.clear(),
            EventBody::Rated { comment, .. } => *comment = empty_text(),
            EventBody::ContactProvided(ContactDetails { email, phone, text }) => {
                (*email, *phone, *text) = (empty_text(), empty_text(), empty_text());
            }
            EventBody::Queued { .. }
            | EventBody::MovedToInbox { .. }
            | EventBody::AssigneeChanged { .. }
            | EventBody::QueueChanged { .. }
            | EventBody::DeliveryReported(_)
            | EventBody::Offered { .. }
            | EventBody::Assigned { .. }
            | EventBody::Released { .. }
            | EventBody::Resolved { .. }
            | EventBody::Reopened { .. }
            | EventBody::Snoozed { .. }
            | EventBody::DueTimesChanged { .. }
            | EventBody::TargetMissed { .. }
            | EventBody::ContactRequested { .. }
            | EventBody::GuestJoined { .. }
            | EventBody::GuestLeft { .. }
            | EventBody::PriorityChanged { .. }
            | EventBody::AlarmScheduled { .. }
            | EventBody::ReplyStopped { .. }
            | EventBody::AlarmRaised(_)
            | EventBody::RuleFired(_)
            | EventBody::MessageRemoved { .. }
            | EventBody::TransferReturned { .. }
            | EventBody::Erased { .. } => {}
        }
        self
    }
}
