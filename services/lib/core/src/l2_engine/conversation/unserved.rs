//! Handles conversations that their queue does not serve, and stores the contact details of their
//! visitors. It never ends a request, and never takes a chat from an agent.

use super::command::{CommandError, UnservedAction};
use super::event::{ContactDetails, Event, EventBody, QueuedReason, UnservedReason};
use super::input_checks::check_contact_details;
use super::state::{Conversation, ConversationPhase};
use crate::ids::QueueId;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};

/// When and why a conversation came to its queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueArrival {
    pub at: Timestamp,
    pub reason: QueuedReason,
}

impl QueueArrival {
    /// Whether a waiting conversation was resolved, snoozed or in the inbox just before.
    pub fn has_turned_live(self) -> bool {
        matches!(
            self.reason,
            QueuedReason::Woken(_) | QueuedReason::Reopened | QueuedReason::ContactProvided
        )
    }
}

/// Whether the visitor can be reached after leaving.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ContactStatus {
    /// The visitor was not asked for contact details.
    #[default]
    NotRequested,
    /// The visitor was asked for contact details.
    Requested,
    Provided,
}

impl Conversation {
    pub(super) fn events_for_unserved_conversation(
        &self,
        queue: &QueueId,
        reason: UnservedReason,
        action: &UnservedAction,
        opens_at: Option<Timestamp>,
    ) -> Vec<EventBody> {
        let contact_requested = EventBody::ContactRequested { reason, opens_at };
        let allows_action = match self.phase {
            ConversationPhase::Waiting => true,
            ConversationPhase::Offered(_) => *action == UnservedAction::OfferCallback,
            ConversationPhase::Assigned { .. }
            | ConversationPhase::Inbox
            | ConversationPhase::Snoozed(_)
            | ConversationPhase::Resolved { .. } => false,
        };
        if !allows_action || self.queue != *queue {
            return vec![];
        }

        match action {
            UnservedAction::MoveToQueue(to) if to == queue => vec![],
            UnservedAction::MoveToQueue(to) => {
                vec![EventBody::Queued {
                    queue: to.clone(),
                    reason: QueuedReason::Unserved(reason),
                }]
            }
            UnservedAction::MoveToInbox => {
                vec![contact_requested, self.event_for_inbox(QueuedReason::Unserved(reason))]
            }
            UnservedAction::OfferCallback if self.contact_status == ContactStatus::NotRequested => {
                vec![contact_requested]
            }
            UnservedAction::OfferCallback => vec![],
        }
    }

    pub(super) fn events_for_contact_details(
        &self,
        contact: &ContactDetails,
    ) -> Result<Vec<EventBody>, CommandError> {
        let rejoins_queue =
            !self.phase.is_live() && self.contact_status == ContactStatus::Requested;
        if self.correspondents.contact() == Some(contact) && !rejoins_queue {
            return Ok(vec![]);
        }

        match self.phase {
            ConversationPhase::Waiting
            | ConversationPhase::Offered(_)
            | ConversationPhase::Inbox
            | ConversationPhase::Snoozed(_) => {}
            ConversationPhase::Resolved { .. } if rejoins_queue => {}
            ConversationPhase::Assigned { .. } | ConversationPhase::Resolved { .. } => {
                return Err(CommandError::InvalidState(
                    "contact details are accepted only while the conversation waits",
                ));
            }
        }

        check_contact_details(contact)?;
        let mut bodies =
            Vec::from_iter(self.is_resolved().then_some(EventBody::Reopened { continues: true }));
        bodies.push(EventBody::ContactProvided(contact.clone()));
        if rejoins_queue {
            let queue = self.queue.clone();
            bodies.push(EventBody::Queued { queue, reason: QueuedReason::ContactProvided });
        }
        Ok(bodies)
    }

    pub(super) fn update_contact_status(&mut self, event: &Event) {
        match &event.body {
            EventBody::ContactRequested { .. } => self.contact_status = ContactStatus::Requested,
            EventBody::ContactProvided(_) => self.contact_status = ContactStatus::Provided,
            EventBody::Assigned { .. } | EventBody::Reopened { .. }
                if self.contact_status == ContactStatus::Requested =>
            {
                self.contact_status = ContactStatus::NotRequested;
            }
            _ => {}
        }
    }
}
