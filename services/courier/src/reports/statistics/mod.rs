//! Computes what each conversation adds to the reports, and renews the sums of periods.
//!
//! The shares follow from all events, so no stored state can drift. The counter of a recent
//! conversation stays in memory, so that a call applies only the new events. Further messages of a
//! running chat stay unsaved until its next other event, or until somebody asks for a report.

mod counted_conversation;

use crate::CourierContext;
use crate::follow::{
    BatchOutcome, CallGroup, CourierJob, EventBatch, KeptValues, Pace, Subscriber,
    SubscriberProfile, SubscriberStart, WorkPlace,
};
use counted_conversation::{CountedConversation, SharesToSave};
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{Event, EventBody};
use frontdesk_core::ids::{Seq, SiteId};
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::desk::{DeskStoreError, StoreResult};
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::WorkCause;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

const SUBSCRIBER_NAME: &str = "reports";
/// They share one commit.
const CONVERSATIONS_AT_ONCE: usize = 128;
/// A busy site commits its shares only this often.
const WRITE_INTERVAL: Duration = Duration::from_millis(150);
/// Stale sums make a report slower, never wrong. Waiting lets many changes share one renewal.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(5 * 60);
/// So many periods do not wait. An import or a rebuild has made them stale.
const URGENT_STALE_PERIODS: usize = 1_000;
const CHECK_INTERVAL: Duration = Duration::from_secs(20);
/// Without its counter, a long live chat would be read whole. Its messages then count with its next
/// other event.
const LONG_CHAT_EVENTS: u32 = 50;
/// A report waits until these are written. Those of a larger team follow within minutes.
const MAX_SAVES_FOR_REPORT: usize = 200;

/// Existing shares stay until they are replaced, so reports keep working.
pub(crate) async fn begin_rebuild(context: &CourierContext, site: &SiteId) -> Result<(), ApiError> {
    context.store.mark_report_sums_stale(site).await?;
    context.cursors.replay_from(site, SUBSCRIBER_NAME, Timestamp::ZERO).await
}

type SharedCount = Mutex<CountedConversation>;

/// Belongs to one site.
struct ShareWriter {
    context: CourierContext,
    group: CallGroup<SharesToSave>,
    unsaved: Arc<KeptValues<SharedCount>>,
}

impl ShareWriter {
    async fn count_and_write(&self, batch: &EventBatch) -> Result<BatchOutcome, ApiError> {
        let is_message = |event: &Event| matches!(event.body, EventBody::Message { .. });
        let has_only_messages = batch.events.iter().all(is_message);
        let kept = batch.kept_value::<SharedCount>();
        let is_long_chat =
            batch.summary.phase.is_live() && batch.cursor > Seq::new(LONG_CHAT_EVENTS);
        // The first batch of a rebuild must replace all shares, because later ones keep the stored ones.
        let is_middle_batch = batch.has_more && batch.cursor > Seq::ZERO;
        if batch.summary.is_side_conversation()
            || (!batch.has_unsaved_result()
                && (is_middle_batch || (is_long_chat && has_only_messages && kept.is_none())))
        {
            return Ok(BatchOutcome::skipping_plain_messages(batch));
        }

        let shared = match kept {
            Some(kept) => kept,
            None => Arc::new(Mutex::new(count_earlier_events(&self.context, batch).await?)),
        };
        let has_first_response = shared.lock().apply_batch(batch);
        let bytes = shared.lock().estimate_bytes();

        // The page Live shows the first responses, and asks no courier.
        let may_wait = batch.is_running_chat() && has_only_messages && !has_first_response;
        if batch.may_stay_unsaved && may_wait {
            self.unsaved.insert(&batch.site.id, batch.summary.id, &shared, ());
            return Ok(BatchOutcome::unsaved(batch, shared, bytes));
        }

        let to_save = shared.lock().list_unsaved_shares();
        let head = to_save.head;
        if !to_save.shares.is_empty() {
            let write_all = |all| write_shares(&self.context, all);
            self.group.join(batch.summary.id, to_save, write_all).await?;
        }
        shared.lock().mark_saved(head);

        let outcome = BatchOutcome::skipping_plain_messages(batch);
        Ok(if batch.has_more { outcome } else { outcome.keeping(batch, shared, bytes) })
    }
}

async fn write_shares(context: &CourierContext, all: Vec<SharesToSave>) -> Result<(), ApiError> {
    let mut changed = Vec::new();
    let mut maybe_stored = Vec::new();
    for SharesToSave { shares, may_be_stored, .. } in all {
        if may_be_stored {
            maybe_stored.extend(shares);
        } else {
            changed.extend(shares);
        }
    }

    context.store.drop_unchanged_shares(&mut maybe_stored).await?;
    changed.extend(maybe_stored);
    Ok(context.store.write_report_shares(&changed).await?)
}

#[async_impl]
impl Subscriber for ShareWriter {
    fn profile(&self) -> SubscriberProfile {
        SubscriberProfile {
            name: SUBSCRIBER_NAME.to_owned(),
            kind: SUBSCRIBER_NAME,
            pace: Pace::WhenQuiet,
            runs_in: WorkPlace::ConversationOwner,
            start: SubscriberStart::Beginning,
            max_concurrency: CONVERSATIONS_AT_ONCE,
        }
    }

    async fn handle_events(&self, batch: &EventBatch) -> BatchOutcome {
        let counted = self.count_and_write(batch).await;
        counted.unwrap_or_else(|error| BatchOutcome::done_or_retried(batch, Err(error)))
    }
}

/// Reads the events before the batch. For the first batch of several, it reads all events.
async fn count_earlier_events(
    context: &CourierContext,
    batch: &EventBatch,
) -> Result<CountedConversation, ApiError> {
    let id = batch.summary.id;
    let mut counted = CountedConversation::new(batch);
    let needed = if batch.has_more { Seq::new(u32::MAX) } else { batch.cursor };
    while counted.head() < needed {
        let page =
            context.sessions.follow_event_page(id, counted.head(), SystemRight::Reports).await?;
        for followed in page.events {
            let event = followed.into_event()?;
            if event.seq <= needed {
                counted.apply_event(&event);
            }
        }
        if !page.has_more {
            break;
        }
    }
    Ok(counted)
}

pub(crate) struct ReportJob {
    context: CourierContext,
    unsaved: Arc<KeptValues<SharedCount>>,
}

impl ReportJob {
    pub(crate) fn new(context: &CourierContext) -> Self {
        Self { context: context.clone(), unsaved: Arc::new(KeptValues::new()) }
    }

    /// Returns the number of saved conversations. A call may write one of them at the same time,
    /// which is safe, because a share never replaces a newer one.
    pub(crate) async fn save_unsaved_figures(&self, site: &SiteId) -> Result<u32, ApiError> {
        let mut unsaved = self.unsaved.list_of_site(site, |()| true);
        unsaved.retain(|counted| counted.lock().has_unsaved_events());
        unsaved.truncate(MAX_SAVES_FOR_REPORT);

        let all = Vec::from_iter(unsaved.iter().map(|one| one.lock().list_unsaved_shares()));
        let heads = Vec::from_iter(all.iter().map(|to_save| to_save.head));
        write_shares(&self.context, all).await?;
        for (counted, head) in unsaved.iter().zip(heads) {
            counted.lock().mark_saved(head);
        }
        Ok(unsaved.len() as u32)
    }

    async fn renew_stale_sums(&self, due_at: &mut Instant) -> StoreResult<()> {
        let periods =
            self.context.store.list_stale_report_periods(self.context.clock.now()).await?;
        if Instant::now() < *due_at && periods.len() < URGENT_STALE_PERIODS {
            return Ok(());
        }
        *due_at = Instant::now() + RENEWAL_INTERVAL;

        let mut outcome = Ok(());
        for period in periods {
            let started = Instant::now();
            match self.context.store.renew_report_sums(&period).await {
                // A damaged share must not hold up other periods.
                damaged @ Err(DeskStoreError::Damaged(_)) => outcome = damaged,
                result => result?,
            }
            // After an import, this leaves half of the time to other work.
            sleep(started.elapsed()).await;
        }
        outcome
    }
}

#[async_impl]
impl CourierJob for ReportJob {
    fn subscribers_of_site(&self, _: &Arc<SiteConfig>) -> Vec<Arc<dyn Subscriber>> {
        let group = CallGroup::with_interval(WRITE_INTERVAL);
        vec![Arc::new(ShareWriter {
            context: self.context.clone(),
            group,
            unsaved: self.unsaved.clone(),
        })]
    }

    async fn run_singleton(&self, stop: CancellationToken) {
        let mut due_at = Instant::now();
        let mut has_just_failed = false;
        while let Some(result) = stop
            .run_until_cancelled(WorkCause::Periodic.apply_to(self.renew_stale_sums(&mut due_at)))
            .await
        {
            // A node that has just started may not be admitted to the database yet, so a single
            // failure is no news.
            if has_just_failed && let Err(error) = &result {
                tracing::warn!(
                    event = "courier.report_sums_failed",
                    %error,
                    "failed to renew the sums of reports, retrying"
                );
            }
            has_just_failed = result.is_err();
            stop.run_until_cancelled(sleep(CHECK_INTERVAL)).await;
        }
    }
}
