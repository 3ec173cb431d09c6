//! Whether a message has arrived, as activities for the staff. Email and messengers share them.

use crate::conversation::{
    Activity, DELIVERY_ACTIVITY, DeliveryOutcome, DeliveryResult, Event, EventBody,
};
use crate::ids::{ClientMsgId, Seq};
use crate::time::Timestamp;

const MAX_REASON_BYTES: usize = 500;

/// From `Sent` on, the state of a message only rises.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    strum::Display,
    strum::EnumString,
    strum::IntoStaticStr,
)]
#[strum(serialize_all = "snake_case")]
pub enum DeliveryState {
    /// A part is about to leave or has left, and more follows.
    Sending,
    /// Not sent yet. Frontdesk tries again.
    Delayed,
    /// Still not sent, so the conversation returns to the team. Frontdesk tries again.
    Overdue,
    /// Leaves when the customer writes again.
    Waiting,
    /// The SMTP server or the platform has accepted it.
    Sent,
    Delivered,
    Read,
    /// Frontdesk does not try again.
    Failed,
    /// An email was sent and has come back.
    Bounced,
    /// An incoming email did not become a message.
    Rejected,
}

impl DeliveryState {
    /// The meaning of this state for the conversation, if the recipient is its customer.
    pub fn to_result(self, first_seq: Seq, seq: Seq) -> Option<DeliveryResult> {
        let outcome = match self {
            Self::Sent => DeliveryOutcome::Sent,
            Self::Overdue | Self::Waiting => DeliveryOutcome::Overdue,
            Self::Failed | Self::Bounced => DeliveryOutcome::Failed,
            Self::Sending | Self::Delayed | Self::Delivered | Self::Read | Self::Rejected => {
                return None;
            }
        };
        Some(DeliveryResult { first_seq, seq, outcome })
    }
}

/// Makes one short line of words that may come from a hostile server.
pub fn clean_reason(reason: &str) -> String {
    let reason = reason.trim();
    reason[..reason.floor_char_boundary(MAX_REASON_BYTES)].replace(char::is_control, " ")
}

/// `None` unless the event reports a delivery on this channel.
pub fn delivery_activity<'e>(event: &'e Event, channel: &str) -> Option<&'e Activity> {
    let EventBody::Activity(activity) = &event.body else { return None };
    (&*activity.kind == DELIVERY_ACTIVITY && activity.value("channel") == channel)
        .then_some(activity)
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
    pub(super) fn activity_id(&self) -> ClientMsgId {
        let Self { first_seq, seq, part, reply_to, state, problem, .. } = self;
        let id = match self.sent_at {
            Some(_) => format!("part:{first_seq}.{part}"),
            None => format!("{state}:{first_seq}.{seq}.{part}.{reply_to}.{problem:.10}"),
        };
        id.parse().expect("two words and four numbers are a valid id")
    }

    pub(super) fn to_activity(&self, channel: &str) -> Activity {
        let data = [
            ("channel", channel),
            ("content", if self.is_by_person { "answers" } else { "auto-reply" }),
            ("state", self.state.into()),
            ("first_seq", &self.first_seq.to_string()),
            ("seq", &self.seq.to_string()),
            ("part", &self.part.to_string()),
            ("reply_to", &self.reply_to.to_string()),
            ("reply_number", &self.reply_number.to_string()),
            ("sent_at", &self.sent_at.map(|at| at.as_millis().to_string()).unwrap_or_default()),
            ("external_id", &self.external_id),
            ("problem", &self.problem),
            ("reason", &self.reason),
        ];
        let text = format!("{channel} {} {}", self.state, self.reason);
        Activity::for_staff(self.activity_id(), DELIVERY_ACTIVITY, &data, text.trim_end())
    }

    pub(super) fn from_activity(activity: &Activity) -> Option<Self> {
        let number = |key| activity.value(key).parse::<u32>().ok();
        Some(Self {
            first_seq: Seq::new(number("first_seq")?),
            seq: Seq::new(number("seq")?),
            state: activity.value("state").parse().ok()?,
            is_by_person: activity.value("content") == "answers",
            part: number("part")?,
            reply_to: Seq::new(number("reply_to")?),
            reply_number: number("reply_number")?,
            sent_at: activity.value("sent_at").parse().ok().map(Timestamp::from_millis),
            external_id: activity.value("external_id").into(),
            problem: activity.value("problem").into(),
            reason: activity.value("reason").into(),
        })
    }
}
