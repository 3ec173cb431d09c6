//! Whether a message has arrived in a messenger. Each step is an event, so the journal is its store.

use frontdesk_conversation::{DeliveryAttempt, DeliveryContent, DeliveryState, MessengerPart};
use frontdesk_core::ids::{ClientMsgId, Seq};
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Timestamp;

const MAX_REASON_BYTES: usize = 500;

/// Makes one short line of words that may come from a hostile server.
pub fn clean_reason(reason: &str) -> String {
    Shortened::to_bytes(reason.trim(), MAX_REASON_BYTES)
        .with_ellipsis()
        .replace(char::is_control, " ")
}

/// One step in the delivery of the messages `first_seq` to `seq` on a messenger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeliveryRecord {
    pub first_seq: Seq,
    pub seq: Seq,
    pub state: DeliveryState,
    pub is_by_person: bool,
    /// Counted from 0.
    pub part: u32,
    /// The customer's message that the part answers, and its number among such parts.
    pub reply_to: Seq,
    pub reply_number: u32,
    /// The start of the call in which the platform has accepted the part.
    pub sent_at: Option<Timestamp>,
    pub external_id: String,
    pub problem: String,
    pub reason: String,
}

impl DeliveryRecord {
    pub fn with_state(&self, state: DeliveryState, problem: &str, reason: &str) -> Self {
        let problem = problem.into();
        let reason = clean_reason(reason);
        let external_id = String::new();
        Self { state, problem, reason, sent_at: None, external_id, ..*self }
    }

    /// The journal stores each step once.
    pub(super) fn step_id(&self) -> ClientMsgId {
        let Self { first_seq, seq, part, reply_to, state, problem, .. } = self;
        let id = match self.sent_at {
            Some(_) => format!("part:{first_seq}.{part}"),
            None => format!("{state}:{first_seq}.{seq}.{part}.{reply_to}.{problem:.10}"),
        };
        ClientMsgId::derived(id)
    }

    pub(super) fn to_step(&self, channel: &str) -> DeliveryAttempt {
        DeliveryAttempt {
            client_msg_id: self.step_id(),
            channel: channel.into(),
            content: if self.is_by_person {
                DeliveryContent::Answers
            } else {
                DeliveryContent::AutoReply
            },
            state: self.state,
            first_seq: self.first_seq,
            seq: self.seq,
            copy_to: None,
            problem: self.problem.clone(),
            reason: self.reason.clone(),
            part: Some(MessengerPart {
                number: self.part,
                reply_to_seq: self.reply_to,
                reply_number: self.reply_number,
                sent_at: self.sent_at,
                external_id: self.external_id.clone(),
            }),
        }
    }

    /// `None` for the step of an email.
    pub(super) fn from_step(step: &DeliveryAttempt) -> Option<Self> {
        let part = step.part.as_ref()?;
        Some(Self {
            first_seq: step.first_seq,
            seq: step.seq,
            state: step.state,
            is_by_person: step.content == DeliveryContent::Answers,
            part: part.number,
            reply_to: part.reply_to_seq,
            reply_number: part.reply_number,
            sent_at: part.sent_at,
            external_id: part.external_id.clone(),
            problem: step.problem.clone(),
            reason: step.reason.clone(),
        })
    }
}
