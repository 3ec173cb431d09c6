//! How far each subscriber has followed each conversation, and when it must be called again. These
//! records contain no data about visitors.

use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::problem::Problem;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};

/// A subscriber of a site.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SiteSubscription {
    pub(crate) name: String,
    /// Earlier events are left out.
    pub(crate) starts_at: Timestamp,
    /// 1 at first. Rises with each replay.
    pub(crate) generation: u32,
    /// Cursors of an earlier generation go back to this time.
    pub(crate) replay_from: Timestamp,
    /// The start of the last complete search for changed conversations.
    pub(crate) checked_at: Timestamp,
    /// Set while the subscriber has not seen the events from before its start or replay.
    pub(crate) catch_up: Option<CatchUp>,
}

/// The position in the search for conversations that a new or replayed subscriber must see.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CatchUp {
    pub(crate) stage: CatchUpStage,
    /// The last change of the last listed conversation. In the last stage: the end of the lists.
    pub(crate) reached: Timestamp,
    pub(crate) after_id: Option<ConversationId>,
    /// The number of conversations found so far.
    pub(crate) conversations: u64,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum CatchUpStage {
    #[default]
    ListingChanged,
    /// Live conversations may have messages that are newer than their summaries.
    ListingLive,
    FinishingDueCalls,
}

/// The progress of one subscriber in one conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SubscriberCursor {
    pub(crate) conversation: ConversationId,
    /// The last event that the subscriber has handled.
    pub(crate) seq: Seq,
    /// The last event that the courier knows of.
    pub(crate) head: Seq,
    /// The generation of the subscription for which `seq` is valid. 0 before the first call.
    pub(crate) generation: u32,
    /// Rises with each change of `seq`, so that an outdated change can be rejected.
    pub(crate) revision: u64,
    /// The time of the next call. A failed cursor without one is stuck.
    pub(crate) due_at: Option<Timestamp>,
    /// Failures in a row.
    pub(crate) attempts: u32,
    pub(crate) failing_since: Option<Timestamp>,
    /// A `Problem` as JSON.
    pub(crate) last_error: Option<String>,
    /// Whether the conversation was live at the last call.
    pub(crate) is_live: bool,
}

impl SubscriberCursor {
    /// The cursor of a conversation that the subscriber has not seen yet.
    pub(crate) fn unstored(conversation: ConversationId) -> Self {
        Self {
            conversation,
            seq: Seq::ZERO,
            head: Seq::ZERO,
            generation: 0,
            revision: 0,
            due_at: None,
            attempts: 0,
            failing_since: None,
            last_error: None,
            is_live: false,
        }
    }

    /// Joins a settled cursor and a busy row, which may hold only a raised head.
    pub(super) fn merged_with(self, other: Self) -> Self {
        let head = self.head.max(other.head);
        let due_at = self.due_at.or(other.due_at);
        let newer = if other.revision > self.revision { other } else { self };
        Self { head, due_at, ..newer }
    }

    /// A text that is not JSON counts as a problem without a code.
    pub(crate) fn last_problem(&self) -> Option<Problem> {
        let stored = self.last_error.as_deref()?;
        Some(serde_json::from_str(stored).unwrap_or_else(|_| Problem::without_code(stored)))
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CursorUpdate {
    /// The new values, with the revision that was read.
    pub(crate) cursor: SubscriberCursor,
    /// Keeps `due_at` even if new events or a replay have arrived since the cursor was read.
    pub(crate) keeps_due_time: bool,
}

/// A head of which a subscriber may not know yet.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RaisedHead<'n> {
    pub(crate) subscriber: &'n str,
    pub(crate) conversation: ConversationId,
    pub(crate) head: Seq,
    /// An earlier time of the cursor stays.
    pub(crate) due_at: Timestamp,
}

/// Numbers of conversations. Each is counted at most once.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct CursorCounts {
    /// Due now, without a failure.
    pub(crate) pending: u64,
    /// Failed, and will be retried.
    pub(crate) failing: u64,
    /// Failed, and will not be retried.
    pub(crate) stuck: u64,
    pub(crate) oldest_failure: Option<Timestamp>,
}

/// The events that a failed cursor leaves out before its next call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SkipExtent {
    NoEvent,
    NextEvent,
    AllEvents,
}

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(catch_up: CatchUp);
