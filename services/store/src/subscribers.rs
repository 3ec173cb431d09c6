//! The interface of the courier's cursors: how far each subscriber has followed each conversation,
//! and when it must be called again. The rows contain no data about visitors.

use crate::desk::DeskStoreError;
use async_trait::async_trait;
use frontdesk_core::ids::{ConversationId, Seq, SiteId};
use frontdesk_core::time::Timestamp;
use serde::{Deserialize, Serialize};

/// A subscriber of a site.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Subscription {
    pub name: String,
    /// Earlier events are left out.
    pub starts_at: Timestamp,
    /// 1 at first. Rises with each replay.
    pub generation: u32,
    /// Cursors of an earlier generation go back to this time.
    pub replay_from: Timestamp,
    /// The start of the last complete search for changed conversations.
    pub checked_at: Timestamp,
    /// Set while the subscriber has not seen the events from before its start or replay.
    pub catch_up: Option<CatchUp>,
}

/// The position in the search for conversations that a new or replayed subscriber must see.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CatchUp {
    pub stage: CatchUpStage,
    /// The last change of the last listed conversation. In the last stage: the end of the lists.
    pub reached: Timestamp,
    pub after_id: Option<ConversationId>,
    /// The number of conversations found so far.
    pub conversations: u64,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CatchUpStage {
    #[default]
    ListingChanged,
    /// Live conversations may have messages that are newer than their summaries.
    ListingLive,
    FinishingDueCalls,
}

/// The progress of one subscriber in one conversation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SubscriberCursor {
    pub conversation: ConversationId,
    /// The last event that the subscriber has handled.
    pub seq: Seq,
    /// The last event that the courier knows of.
    pub head: Seq,
    /// The generation of the subscription for which `seq` is valid. 0 before the first call.
    pub generation: u32,
    /// Rises with each change of `seq`, so that an outdated change can be refused.
    pub revision: u64,
    /// The time of the next call. A failed cursor without one is stuck.
    pub due_at: Option<Timestamp>,
    /// Failures in a row.
    pub attempts: u32,
    pub failing_since: Option<Timestamp>,
    pub last_error: Option<String>,
    /// Whether the conversation was live at the last call.
    pub is_live: bool,
    /// Set when nothing is left to do for an erased conversation.
    pub erased_at: Option<Timestamp>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CursorUpdate {
    /// The new values, with the revision that was read.
    pub cursor: SubscriberCursor,
    /// Keeps `due_at` even if new events or a replay have arrived since the cursor was read.
    pub keeps_due_time: bool,
}

/// Numbers of conversations. Each is counted at most once.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CursorCounts {
    /// Due now, without a failure.
    pub pending: u64,
    /// Failed, and will be retried.
    pub failing: u64,
    /// Failed, and will not be retried.
    pub stuck: u64,
    pub oldest_failure: Option<Timestamp>,
}

/// The events that a failed cursor leaves out before its next call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SkipExtent {
    NoEvent,
    NextEvent,
    AllEvents,
}

impl SkipExtent {
    pub(crate) fn max_events(self) -> i64 {
        match self {
            Self::NoEvent => 0,
            Self::NextEvent => 1,
            Self::AllEvents => i64::from(u32::MAX),
        }
    }
}

/// Calls that name an unknown subscriber change and find nothing, unless stated otherwise.
#[async_trait]
pub trait SubscriberStore {
    /// The version of each site, without reading its settings.
    async fn list_site_versions(&self) -> Result<Vec<(SiteId, u64)>, DeskStoreError>;

    /// Sorted by name.
    async fn list_subscriptions(&self, site: &SiteId) -> Result<Vec<Subscription>, DeskStoreError>;

    /// Adds a subscription that begins to catch up. An existing one stays as it is.
    ///
    /// # Errors
    /// `Missing` if the site does not exist.
    async fn add_subscription(
        &self,
        site: &SiteId,
        name: &str,
        starts_at: Timestamp,
        now: Timestamp,
    ) -> Result<(), DeskStoreError>;

    /// Removes a subscription and its cursors, in small steps.
    async fn remove_subscription(&self, site: &SiteId, name: &str) -> Result<(), DeskStoreError>;

    /// Starts a new generation and its catch-up. An unfinished earlier one stays included.
    ///
    /// # Errors
    /// `Missing` if the subscription does not exist.
    async fn start_replay(
        &self,
        site: &SiteId,
        name: &str,
        from: Timestamp,
    ) -> Result<(), DeskStoreError>;

    /// Stores `catch_up`, unless the subscription has another generation by now.
    async fn save_catch_up(
        &self,
        site: &SiteId,
        subscription: &Subscription,
    ) -> Result<(), DeskStoreError>;

    async fn save_check_time(
        &self,
        site: &SiteId,
        names: &[String],
        checked_at: Timestamp,
    ) -> Result<(), DeskStoreError>;

    /// Raises the heads of these subscribers' cursors, and creates missing cursors. A cursor becomes
    /// due if it is of an earlier generation, or if its head rose and it has not failed.
    async fn raise_cursor_heads(
        &self,
        site: &SiteId,
        names: &[String],
        heads: &[(ConversationId, Seq)],
        now: Timestamp,
    ) -> Result<(), DeskStoreError>;

    /// Cursors that are due at `now`, longest due first.
    async fn list_due_cursors(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
        limit: u32,
    ) -> Result<Vec<SubscriberCursor>, DeskStoreError>;

    /// The first time after `now` at which a cursor is due.
    async fn find_next_due_time(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
    ) -> Result<Option<Timestamp>, DeskStoreError>;

    /// Stores the cursors whose revision has not changed. Never creates a cursor or lowers a head.
    /// A cursor becomes due at `now` if new events or a replay have arrived since it was read.
    async fn save_cursors(
        &self,
        site: &SiteId,
        name: &str,
        updates: Vec<CursorUpdate>,
        now: Timestamp,
    ) -> Result<(), DeskStoreError>;

    /// Live conversations after `after` in the order of their ids, each with the lowest head of its
    /// cursors. Leaves out failed cursors.
    async fn list_live_cursor_heads(
        &self,
        site: &SiteId,
        after: Option<ConversationId>,
        limit: u32,
    ) -> Result<Vec<(ConversationId, Seq)>, DeskStoreError>;

    async fn count_cursors(
        &self,
        site: &SiteId,
        name: &str,
        now: Timestamp,
    ) -> Result<CursorCounts, DeskStoreError>;

    /// Failing and stuck cursors, oldest failure first.
    async fn list_failed_cursors(
        &self,
        site: &SiteId,
        name: &str,
        limit: u32,
    ) -> Result<Vec<SubscriberCursor>, DeskStoreError>;

    /// Forgets the failures of one conversation or of all, and makes their cursors due. Returns
    /// the number of these cursors.
    async fn resume_failed_cursors(
        &self,
        site: &SiteId,
        name: &str,
        conversation: Option<ConversationId>,
        skip: SkipExtent,
        now: Timestamp,
    ) -> Result<u64, DeskStoreError>;

    /// Removes the cursors that were finished with an erased conversation before `before`.
    async fn remove_erased_cursors(
        &self,
        site: &SiteId,
        before: Timestamp,
    ) -> Result<(), DeskStoreError>;
}

/// The position of a catch-up in its column.
pub(crate) fn catch_up_to_column(catch_up: CatchUp) -> String {
    // Numbers and ids can always be converted to JSON.
    serde_json::to_string(&catch_up).unwrap_or_default()
}

/// A position that cannot be read begins the catch-up again, which is harmless.
pub(crate) fn catch_up_from_column(column: Option<String>) -> Option<CatchUp> {
    column.map(|json| serde_json::from_str(&json).unwrap_or_default())
}
