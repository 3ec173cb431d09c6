//! The channel on which a conversation's replies leave, and what their fate means for it.
//!
//! A reply goes where the customer's last message came from. The courier reports each step of its
//! way, and a reply that has not arrived must never leave its conversation resolved or snoozed. This
//! part also counts unanswered messages, because rules must never keep answering a robot.

use super::lifecycle::Lifecycle;
use super::readers::Readers;
use super::request::Turn;
use crate::automation::rules::RuleAction;
use crate::chat::event::{Event, EventBody};
use crate::chat::values::{
    DeliveryOutcome, DeliveryReport, DeliveryResult, MessageDelivery, OPENING_MESSAGE_SEQ, Outcome,
    is_messenger,
};
use crate::content::email_address::EmailAddress;
use frontdesk_core::addresses::SenderCheck;
use frontdesk_core::command_error::CommandError;
use frontdesk_core::ids::Seq;
use frontdesk_core::principal::ParticipantKind;
use frontdesk_core::protocol_limits::MAX_UNANSWERED_MESSAGES;
use frontdesk_core::time::Timestamp;
use frontdesk_core::{rejection, size_limits};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Delivery {
    channel_state: Option<Box<ChannelState>>,
}

/// Only a conversation with a received message, chosen recipients or a scheduled reply has this state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ChannelState {
    /// The channel of the visitor's last message. `None` after a message in the chat.
    reply_channel: Option<Arc<str>>,
    /// Received messages since the staff last wrote. Asides do not count, because no rule answers them.
    unanswered_messages: u8,
    /// Anybody may have written it. The closed notice does not count.
    last_message: Seq,
    window_closes_at: Option<Timestamp>,
}

impl Delivery {
    /// A lost survey or notice is no reason to call the team, but a lost answer of the assistant is.
    pub(crate) fn events_for_delivery_report(
        &self,
        lifecycle: &Lifecycle,
        report: &DeliveryReport,
    ) -> Vec<EventBody> {
        let mut bodies = vec![EventBody::DeliveryAttempted(Box::new(report.step.clone()))];
        if let Some(result) = report.result
            && (!report.is_automatic
                || lifecycle.is_with_assistant() && result.outcome != DeliveryOutcome::Sent)
        {
            bodies.extend(self.events_for_delivery_result(lifecycle, result));
        }
        bodies
    }

    /// The courier reports an overdue reply too, but it may be away.
    pub(crate) fn events_for_overdue_reply(
        &self,
        lifecycle: &Lifecycle,
        now: Timestamp,
    ) -> Option<Vec<EventBody>> {
        let Turn::Sending { reply, .. } = lifecycle.request().turn() else { return None };
        let result =
            DeliveryResult { first_seq: reply, seq: reply, outcome: DeliveryOutcome::Overdue };
        (lifecycle.request().sending_deadline()? <= now)
            .then(|| self.events_for_delivery_result(lifecycle, result))
    }

    pub(crate) fn events_for_delivery_result(
        &self,
        lifecycle: &Lifecycle,
        result: DeliveryResult,
    ) -> Vec<EventBody> {
        let mut bodies = vec![EventBody::DeliveryReported(result)];
        let is_unwanted = matches!(
            lifecycle.request().outcome(),
            Some(Outcome::Blocked | Outcome::Discarded | Outcome::Spam)
        );
        if result.outcome != DeliveryOutcome::Sent && !is_unwanted {
            bodies.extend(lifecycle.events_for_reopen_in_inbox());
        }
        bodies
    }

    pub(crate) fn apply_event(&mut self, event: &Event) {
        match &event.body {
            // The staff has written first, and later messages take the way of this one.
            EventBody::Message { delivery: Some(delivery), .. }
                if event.seq == OPENING_MESSAGE_SEQ =>
            {
                self.channel_state.get_or_insert_default().reply_channel =
                    Some(delivery.channel.clone());
            }
            EventBody::Imported(run) if run.reply_channel.is_some() => {
                self.channel_state
                    .get_or_insert_default()
                    .reply_channel
                    .clone_from(&run.reply_channel);
            }
            EventBody::RecipientsChanged(_) | EventBody::ReplyScheduled(_) => {
                self.channel_state.get_or_insert_default();
            }
            EventBody::Erased { .. } => self.channel_state = None,
            _ => {}
        }
        self.update_channel_state(event);
    }

    pub(crate) fn update_channel_state(&mut self, event: &Event) {
        let EventBody::Message { origin, intent, .. } = &event.body else { return };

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

    /// The channel of the customer's last message. `None` after a message in the chat.
    pub(crate) fn reply_channel(&self) -> Option<&Arc<str>> {
        self.channel_state.as_ref()?.reply_channel.as_ref()
    }

    /// Whether no other message has followed this one. False if no channel has ever been used.
    pub(crate) fn is_last_message(&self, seq: Seq) -> bool {
        self.channel_state.as_ref().is_some_and(|state| state.last_message == seq)
    }

    /// An answer goes where the visitor's last message came from.
    pub(crate) fn delivery_for_answer(&self, readers: &Readers) -> Option<MessageDelivery> {
        let channel = self.channel_state.as_ref()?.reply_channel.clone()?;
        Some(self.delivery_on_channel(readers, channel))
    }

    pub(crate) fn delivery_on_channel(
        &self,
        readers: &Readers,
        channel: Arc<str>,
    ) -> MessageDelivery {
        if is_messenger(&channel) {
            return MessageDelivery::on_channel(channel);
        }
        MessageDelivery { channel, recipients: Box::new(readers.current_recipients()) }
    }

    pub(crate) fn copies_of_next_reply(&self, readers: &Readers) -> Vec<Arc<str>> {
        let copies =
            self.delivery_for_answer(readers).into_iter().flat_map(|way| way.recipients.copies);
        copies.map(|copy| copy.as_str().into()).collect()
    }

    pub(crate) fn is_in_messenger(&self) -> bool {
        let channel = self.channel_state.as_ref().and_then(|state| state.reply_channel.as_deref());
        channel.is_some_and(is_messenger)
    }

    pub(crate) fn reply_window_closes_at(&self) -> Option<Timestamp> {
        self.channel_state.as_ref()?.window_closes_at.filter(|_| self.is_in_messenger())
    }

    /// A robot that does not declare itself can be recognised only by its persistence.
    pub(crate) fn may_be_with_robot(&self) -> bool {
        let unanswered = self.channel_state.as_ref().map_or(0, |state| state.unanswered_messages);
        // People write a line at a time in a messenger.
        unanswered > MAX_UNANSWERED_MESSAGES * if self.is_in_messenger() { 4 } else { 1 }
    }

    pub(crate) fn must_not_write_automatically(&self, action: &RuleAction) -> bool {
        self.may_be_with_robot() && matches!(action, RuleAction::Message(_) | RuleAction::Ask(_))
    }

    /// Leaves out the addresses that get the reply anyway.
    pub(crate) fn choose_blind_copies(
        &self,
        readers: &Readers,
        addresses: &[EmailAddress],
    ) -> Result<Vec<EmailAddress>, CommandError> {
        let open = self.delivery_for_answer(readers).map(|way| way.recipients).unwrap_or_default();
        if !addresses.is_empty() && open.to.is_none() {
            return Err(CommandError::InvalidState(rejection::BCC_NEEDS_EMAIL));
        }

        let mut blind = distinct_copies(addresses)?;
        blind.retain(|one| open.to.as_ref() != Some(one) && !open.copies.contains(one));
        Ok(blind)
    }
}

pub(crate) fn distinct_copies(
    addresses: &[EmailAddress],
) -> Result<Vec<EmailAddress>, CommandError> {
    size_limits::COPIES.check_size("addresses", addresses.len())?;

    let mut copies = Vec::new();
    for address in addresses {
        if !copies.contains(address) {
            copies.push(address.clone());
        }
    }
    Ok(copies)
}
