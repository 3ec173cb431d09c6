//! The stored state of subscribers: their subscriptions, and their cursors in the conversations that
//! must wait. These records contain no data about visitors.

use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::problem::Problem;
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};

/// The `seq` of a cursor that a replay has created. It owes no event except the replayed ones.
pub(crate) const NOTHING_OWED: Seq = Seq::new(u32::MAX);

/// A subscriber of a site.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SiteSubscription {
    pub(crate) name: String,
    /// Earlier events are left out, unless they are replayed.
    pub(crate) starts_at: Timestamp,
    pub(crate) replay: Option<UnfinishedReplay>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct UnfinishedReplay {
    /// Rises with each replay, so that the progress of an earlier one cannot end a later one.
    pub(crate) number: u32,
    pub(crate) from: Timestamp,
    pub(crate) progress: ScanProgress,
}

/// The position in a search for the conversations that may have events from some time on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ScanProgress {
    pub(crate) stage: ScanStage,
    /// The last change of the last listed conversation. In the last stage: the end of the lists.
    pub(crate) reached: Timestamp,
    pub(crate) after_id: Option<ConversationId>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ScanStage {
    #[default]
    ListingChanged,
    /// Live conversations may have messages that are newer than their summaries.
    ListingLive,
    Listed,
}

/// The progress of one subscriber in one conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SubscriberCursor {
    pub(crate) conversation: ConversationId,
    /// The last event that the subscriber has handled.
    pub(crate) seq: Seq,
    /// The last event that the courier knows of. Further messages do not rewrite a row that is
    /// already waiting, so a stored head may be too low.
    pub(crate) head: Seq,
    /// The next call first goes back to the events from this time on.
    pub(crate) replay_from: Option<Timestamp>,
    /// Rises when a replay or an operator changes the row, so that the courier which works on the
    /// conversation does not overwrite that change. 0 if neither has.
    pub(crate) revision: u64,
    /// The time of the next call. A failed cursor without one is stuck.
    pub(crate) due_at: Option<Timestamp>,
    /// Failures in a row.
    pub(crate) attempts: u32,
    pub(crate) failing_since: Option<Timestamp>,
    /// A `Problem` as JSON.
    pub(crate) last_error: Option<String>,
}

impl SubscriberCursor {
    /// The cursor of a subscriber that has finished all events up to `seq`.
    pub(crate) fn finished_at(conversation: ConversationId, seq: Seq) -> Self {
        Self {
            conversation,
            seq,
            head: seq,
            replay_from: None,
            revision: 0,
            due_at: None,
            attempts: 0,
            failing_since: None,
            last_error: None,
        }
    }

    /// Only such a cursor needs a row.
    pub(crate) fn is_waiting(&self) -> bool {
        self.due_at.is_some() || self.attempts > 0
    }

    /// Takes over the timer, the failure and the orders of a row, but keeps the progress that the row
    /// does not show yet.
    pub(crate) fn merged_with_row(&self, row: Self) -> Self {
        let seq = if row.seq == NOTHING_OWED { self.seq } else { row.seq.max(self.seq) };
        Self { seq, head: row.head.max(self.head), ..row }
    }

    /// A text that is not JSON counts as a problem without a code.
    pub(crate) fn last_problem(&self) -> Option<Problem> {
        let stored = self.last_error.as_deref()?;
        Some(serde_json::from_str(stored).unwrap_or_else(|_| Problem::without_code(stored)))
    }
}

/// Names the row of a cursor. The order is that of the primary key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct CursorKey<'k> {
    pub(crate) site: &'k SiteId,
    pub(crate) subscriber: &'k str,
    pub(crate) conversation: ConversationId,
    /// The owner of this shard works on the cursor.
    pub(crate) shard: ShardId,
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

/// The longest waits of one subscriber.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct SubscriberDelays {
    /// The earliest time at which a cursor without a failure is due.
    pub(crate) first_due_at: Option<Timestamp>,
    pub(crate) oldest_failure: Option<Timestamp>,
    pub(crate) stuck: u64,
}

/// The events that a failed cursor leaves out before its next call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SkipExtent {
    NoEvent,
    NextEvent,
    AllEvents,
}

#[cfg(test)]
frontdesk_fakes::test_stored_samples!(scan_progress: ScanProgress);
