//! The interface between the follower and the jobs of the courier.

use super::pauses::SUBSCRIBER_BACKOFF;
use async_trait::async_trait;
use frontdesk_conversation::commit_log::LogEntry;
use frontdesk_conversation::{ConversationSummary, Event};
use frontdesk_core::ids::{Seq, SiteId};
use frontdesk_core::problem::Problem;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_rpc::ApiError;
use std::sync::Arc;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// One job of the courier, such as search or webhooks.
#[async_trait]
pub(crate) trait CourierJob: Send + Sync + 'static {
    /// Called in every courier for every site, and again after each change of its configuration. A
    /// name that is no longer returned loses its cursors.
    fn subscribers_of_site(&self, _site: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        Vec::new()
    }

    /// Called before any job's subscriber loses its cursors, and again after an error.
    async fn finish_subscriber(&self, _site: &SiteId, _name: &str) -> Result<(), ApiError> {
        Ok(())
    }

    /// Called once a second with the live chats of this courier's shards that have got events,
    /// also plain messages. At full load there are thousands, so it must be cheap.
    fn observe_live_chats(&self, _entries: &[LogEntry]) {}

    /// Runs while this courier owns the site. The future may be dropped at any time.
    async fn run_for_site(&self, _site: &SiteId) {}

    /// Like `run_for_site`, for work that changes with the site's configuration.
    async fn follow_site_config(&self, _config: watch::Receiver<Arc<SiteConfig>>) {}

    /// Runs in one courier of the cluster until `stop` is cancelled. Two couriers may overlap for a
    /// moment.
    async fn run_singleton(&self, _stop: CancellationToken) {}
}

/// Follows all conversations of a site.
#[async_trait]
pub(crate) trait Subscriber: Send + Sync + 'static {
    fn profile(&self) -> SubscriberProfile;

    /// Never called twice at once for one conversation. After a crash the same events come again.
    /// The future may be dropped at any time.
    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome;
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SubscriberProfile {
    /// Unique in the site.
    pub(crate) name: String,
    /// The label in metrics.
    pub(crate) kind: &'static str,
    pub(crate) pace: Pace,
    pub(crate) runs_in: WorkPlace,
    /// Read only when the name first appears.
    pub(crate) start: SubscriberStart,
    /// Conversations of the site that one courier handles at once.
    pub(crate) max_concurrency: usize,
}

/// How soon a subscriber is called. Plain messages are those of a live chat that leave its summary
/// as it is. They are most of all events, so few subscribers are called for each of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pace {
    /// At once after every event.
    Prompt,
    /// At once when the summary changes. Plain messages may be left out.
    OnChange,
    /// Like `OnChange`, but plain messages come some time later.
    ForLists,
    /// Like `ForLists` in a conversation that may concern email, and like `OnChange` in the others.
    ForEmail,
    /// At once unless the conversation is live, or after a second among many live chats. A live
    /// chat gathers its events for some seconds, and under a flood as long as for the lists.
    ForSearch,
    /// Like `ForSearch`, but among many live chats each waits for minutes, or until its resolve.
    WhenQuiet,
}

/// The courier that calls a subscriber for a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WorkPlace {
    /// The work of one site spreads over all couriers.
    ConversationOwner,
    /// For a subscriber that keeps the limits of an account in memory, such as a mail server's.
    SiteOwner,
}

/// The first events that a new subscriber gets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SubscriberStart {
    /// It exists as long as its site, and builds something from all events. Only such a subscriber
    /// gets imported events.
    Beginning,
    /// The time at which it was configured. A courier that is behind leaves out earlier events.
    At(Timestamp),
    /// The events that the courier has not passed yet.
    WhenAdded,
}

#[derive(Debug, Clone)]
pub(crate) struct EventBatch {
    pub(crate) site: Arc<SiteConfig>,
    /// At least as new as `events`, but it may lack the effect of the subscriber's last call. Its read
    /// positions may be outdated.
    pub(crate) summary: Arc<ConversationSummary>,
    pub(crate) cursor: Seq,
    /// The events after `cursor`, of all audiences. Empty if only a timer has fired.
    pub(crate) events: Vec<Event>,
    /// More events follow. They come at once if the new cursor is `last_seq`.
    pub(crate) has_more: bool,
    /// The last event that was known before `summary` was read.
    pub(crate) head: Seq,
    /// Failures in a row at this cursor.
    pub(crate) attempts: u32,
    pub(crate) failing_since: Option<Timestamp>,
    pub(crate) now: Timestamp,
}

impl EventBatch {
    pub(crate) fn last_seq(&self) -> Seq {
        self.events.last().map_or(self.cursor, |event| event.seq)
    }

    /// A cursor that leaves out the further pages if they have only plain messages. All other events
    /// store a summary. The newest message still comes.
    pub(crate) fn cursor_after_plain_messages(&self) -> Seq {
        if self.has_more && self.summary.head_seq <= self.last_seq() {
            self.last_seq().max(Seq::new(self.head.get().saturating_sub(1)))
        } else {
            self.last_seq()
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct BatchOutcome {
    /// From the batch's cursor to its `cursor_after_plain_messages`. Later events come again, with
    /// the call that `next` must then ask for.
    pub(crate) cursor: Seq,
    pub(crate) next: NextCall,
}

impl BatchOutcome {
    pub(crate) fn done(batch: &EventBatch) -> Self {
        Self { cursor: batch.last_seq(), next: NextCall::OnNewEvents }
    }

    pub(crate) fn skipping_plain_messages(batch: &EventBatch) -> Self {
        Self { cursor: batch.cursor_after_plain_messages(), next: NextCall::OnNewEvents }
    }

    pub(crate) fn done_or_retried(batch: &EventBatch, result: Result<(), ApiError>) -> Self {
        let Err(error) = result else { return Self::done(batch) };
        let at = batch.now + Millis::from(SUBSCRIBER_BACKOFF.pause(batch.attempts));
        Self {
            cursor: batch.cursor,
            next: NextCall::Retry { at, error: Problem::without_code(error) },
        }
    }
}

/// Replaces the earlier timer. Errors are stored, so they must not contain data about visitors.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum NextCall {
    OnNewEvents,
    /// Within a second after this time, or earlier if there are new events.
    At(Timestamp),
    /// The call failed. New events cause no earlier call.
    Retry {
        at: Timestamp,
        error: Problem,
    },
    /// The call failed for good. Only an operator causes another one.
    Stuck {
        error: Problem,
    },
}
