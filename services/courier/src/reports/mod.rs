//! Computes what each conversation adds to the reports, and renews the sums of periods.

use crate::CourierContext;
use crate::follow::{CourierJob, EventBatch};
use frontdesk_core::conversation::{Event, EventBody};
use frontdesk_core::ids::Seq;
use frontdesk_desk_core::statistics::FigureCounter;
use frontdesk_desk_store::desk::{DeskStoreError, ReportShare, StoreResult};
use frontdesk_macros::async_impl;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::WorkCause;
use std::time::Duration;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

/// Stale sums make a report slower, never wrong. Waiting lets many changes share one renewal.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(5 * 60);
/// So many periods do not wait. An import or a rebuild has made them stale.
const URGENT_STALE_PERIODS: usize = 1_000;
const CHECK_INTERVAL: Duration = Duration::from_secs(20);
/// Counting reads all events. So the later messages of a live chat count with its next other event.
const LONG_CHAT_EVENTS: u32 = 50;

/// The shares follow from all events, so no stored state can drift. The caller stores them.
pub(crate) async fn count_conversation(
    context: &CourierContext,
    batch: &EventBatch,
) -> Result<Vec<ReportShare>, ApiError> {
    let is_message = |event: &Event| matches!(event.body, EventBody::Message { .. });
    let is_long_chat = batch.summary.phase.is_live() && batch.cursor > Seq::new(LONG_CHAT_EVENTS);
    // The first batch of a rebuild must replace all shares, because later batches keep the stored ones.
    let is_middle_batch = batch.has_more && batch.cursor > Seq::ZERO;
    if is_middle_batch
        || batch.summary.is_side_conversation()
        || (is_long_chat && batch.events.iter().all(is_message))
    {
        return Ok(Vec::new());
    }

    let conversation = batch.summary.id;
    let mut counter = FigureCounter::new(conversation);
    let mut head = Seq::ZERO;
    if batch.earlier_events.len() == batch.cursor.get() as usize {
        batch.earlier_events.iter().for_each(|event| counter.apply_event(event));
        head = batch.cursor;
    }

    let needed = if batch.has_more { batch.head } else { batch.cursor };
    while head < needed {
        let page = context.sessions.follow_event_page(conversation, head).await?;
        for followed in page.events {
            let event = followed.into_event()?;
            counter.apply_event(&event);
            head = event.seq;
        }
        if !page.has_more {
            break;
        }
    }

    batch.events.iter().filter(|event| event.seq > head).for_each(|e| counter.apply_event(e));
    let shares =
        counter.into_shares(&batch.site).into_iter().map(|(began_at, share)| ReportShare {
            site: batch.site.id.clone(),
            conversation,
            head: share.changed_by,
            began_at,
            cells: share.cells,
        });
    Ok(shares.collect())
}

pub(crate) struct ReportSumRenewal(pub(crate) CourierContext);

impl ReportSumRenewal {
    async fn renew_stale_sums(&self, due_at: &mut Instant) -> StoreResult<()> {
        let periods = self.0.store.list_stale_report_periods(self.0.clock.now()).await?;
        if Instant::now() < *due_at && periods.len() < URGENT_STALE_PERIODS {
            return Ok(());
        }
        *due_at = Instant::now() + RENEWAL_INTERVAL;

        let mut outcome = Ok(());
        for period in periods {
            let started = Instant::now();
            match self.0.store.renew_report_sums(&period).await {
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
impl CourierJob for ReportSumRenewal {
    async fn run_singleton(&self, stop: CancellationToken) {
        let mut due_at = Instant::now();
        while let Some(result) = stop
            .run_until_cancelled(WorkCause::Periodic.apply_to(self.renew_stale_sums(&mut due_at)))
            .await
        {
            if let Err(error) = result {
                tracing::warn!(
                    event = "courier.report_sums_failed",
                    %error,
                    "failed to renew the sums of reports, retrying"
                );
            }
            stop.run_until_cancelled(sleep(CHECK_INTERVAL)).await;
        }
    }
}
