//! Erases the content of a conversation from its state and from earlier events.
//!
//! Statistics need the remaining data: times, queues, agents and scores. It contains no data of the
//! visitor except ids. Each event keeps its `seq`, its audience and the id of its author, so that
//! readers can continue after their last event.

use super::command_rules::offer_ended_event;
use super::event::{ContactDetails, ErasedReason, Event, EventBody, OfferOutcome, ResolvedReason};
use super::state::{Conversation, ConversationPhase};
use crate::principal::ParticipantKind;
use std::sync::Arc;

impl Conversation {
    pub fn is_erased(&self) -> bool {
        self.erased
    }

    pub(super) fn events_for_erasure(&self, reason: ErasedReason) -> Vec<EventBody> {
        if self.erased {
            return vec![];
        }
        let mut bodies = Vec::new();
        if let ConversationPhase::Offered(offer) = &self.phase {
            bodies.push(offer_ended_event(offer, OfferOutcome::Withdrawn, ""));
        }
        if !self.is_resolved() {
            bodies.push(EventBody::Resolved { reason: ResolvedReason::Erased });
        }
        bodies.push(EventBody::Erased { reason });
        bodies
    }

    /// Removes all texts from the state. Called for the event `Erased`.
    pub(super) fn erase_content(&mut self) {
        self.erased = true;
        self.visitor.name = Arc::from("");
        self.attributes.clear();
        self.customer = None;
        self.page = Arc::from("");
        self.contact_details = None;
        self.channel_state = None;
        self.latest_messages.of_customer = None;
        self.transfer_note = None;
        self.tags = Box::default();
        self.preview = Arc::from("");
        if let Some(rating) = &mut self.rating {
            rating.1 = Arc::from("");
        }
    }
}

impl Event {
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
            EventBody::Message { text, attachments, question, origin, .. } => {
                *origin = None;
                *text = empty_text();
                attachments.clear();
                if let Some(part) = question {
                    part.erase_texts();
                }
            }
            EventBody::Note { text, .. } | EventBody::Whisper { text, .. } => *text = empty_text(),
            EventBody::OfferEnded { reason, .. } => *reason = empty_text(),
            EventBody::Transferred { note, .. } | EventBody::AgentInvited { note, .. } => {
                *note = empty_text()
            }
            EventBody::CustomerIdentified(customer) => *customer = Arc::default(),
            EventBody::Activity(activity) => {
                activity.data.clear();
                activity.text = empty_text();
            }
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
            | EventBody::Offered { .. }
            | EventBody::Assigned { .. }
            | EventBody::Released { .. }
            | EventBody::Resolved { .. }
            | EventBody::Reopened
            | EventBody::Snoozed { .. }
            | EventBody::DueTimesChanged { .. }
            | EventBody::TargetMissed { .. }
            | EventBody::ContactRequested { .. }
            | EventBody::GuestJoined { .. }
            | EventBody::GuestLeft { .. }
            | EventBody::PriorityChanged { .. }
            | EventBody::AlarmRaised(_)
            | EventBody::RuleFired(_)
            | EventBody::TransferReturned { .. }
            | EventBody::Erased { .. } => {}
        }
        self
    }
}
