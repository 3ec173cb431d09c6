//! Messages that the courier brings from a channel outside Frontdesk, and the answers that go back
//! there. Rules must never keep answering a robot.

mod answers;
mod delivery;
mod recipients;
mod scheduled;
pub(super) mod write_first;

pub use delivery::{
    DeliveryOutcome, DeliveryReport, DeliveryResult, MessageDelivery, RESEND_MARK, SENDING_PATIENCE,
};
pub use recipients::{AddressCorrection, MAX_COPIES, Recipients};
pub use scheduled::{ReplyContent, SCHEDULED_PREFIX, ScheduledReply, SendTime};

use super::command::{CommandError, StartRequest};
use super::company::CompanyFacts;
use super::event::{Attachment, ContactDetails, Event, EventBody, QueuedReason};
use super::input_checks::{check_contact_details, check_message_content};
use super::intent::MessageIntent;
use super::is_messenger;
use super::messenger_facts::{FILES_OF_KEY, WINDOW_KEY, WRITTEN_AT_KEY};
use super::state::Conversation;
use crate::addresses::{CustomerAddress, SenderCheck};
use crate::ids::{ClientMsgId, Seq};
use crate::principal::ParticipantKind;
use crate::protocol_limits::MAX_UNANSWERED_MESSAGES;
use crate::rules::RuleAction;
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Directly after `Started`, so it belongs to the command that has started the conversation.
pub const OPENING_MESSAGE_SEQ: Seq = Seq::new(2);

/// Where a message came from.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageOrigin {
    pub channel: Arc<str>,
    /// The channel's own id of the message. May be empty.
    pub external_id: Arc<str>,
    /// The sender's address on the channel. Empty for a form, which proves no address.
    pub sender: Arc<str>,
    pub sender_check: SenderCheck,
    /// The sender has started several conversations in a row that no agent has taken.
    pub may_be_robot: bool,
    /// Facts that only this channel has.
    pub data: BTreeMap<Arc<str>, Arc<str>>,
}

impl MessageOrigin {
    /// `None` for a form.
    pub fn sender_address(&self) -> Option<CustomerAddress> {
        let has_sender = !self.sender.is_empty();
        has_sender
            .then(|| CustomerAddress::of_sender(&self.channel, &self.sender, self.sender_check))
    }

    /// The reply window begins then. A platform may deliver late, and its clock may be ahead.
    pub(crate) fn written_at(&self, received_at: Timestamp) -> Timestamp {
        let told = self.data.get(WRITTEN_AT_KEY).and_then(|millis| millis.parse().ok());
        told.map_or(received_at, Timestamp::from_millis).min(received_at)
    }

    fn window_closes_at(&self, received_at: Timestamp) -> Option<Timestamp> {
        let window = self.data.get(WINDOW_KEY).filter(|_| !self.data.contains_key(FILES_OF_KEY))?;
        Some(self.written_at(received_at) + Millis::new(window.parse().ok()?))
    }
}

/// A message of the conversation's visitor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceivedMessage {
    pub client_msg_id: ClientMsgId,
    pub text: Arc<str>,
    /// Already stored.
    pub attachments: Vec<Attachment>,
    pub origin: MessageOrigin,
    /// Set for the first message of a conversation. It has no first message of its own.
    pub start: Option<StartRequest>,
    /// The channel's facts about the sender. Used only with `start`.
    pub contact: Option<ContactDetails>,
    /// That of the conversation's customer, who need not be the sender.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub company: Option<Arc<CompanyFacts>>,
}

/// Only a conversation with a received message, chosen recipients or a scheduled reply has this state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ChannelState {
    /// The channel of the visitor's last message. `None` after a message in the chat.
    pub(super) reply_channel: Option<Arc<str>>,
    /// Received messages since the staff last wrote. Asides do not count, because no rule answers them.
    unanswered_messages: u8,
    /// Anybody may have written it. The closed notice does not count.
    last_message: Seq,
    window_closes_at: Option<Timestamp>,
    #[serde(default)]
    recipients: recipients::ChosenRecipients,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    unsent_replies: Vec<scheduled::UnsentReply>,
}

impl ReceivedMessage {
    fn to_message_event(&self) -> Result<EventBody, CommandError> {
        check_message_content(&self.text, &self.attachments)?;
        Ok(EventBody::Message {
            client_msg_id: self.client_msg_id.clone(),
            text: self.text.clone(),
            attachments: self.attachments.clone(),
            question: None,
            origin: Some(Box::new(self.origin.clone())),
            delivery: None,
            intent: MessageIntent::Question,
        })
    }

    /// The events between `Started` and `MovedToInbox`.
    pub(super) fn events_for_opening(&self) -> Result<Vec<EventBody>, CommandError> {
        self.contact.iter().try_for_each(check_contact_details)?;
        let mut bodies = vec![self.to_message_event()?];
        bodies.extend(self.contact.clone().map(EventBody::ContactProvided));
        Ok(bodies)
    }
}

impl Conversation {
    pub(super) fn events_for_received_message(
        &self,
        received: &ReceivedMessage,
        now: Timestamp,
    ) -> Result<Vec<EventBody>, CommandError> {
        let message = received.to_message_event()?;
        let ReceivedMessage { client_msg_id, text, attachments, .. } = received;
        let mut bodies = match self.events_for_received_answer(received) {
            Some(bodies) => bodies,
            None if self.read_intent(&message).is_aside() => return Ok(vec![message]),
            None if self.is_resolved() => {
                let arrival = self.event_for_inbox(QueuedReason::Reopened);
                return Ok(self
                    .events_for_return(arrival, now)
                    .into_iter()
                    .chain([message])
                    .collect());
            }
            None => self.events_for_message(&self.visitor, client_msg_id, text, attachments)?,
        };

        for body in &mut bodies {
            if let EventBody::Message { origin, .. } = body {
                *origin = Some(Box::new(received.origin.clone()));
            }
        }
        Ok(bodies)
    }

    /// An answer goes where the visitor's last message came from.
    pub(super) fn delivery_for_answer(&self) -> Option<MessageDelivery> {
        let channel = self.channel_state.as_ref()?.reply_channel.clone()?;
        Some(self.delivery_on_channel(channel))
    }

    /// Whether the courier must learn of this event at once, because the visitor has probably left
    /// and waits for it elsewhere. It finds other unread answers with its periodic check.
    pub fn is_answer_for_absent_visitor(&self, event: &Event) -> bool {
        let EventBody::Message { delivery, .. } = &event.body else { return false };
        delivery.is_some()
            || self.correspondents.contact().is_some() && event.by.id != self.visitor.id
    }

    pub(super) fn update_channel_state(&mut self, event: &Event) {
        let EventBody::Message { origin, intent, .. } = &event.body else { return };
        self.remember_way_of_first_message(event);
        if !event.is_closed_notice() {
            self.channel_state.iter_mut().for_each(|state| state.last_message = event.seq);
        }
        if let Some(origin) = origin {
            let state = self.channel_state.get_or_insert_default();
            state.reply_channel = Some(origin.channel.clone());
            state.window_closes_at = state.window_closes_at.max(origin.window_closes_at(event.at));
            // An automatic answer to a forged message would reach somebody who has not written.
            let is_suspect = origin.may_be_robot || origin.sender_check == SenderCheck::Failed;
            let added = if is_suspect { u8::MAX } else { u8::from(!intent.is_aside()) };
            state.unanswered_messages = state.unanswered_messages.saturating_add(added);
        } else if let Some(state) = &mut self.channel_state {
            match event.by.kind {
                ParticipantKind::Visitor => state.reply_channel = None,
                ParticipantKind::Agent | ParticipantKind::Supervisor => {
                    state.unanswered_messages = 0;
                }
                ParticipantKind::Bot | ParticipantKind::System => {}
            }
        }
    }

    /// A robot that does not declare itself can be recognised only by its persistence.
    pub(super) fn may_be_with_robot(&self) -> bool {
        let unanswered = self.channel_state.as_ref().map_or(0, |state| state.unanswered_messages);
        // People write a line at a time in a messenger.
        unanswered > MAX_UNANSWERED_MESSAGES * if self.is_in_messenger() { 4 } else { 1 }
    }

    pub(super) fn reply_window_closes_at(&self) -> Option<Timestamp> {
        self.channel_state.as_ref()?.window_closes_at.filter(|_| self.is_in_messenger())
    }

    pub(super) fn is_in_messenger(&self) -> bool {
        let channel = self.channel_state.as_ref().and_then(|state| state.reply_channel.as_deref());
        channel.is_some_and(is_messenger)
    }

    pub(super) fn must_not_write_automatically(&self, action: &RuleAction) -> bool {
        self.may_be_with_robot() && matches!(action, RuleAction::Message(_) | RuleAction::Ask(_))
    }
}
