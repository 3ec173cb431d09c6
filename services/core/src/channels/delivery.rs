//! Whether a message has arrived, as activities for the staff. Mail and messengers share them.

use crate::conversation::{Activity, Event, EventBody};

pub const DELIVERY_ACTIVITY: &str = "delivery";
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
    /// Leaves when the customer writes again.
    Waiting,
    /// The SMTP server or the platform has accepted it.
    Sent,
    Delivered,
    Read,
    /// Frontdesk does not try again.
    Failed,
    /// A mail was sent and has come back.
    Bounced,
    /// An incoming mail did not become a message.
    Refused,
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
