//! Finds conversations without the log: for a replay, and after a position has left the log. A scan
//! only stores a cursor with a time for each of them. Its call then finds the events of that time.

use super::pauses::FailureStreak;
use super::site_catalog::SiteCatalog;
use super::subscriber::SubscriberStart;
use crate::CourierContext;
use crate::cursors::records::{ScanProgress, ScanStage};
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation_rpc::api::sessions::ConversationPageStart;
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::ApiError;
use std::collections::BTreeSet;
use tokio::time::sleep;

/// A commit may land this long after the time of its event.
pub(super) const LATE_COMMIT_MARGIN: Millis = Millis::from_secs(60);
pub(super) const CONVERSATIONS_PER_PAGE: u32 = 200;
/// A recovery holds up all new events, so it must not begin again for one failed call.
const MAX_ATTEMPTS_OF_PAGE: u32 = 5;

/// One page of the conversations that may have events from `from` on, and the progress after it. The
/// live chats in it belong to any site.
pub(super) async fn scan_next_page(
    context: &CourierContext,
    site: &SiteId,
    from: Timestamp,
    progress: ScanProgress,
) -> Result<(Vec<ConversationSummary>, ScanProgress), ApiError> {
    let ScanProgress { stage, reached, after_id } = progress;
    let lists_changed = stage == ScanStage::ListingChanged;
    // Only all sites together have a list of open conversations in pages.
    let list_of = lists_changed.then(|| site.clone());
    let changed_since = if lists_changed { reached.max(from) } else { reached };
    let start = ConversationPageStart { changed_since, after_id };
    let sessions = &context.sessions;
    let mut page = sessions
        .list_changed_conversation_summaries(
            list_of,
            start,
            CONVERSATIONS_PER_PAGE,
            SystemRight::Delivery,
        )
        .await?;

    // The first stage has listed the live chats whose summary has changed in time.
    page.summaries.retain(|one| lists_changed || (one.phase.is_live() && one.last_event_at < from));
    let (stage, reached, after_id) = match page.next_page {
        Some(next) => (stage, next.changed_since, next.after_id),
        None if lists_changed && from > Timestamp::ZERO => {
            (ScanStage::ListingLive, Timestamp::ZERO, None)
        }
        None => (ScanStage::Listed, context.clock.now(), None),
    };
    Ok((page.summaries, ScanProgress { stage, reached, after_id }))
}

/// The times to which a scan goes back.
#[derive(Clone, Copy)]
pub(super) struct RewindTimes {
    /// For the subscribers whose work may have been held. It is the earlier one.
    pub(super) of_held_work: Timestamp,
    /// `None` if the log still has their events.
    pub(super) of_others: Option<Timestamp>,
}

/// Rewinds the cursors of all sites in these shards, and wakes those that have any. Returns the number of conversations.
pub(super) async fn rewind_shards(
    context: &CourierContext,
    sites: &SiteCatalog,
    shards: &BTreeSet<ShardId>,
    times: RewindTimes,
) -> Result<usize, ApiError> {
    let mut count = 0;
    let mut lists_live_chats = true;
    for (site, _) in context.store.list_site_versions().await? {
        let mut progress = ScanProgress::default();
        let mut failures = FailureStreak::default();
        let mut attempts = 1;
        while progress.stage == ScanStage::ListingChanged
            || (lists_live_chats && progress.stage == ScanStage::ListingLive)
        {
            let step = async {
                let (found, next) =
                    scan_next_page(context, &site, times.of_held_work, progress).await?;
                rewind_conversations(context, sites, shards, times, &found).await?;
                Ok::<_, ApiError>((found.len(), next))
            };
            match step.await {
                Ok((found, next)) => (count, progress, attempts) = (count + found, next, 1),
                Err(error) if attempts == MAX_ATTEMPTS_OF_PAGE => return Err(error),
                Err(error) => {
                    attempts += 1;
                    sleep(failures.record_failure("scan", &error)).await;
                }
            }
        }
        // The first site's scan has found those of all sites.
        lists_live_chats = false;
    }
    Ok(count)
}

async fn rewind_conversations(
    context: &CourierContext,
    sites: &SiteCatalog,
    shards: &BTreeSet<ShardId>,
    times: RewindTimes,
    conversations: &[ConversationSummary],
) -> Result<(), ApiError> {
    if conversations.is_empty() {
        return Ok(());
    }
    let ids = conversations.iter().map(|one| one.site.clone()).collect();
    sites.refresh_sites_of_events(&ids, times.of_others.unwrap_or(times.of_held_work)).await?;

    let with_site = |one: &ConversationSummary| Some((one.id, sites.find_site(&one.site)?));
    let conversations = Vec::from_iter(conversations.iter().filter_map(with_site));

    let mut rewinds = Vec::new();
    for (id, site) in &conversations {
        for subscription in &site.subscriptions {
            let from = match (subscription.profile.pace.held_work_kind(), times.of_others) {
                (Some(_), _) => times.of_held_work,
                (None, Some(from)) => from,
                (None, None) => continue,
            };
            let from = match subscription.profile.start {
                // An import may have added events with earlier times.
                SubscriberStart::Beginning => Timestamp::ZERO,
                _ => from.max(subscription.starts_at),
            };
            let key = subscription.cursor_key(*id);
            rewinds.extend(shards.contains(&key.shard).then_some((key, from)));
        }
    }
    Ok(context.store.rewind_cursors(rewinds, context.clock.now()).await?)
}
