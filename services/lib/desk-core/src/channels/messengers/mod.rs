//! The decisions about messengers: which part of which answer may leave now. They depend only on a
//! conversation's events and on a table of limits, never on the kind of platform.

mod delivery;
mod history;
mod limits;
mod opt_out;
mod parts;
mod phone_number;
mod plan;

pub use delivery::{DeliveryRecord, clean_reason};
pub use history::{ChannelHistory, CustomerWindow, ReplyAllowance};
pub use limits::{ChannelLimits, TextLimit};
pub use opt_out::OptChoice;
pub use parts::{PlannedPartContent, QuestionButton, match_template};
pub use phone_number::{comparable_address, parse_phone_number};
pub use plan::{DeliveryStep, PlannedPart};

use frontdesk_core::ids::QueueId;
use frontdesk_core::time::{Millis, Timestamp};
use serde::{Deserialize, Serialize};

pub const MAX_CHANNELS: usize = 64;
/// A message continues a conversation that was resolved less than this ago. No platform repeats a
/// message for longer, and no answer waits longer.
pub const CHANNEL_PATIENCE: Millis = Millis::from_mins(7 * 24 * 60);

/// One account at a platform.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct ChannelConfig {
    pub name: String,
    pub kind: String,
    pub title: String,
    pub queue: Option<QueueId>,
    pub language: String,
    pub created_at: Timestamp,
    /// The adapter's settings and secrets, as encrypted JSON in Base64.
    pub encrypted_values: String,
}
