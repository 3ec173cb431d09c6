//! The way of a reply that leaves Frontdesk, and its result. A reply that has not reached the
//! customer must never leave its conversation resolved or snoozed.

use super::Recipients;
use crate::conversation::{
    Activity, Command, CommandOutcome, Conversation, ECHO_PREFIX, Event, EventBody, Outcome, Turn,
    is_messenger,
};
use crate::ids::Seq;
use crate::principal::Participant;
use crate::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A conversation returns to the team if its reply has not left after this time.
pub const SENDING_PATIENCE: Millis = Millis::from_mins(15);
/// In the client message id of a reply that is sent again, before the `seq` of the original.
pub const RESEND_MARK: &str = "again:";
/// An automatic message that leaves within this time has not been held up.
const PROMPT_DELIVERY: Millis = Millis::from_mins(1);

/// Where a message must go, as its author saw it. Later events say whether it has arrived.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageDelivery {
    pub channel: Arc<str>,
    /// Empty in a messenger, where only the sender of the conversation can be reached.
    pub recipients: Box<Recipients>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DeliveryOutcome {
    /// A bounce or a receipt may still turn it into `Failed`.
    Sent,
    /// It cannot leave in time, but may leave later.
    Overdue,
    Failed,
}

/// The fate of the replies from `first_seq` to `seq` on their way to the customer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliveryResult {
    pub first_seq: Seq,
    pub seq: Seq,
    pub outcome: DeliveryOutcome,
}

/// One step in the delivery to one recipient.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliveryReport {
    /// Describes the step for the staff. Its id makes the report safe to repeat.
    pub activity: Activity,
    /// `None` for a copy, and for a step that decides nothing.
    pub result: Option<DeliveryResult>,
    /// The message is one of a rule or of the assistant.
    pub is_automatic: bool,
}

impl MessageDelivery {
    pub fn on_channel(channel: impl Into<Arc<str>>) -> Self {
        Self { channel: channel.into(), recipients: Box::default() }
    }
}

impl EventBody {
    /// Whether the courier must carry this message. An echo has come from the messenger.
    pub fn needs_delivery(&self) -> bool {
        let Self::Message { client_msg_id, delivery: Some(_), .. } = self else { return false };
        !client_msg_id.as_str().starts_with(ECHO_PREFIX)
    }

    pub fn reports_undelivered_reply(&self) -> bool {
        matches!(self, Self::DeliveryReported(result) if result.outcome != DeliveryOutcome::Sent)
    }
}

impl Event {
    /// The reply that "Send again" has copied into this message. Its marker keeps the id.
    pub fn resent_seq(&self) -> Option<Seq> {
        let EventBody::Message { client_msg_id, .. } = &self.body else { return None };
        let (_, number) = client_msg_id.as_str().split_once(RESEND_MARK)?;
        self.by.agent_id().and(number.parse().ok().map(Seq::new))
    }

    /// Whether this automatic message was held up, and `events` have made it wrong meanwhile. The
    /// staff's reply replaces every such message, and a reopening replaces a survey or a notice.
    pub fn is_outdated_by(&self, events: &[Self], now: Timestamp) -> bool {
        let replaces_it = |later: &Self| match later.body {
            EventBody::Message { .. } => later.by.agent_id().is_some(),
            EventBody::Reopened { .. } => !self.by.is_assistant(),
            _ => false,
        };
        self.by.agent_id().is_none()
            && now.since(self.at) >= PROMPT_DELIVERY
            && events.iter().filter(|event| event.seq > self.seq).any(replaces_it)
    }
}

impl Conversation {
    /// Two agents may choose "Send again" at once, and the customer must get one message.
    pub(in crate::l2_engine::conversation) fn find_resend_by_colleague(
        &self,
        by: &Participant,
        command: &Command,
    ) -> Option<CommandOutcome> {
        let Command::Send { client_msg_id, .. } = command else { return None };
        let is_resend = client_msg_id.as_str().split_inclusive(':').any(|part| part == RESEND_MARK);
        if by.agent_id().is_none() || !is_resend {
            return None;
        }

        let (seq, at) =
            self.recent_messages.find_of_other_sender(self.visitor.id, client_msg_id)?;
        Some(CommandOutcome::Sent { seq, at, duplicate: true })
    }

    pub(in crate::l2_engine::conversation) fn delivery_on_channel(
        &self,
        channel: Arc<str>,
    ) -> MessageDelivery {
        if is_messenger(&channel) {
            return MessageDelivery::on_channel(channel);
        }
        MessageDelivery { channel, recipients: Box::new(self.current_recipients()) }
    }

    /// A lost survey or notice is no reason to call the team, but a lost answer of the assistant is.
    pub(in crate::l2_engine::conversation) fn events_for_delivery_report(
        &self,
        report: &DeliveryReport,
    ) -> Vec<EventBody> {
        let mut bodies = vec![EventBody::Activity(Box::new(report.activity.clone()))];
        if let Some(result) = report.result
            && (!report.is_automatic
                || self.is_with_assistant() && result.outcome != DeliveryOutcome::Sent)
        {
            bodies.extend(self.events_for_delivery_result(result));
        }
        bodies
    }

    /// The courier reports an overdue reply too, but it may be away.
    pub(in crate::l2_engine::conversation) fn events_for_overdue_reply(
        &self,
        now: Timestamp,
    ) -> Option<Vec<EventBody>> {
        let Turn::Sending { reply, .. } = self.request.turn() else { return None };
        let result =
            DeliveryResult { first_seq: reply, seq: reply, outcome: DeliveryOutcome::Overdue };
        (self.request.sending_deadline()? <= now).then(|| self.events_for_delivery_result(result))
    }

    fn events_for_delivery_result(&self, result: DeliveryResult) -> Vec<EventBody> {
        let mut bodies = vec![EventBody::DeliveryReported(result)];
        let is_unwanted = matches!(
            self.request.outcome(),
            Some(Outcome::Blocked | Outcome::Discarded | Outcome::Spam)
        );
        if result.outcome != DeliveryOutcome::Sent && !is_unwanted {
            bodies.extend(self.events_for_reopen_in_inbox());
        }
        bodies
    }
}
