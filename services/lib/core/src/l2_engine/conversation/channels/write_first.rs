//! Starts a conversation with a message of the staff. Nobody waits for an answer yet, so no rule
//! runs, and the conversation is snoozed until the customer replies.

use super::OPENING_MESSAGE_SEQ;
use crate::conversation::command_rules::events_for_start;
use crate::conversation::email_facts::subject_with_text;
use crate::conversation::{
    Activity, AppliedCommand, Attachment, CommandError, CommandOutcome, Conversation, Event,
    EventBody, QueuedReason, RECIPIENT_ACTIVITY, StartRequest, WakesOn,
};
use crate::ids::ConversationId;
use crate::principal::{Origin, Participant, ParticipantKind};
use crate::rules::RuleEngine;
use crate::tickets::ConversationReference;
use crate::time::Timestamp;
use serde::{Deserialize, Serialize};

/// The attribute with the subject of a form, or of an email that the staff has written first.
pub const SUBJECT_ATTRIBUTE: &str = "subject";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StaffOpening {
    /// Has written `start.first_message`. A person becomes the assignee.
    pub author: Participant,
    /// With `customer` the message goes into the widget, otherwise to `channel`.
    pub start: StartRequest,
    /// The files of the first message. They are already stored.
    pub attachments: Vec<Attachment>,
    /// The customer's address in a messenger.
    #[serde(default)]
    pub recipient: Option<String>,
}

impl StaffOpening {
    pub(in crate::l2_engine::conversation) fn open_conversation(
        &self,
        id: ConversationId,
        reference: ConversationReference,
        origin: &Origin,
        rules: Option<&RuleEngine>,
        now: Timestamp,
    ) -> Result<(Conversation, AppliedCommand), CommandError> {
        let Self { author, start, .. } = self;
        let (visitor, mut bodies) = events_for_start(origin, start, reference, now)?;
        let (mut state, mut events) =
            Conversation::begin_journal(id, &visitor, bodies.remove(0), now)?;

        let assignee = Some(author.clone()).filter(|author| author.kind != ParticipantKind::Bot);
        let subject = start.attributes.get(SUBJECT_ATTRIBUTE).map_or("", |subject| subject);
        let text = start.first_message.as_ref().map_or("", |(_, text)| text);
        state.queue = start.queue.clone();
        let (queue, priority) = state.route_request(&subject_with_text(subject, text), rules, now);
        bodies.extend(self.event_for_recipient());
        bodies.extend(priority);
        bodies.push(EventBody::MovedToInbox { queue, reason: QueuedReason::Started });
        if assignee.is_some() {
            bodies.push(EventBody::AssigneeChanged { assignee: assignee.clone(), reason: None });
        }
        bodies.push(EventBody::Snoozed { assignee, until: None, wakes_on: WakesOn::Reply });
        for mut body in bodies {
            if let EventBody::Message { attachments, .. } = &mut body {
                attachments.clone_from(&self.attachments);
            }
            if let (EventBody::Message { delivery, .. }, None) = (&mut body, &start.customer) {
                *delivery = start.channel.clone().map(|channel| state.delivery_on_channel(channel));
            }
            let by =
                if matches!(body, EventBody::CustomerIdentified(_)) { &visitor } else { author };
            events.push(state.create_and_apply_event(by.clone(), body, now));
        }
        Ok((state, AppliedCommand { events, outcome: CommandOutcome::Done }))
    }

    /// It shares a commit with the message, so the courier never finds one without the other.
    fn event_for_recipient(&self) -> Option<EventBody> {
        let address = self.recipient.as_deref()?;
        let data = [("channel", self.start.channel.as_deref()?), ("address", address)];
        let id = "recipient".parse().expect("a word is a valid id");
        let text = format!("messages go to {address}");
        Some(EventBody::Activity(Activity::for_staff(id, RECIPIENT_ACTIVITY, &data, &text).into()))
    }
}

impl Conversation {
    /// Later messages take the way of the first.
    pub(super) fn remember_way_of_first_message(&mut self, event: &Event) {
        if let EventBody::Message { delivery: Some(delivery), .. } = &event.body
            && event.seq == OPENING_MESSAGE_SEQ
        {
            self.remember_address_from_staff();
            self.channel_state.get_or_insert_default().reply_channel =
                Some(delivery.channel.clone());
        }
    }
}
