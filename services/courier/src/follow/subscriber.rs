//! The interface between the follower and the jobs of the courier.

use super::pauses::SUBSCRIBER_BACKOFF;
use crate::cursors::positions::HeldWorkKind;
use async_trait::async_trait;
use frontdesk_conversation::commit_log::LogEntry;
use frontdesk_conversation::{ConversationPhase, ConversationSummary, Event};
use frontdesk_core::ids::{Seq, SiteId};
use frontdesk_core::problem::Problem;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_rpc::ApiError;
use std::any::Any;
use std::sync::Arc;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

const RECENT_EVENT_AGE: Millis = Millis::from_mins(1);

/// One job of the courier, such as search or webhooks.
#[async_trait]
pub(crate) trait CourierJob: Send + Sync + 'static {
    /// Called in every courier for every site that wakes up, and again after each change of its configuration. A
    /// name that is no longer returned loses its cursors.
    fn subscribers_of_site(&self, _site: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        Vec::new()
    }

    /// Called beside `subscribers_of_site`. Each site needs subscribers of its own.
    fn subscribers_of_platform(&self, _platform: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        Vec::new()
    }

    /// Called before any job's subscriber loses its cursors, and again after an error.
    async fn finish_subscriber(&self, _site: &SiteId, _name: &str) -> Result<(), ApiError> {
        Ok(())
    }

    /// Called once a second with the live chats of this courier's shards that have got events,
    /// also plain messages. At full load there are thousands, so it must be cheap.
    fn observe_live_chats(&self, _entries: &[LogEntry]) {}

    /// Runs while this courier owns the site, and the site is awake. The future may be dropped at any time.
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

    /// Whether its events wait while the site is suspended. Those of lists, search and reports do not.
    fn waits_during_suspension(&self) -> bool {
        self.profile().pace.held_work_kind().is_none()
    }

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

impl Pace {
    /// After a crash, these subscribers may get the events of some minutes again (`held_work`).
    pub(crate) fn held_work_kind(self) -> Option<HeldWorkKind> {
        match self {
            Self::ForLists => Some(HeldWorkKind::Lists),
            Self::ForSearch => Some(HeldWorkKind::Search),
            Self::WhenQuiet => Some(HeldWorkKind::Reports),
            Self::Prompt | Self::OnChange | Self::ForEmail => None,
        }
    }
}

/// The courier that calls a subscriber for a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WorkPlace {
    /// The work of one site spreads over all couriers.
    ConversationOwner,
    /// For a subscriber that keeps the limits of an account in memory, such as a mail server's.
    SiteOwner,
    /// For one that keeps something about each buyer in memory, which all her sites must share.
    Platform,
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

/// Something that a subscriber has computed from a conversation, so that its next call pays only for
/// the new events. The courier may drop it at any time. If it was unsaved, its events then come again.
#[derive(Debug, Clone)]
pub(crate) struct KeptState {
    value: Arc<dyn Any + Send + Sync>,
    /// It includes all events up to this one.
    pub(super) seq: Seq,
    /// An estimate of its memory.
    pub(super) bytes: usize,
    pub(super) is_unsaved: bool,
}

impl PartialEq for KeptState {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.value, &other.value)
    }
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
    /// From the previous call, if that has ended at `cursor`.
    pub(crate) kept: Option<KeptState>,
    /// The call may answer with `BatchOutcome::unsaved`. Any other success must also have saved what
    /// the earlier calls have left unsaved.
    pub(crate) may_stay_unsaved: bool,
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

    pub(crate) fn kept_value<T: Any + Send + Sync>(&self) -> Option<Arc<T>> {
        self.kept.as_ref()?.value.clone().downcast().ok()
    }

    pub(crate) fn has_unsaved_result(&self) -> bool {
        self.kept.as_ref().is_some_and(|kept| kept.is_unsaved)
    }

    /// Whether further messages will probably follow within minutes.
    pub(crate) fn is_running_chat(&self) -> bool {
        let summary = &self.summary;
        let is_messaging = || self.site.find_queue(&summary.queue).is_some_and(|one| one.messaging);
        !summary.erased
            && (summary.phase.is_live()
                || (matches!(summary.phase, ConversationPhase::Inbox) && is_messaging()))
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

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct BatchOutcome {
    /// From the batch's cursor to its `cursor_after_plain_messages`. Later events come again, with
    /// the call that `next` must then ask for.
    pub(crate) cursor: Seq,
    pub(crate) next: NextCall,
    pub(crate) kept: Option<KeptState>,
}

impl BatchOutcome {
    pub(crate) fn new(cursor: Seq, next: NextCall) -> Self {
        Self { cursor, next, kept: None }
    }

    pub(crate) fn done(batch: &EventBatch) -> Self {
        Self::new(batch.last_seq(), NextCall::OnNewEvents)
    }

    pub(crate) fn skipping_plain_messages(batch: &EventBatch) -> Self {
        Self::new(batch.cursor_after_plain_messages(), NextCall::OnNewEvents)
    }

    pub(crate) fn done_or_retried(batch: &EventBatch, result: Result<(), ApiError>) -> Self {
        let Err(error) = result else { return Self::done(batch) };
        let at = batch.now + Millis::from(SUBSCRIBER_BACKOFF.pause(batch.attempts));
        Self::new(batch.cursor, NextCall::Retry { at, error: Problem::without_code(error) })
    }

    /// The result of the events is only in `value`, which takes about so many bytes.
    pub(crate) fn unsaved(
        batch: &EventBatch,
        value: Arc<dyn Any + Send + Sync>,
        bytes: usize,
    ) -> Self {
        let kept = KeptState { value, seq: batch.last_seq(), bytes, is_unsaved: true };
        Self { kept: Some(kept), ..Self::done(batch) }
    }

    /// Offers a saved result to the next call. Those of an import or a rebuild would only fill memory.
    pub(crate) fn keeping(
        self,
        batch: &EventBatch,
        value: Arc<dyn Any + Send + Sync>,
        bytes: usize,
    ) -> Self {
        let summary = &batch.summary;
        if !summary.phase.is_live() && batch.now.since(summary.last_event_at) > RECENT_EVENT_AGE {
            return self;
        }
        Self { kept: Some(KeptState { value, seq: self.cursor, bytes, is_unsaved: false }), ..self }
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
