//! The ways in which a request can end.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

/// How a request has ended. The author of the event `Resolved` has ended it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[derive(Serialize, Deserialize, IntoStaticStr, VariantArray)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Outcome {
    /// The staff resolved it after a reply to the last question.
    Answered,
    /// The staff resolved it without such a reply.
    ClosedWithoutReply,
    /// The customer said that the assistant or a quick reply has helped.
    Confirmed,
    /// The customer ended the chat.
    Withdrawn,
    /// The customer fell silent, and no question was open.
    Expired,
    /// The customer fell silent after the assistant's answer from an article that needs no action.
    Unconfirmed,
    /// An anonymous visitor asked and left, and nobody replied in time.
    Missed,
    /// A rule resolved it, and no question was open.
    ByRule,
    /// A rule threw it away. The `RuleFired` before it names the rule.
    Discarded,
    Blocked,
    Erased,
    /// It had ended in another system.
    Imported,
    /// The staff marked it as spam. That says nothing about its sender, who may be forged.
    Spam,
    /// The staff has changed the customer, and a linked conversation has the question.
    Moved,
    /// The staff resolved it, or it expired, while its last reply was not seen.
    Unreachable,
}

impl Outcome {
    pub const ALL: &[Self] = Self::VARIANTS;

    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Whether an agent or a bot can give a request this outcome by resolving it.
    pub fn is_by_staff(self) -> bool {
        matches!(self, Self::Answered | Self::ClosedWithoutReply | Self::Unreachable)
    }
}
