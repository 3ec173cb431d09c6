//! Reads the state of a channel from a conversation's events. The journal is its only store.

use super::parts::{QuestionButton, question_buttons};
use super::{ChannelLimits, DeliveryRecord};
use frontdesk_conversation::{DeliveryReport, DeliveryState, Event, EventBody, MessageOrigin};
use frontdesk_core::ids::{ClientMsgId, Seq};
use frontdesk_core::time::Timestamp;

/// The end of an allowance, which rules, bots and the assistant leave to people.
const PARTS_FOR_PEOPLE: u32 = 2;

/// The latest events of a conversation, without a gap.
pub struct ChannelHistory {
    pub channel: String,
    pub limits: ChannelLimits,
    pub events: Vec<Event>,
    /// Set if the customer's messages now go to another conversation.
    pub current_window: Option<CustomerWindow>,
}

/// The customer's last message in a conversation, and the parts that have answered it there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CustomerWindow {
    pub(super) written_at: Timestamp,
    pub(super) external_id: String,
    pub(super) used_parts: u32,
}

/// The window and the allowance for one author. `None` is no limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReplyAllowance {
    pub closes_at: Option<Timestamp>,
    pub parts_left: Option<u32>,
}

#[derive(Clone, Copy, Default)]
pub(super) struct CustomerMessage<'h> {
    pub(super) seq: Seq,
    pub(super) written_at: Timestamp,
    pub(super) external_id: &'h str,
    sender: &'h str,
}

impl ChannelHistory {
    /// The messages that have come from this channel.
    pub fn received_messages(&self) -> impl Iterator<Item = (&Event, &MessageOrigin)> {
        self.events.iter().filter_map(|event| match &event.body {
            EventBody::Message { origin: Some(origin), .. } if *origin.channel == self.channel => {
                Some((event, &**origin))
            }
            _ => None,
        })
    }

    pub(super) fn customer_messages(&self) -> impl Iterator<Item = CustomerMessage<'_>> {
        let own = self.received_messages().filter(|(_, o)| o.files_of_seq.is_none());
        own.map(|(event, origin)| {
            let written_at = origin.written_at(event.at);
            let external_id = &*origin.external_id;
            let sender = &*origin.sender;
            CustomerMessage { seq: event.seq, written_at, external_id, sender }
        })
    }

    /// By the platform's time, because an old message may arrive late.
    pub(super) fn last_customer_message(&self) -> CustomerMessage<'_> {
        self.customer_messages().max_by_key(|message| message.written_at).unwrap_or_default()
    }

    pub fn recipient(&self) -> &str {
        let last = self.last_customer_message();
        let mut later = self.events.iter().rev().take_while(|event| event.seq > last.seq);
        let alias = later.find_map(|event| match &event.body {
            EventBody::MessengerAddressChanged { address, .. } => Some(&**address),
            _ => None,
        });
        alias.unwrap_or(last.sender)
    }

    pub fn find_event(&self, id: &ClientMsgId) -> Option<&Event> {
        self.events.iter().find(|event| event.body.client_msg_id() == Some(id))
    }

    pub fn find_button(&self, data: &str) -> Option<QuestionButton> {
        self.events.iter().flat_map(question_buttons).find(|button| button.data == data)
    }

    pub fn delivery_records(&self, after: Seq) -> Vec<DeliveryRecord> {
        let later = self.events.iter().filter(|event| event.seq > after);
        let steps = later.filter_map(|event| event.body.delivery_step_on(&self.channel));
        steps.filter_map(DeliveryRecord::from_step).collect()
    }

    pub fn report_of_record(&self, record: &DeliveryRecord) -> DeliveryReport {
        let seqs = record.first_seq..=record.seq;
        let mut messages =
            self.events.iter().filter(|one| seqs.contains(&one.seq) && one.body.needs_delivery());
        DeliveryReport {
            step: record.to_step(&self.channel),
            result: record.state.to_result(record.first_seq, record.seq),
            is_automatic: !record.is_by_person && messages.all(|one| one.by.agent_id().is_none()),
        }
    }

    pub(super) fn window_end(&self, opened_at: Timestamp, is_person: bool) -> Option<Timestamp> {
        let window = self.limits.window_for_people.filter(|_| is_person).or(self.limits.window);
        window.map(|window| opened_at + window)
    }

    /// The window as this conversation's own events show it.
    pub fn describe_window(&self) -> CustomerWindow {
        let last = self.last_customer_message();
        let records = self.delivery_records(last.seq);
        CustomerWindow {
            written_at: last.written_at,
            external_id: last.external_id.into(),
            used_parts: records.iter().filter(|record| record.sent_at.is_some()).count() as u32,
        }
    }

    /// `None` unless the customer has written later in another conversation.
    pub(super) fn find_later_window(&self) -> Option<&CustomerWindow> {
        let own = self.last_customer_message().written_at;
        self.current_window.as_ref().filter(|current| current.written_at > own)
    }

    fn find_latest_window(&self) -> CustomerWindow {
        let Some(later) = self.find_later_window() else { return self.describe_window() };
        let records = self.delivery_records(Seq::ZERO);
        let own = records.iter().filter(|record| record.sent_at >= Some(later.written_at));
        CustomerWindow { used_parts: later.used_parts + own.count() as u32, ..later.clone() }
    }

    pub fn reply_allowance(&self, is_person: bool) -> ReplyAllowance {
        let window = self.find_latest_window();
        let reserved = if is_person { 0 } else { PARTS_FOR_PEOPLE };
        ReplyAllowance {
            closes_at: self.window_end(window.written_at, is_person),
            parts_left: self
                .limits
                .allowance
                .map(|all| all.saturating_sub(window.used_parts + reserved)),
        }
    }

    /// Whether the window or the allowance would stop a message of a rule.
    pub fn has_closed_window(&self, now: Timestamp) -> bool {
        let allowance = self.reply_allowance(false);
        allowance.closes_at.is_some_and(|end| end <= now) || allowance.parts_left == Some(0)
    }

    /// The records for a receipt about the sent parts that `is_meant` selects. Any part can fail a
    /// message, but only its last part completes it.
    pub fn records_for_receipt(
        &self,
        state: DeliveryState,
        problem: &str,
        reason: &str,
        is_meant: impl Fn(&DeliveryRecord) -> bool,
    ) -> Vec<DeliveryRecord> {
        let records = self.delivery_records(Seq::ZERO);
        let has_failed = state == DeliveryState::Failed;
        let rises = |part: &&DeliveryRecord| {
            (has_failed || part.state == DeliveryState::Sent)
                && records.iter().all(|known| known.seq != part.seq || known.state < state)
        };
        let parts = records.iter().filter(|part| part.sent_at.is_some() && is_meant(part));
        parts.filter(rises).map(|part| part.with_state(state, problem, reason)).collect()
    }
}
