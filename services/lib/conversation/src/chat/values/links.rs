//! The kinds of links between conversations, and the steps by which one follows another.

use super::reasons::WakesOn;
use crate::tickets::ConversationReference;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::Participant;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};
use strum::{EnumString, IntoStaticStr};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, EnumString, IntoStaticStr)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum LinkKind {
    MergedWith,
    UnmergedFrom,
    /// An email answers a conversation whose address is only claimed.
    ContinuedIn,
    ContinuedFrom,
    SplitInto,
    SplitFrom,
    ForwardedIn,
    ForwardedFrom,
    /// The staff has changed the customer.
    MovedTo,
    MovedFrom,
    /// Another person than its recipient has answered a forward.
    AnsweredIn,
    AnswerTo,
}

impl LinkKind {
    /// The same link, as the other conversation has it.
    #[must_use]
    pub fn opposite(self) -> Self {
        match self {
            Self::MergedWith | Self::UnmergedFrom => self,
            Self::ContinuedIn => Self::ContinuedFrom,
            Self::ContinuedFrom => Self::ContinuedIn,
            Self::SplitInto => Self::SplitFrom,
            Self::SplitFrom => Self::SplitInto,
            Self::ForwardedIn => Self::ForwardedFrom,
            Self::ForwardedFrom => Self::ForwardedIn,
            Self::MovedTo => Self::MovedFrom,
            Self::MovedFrom => Self::MovedTo,
            Self::AnsweredIn => Self::AnswerTo,
            Self::AnswerTo => Self::AnsweredIn,
        }
    }

    /// Whether the staff works on the two as on one conversation.
    pub fn is_grouping(self) -> bool {
        matches!(self, Self::MergedWith | Self::ContinuedIn | Self::ContinuedFrom)
    }

    pub fn leads_to_copies(self) -> bool {
        matches!(self, Self::SplitInto | Self::ForwardedIn | Self::MovedTo)
    }

    /// An erasure needs such a link, so no merge of the two replaces it.
    fn is_permanent(self) -> bool {
        self.leads_to_copies() || self.opposite().leads_to_copies()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkedConversation {
    pub id: ConversationId,
    pub kind: LinkKind,
    /// Counts the links between the two, so that a late merge cannot overrule its undo.
    pub version: u32,
}

impl LinkedConversation {
    pub(crate) fn shares_place_with(self, other: Self) -> bool {
        self.id == other.id && self.kind.is_permanent() == other.kind.is_permanent()
    }
}

/// One side of a link, as its event records it. `Linked` in the schema explains the fields.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewLink {
    pub conversation_id: ConversationId,
    pub reference: ConversationReference,
    pub kind: LinkKind,
    pub version: u32,
    pub copied_seqs: Vec<Seq>,
    pub waits_since: Option<Timestamp>,
    pub merged_after_seq: Option<Seq>,
    pub other_merged_after_seq: Option<Seq>,
}

impl NewLink {
    /// The part that a conversation's state keeps.
    pub fn target(&self) -> LinkedConversation {
        LinkedConversation { id: self.conversation_id, kind: self.kind, version: self.version }
    }
}

/// A change by which a conversation follows a linked one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum GroupStep {
    Assign {
        assignee: Option<Participant>,
        /// When another member got this assignee. The step may arrive after a later choice, and
        /// must not pass for the latest one.
        chosen_at: Option<Timestamp>,
    },
    MarkAnswered,
    /// Takes `MarkAnswered` back.
    ReopenQuestion,
    HoldReplies,
    Snooze {
        wakes_on: WakesOn,
        until: Option<Timestamp>,
    },
    Resolve,
}
