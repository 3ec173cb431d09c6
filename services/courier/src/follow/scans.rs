//! Finds conversations without the log: for a replay, and after a position has left the log. A scan
//! only stores a cursor with a time for each of them. Its call then finds the events of that time.

use super::site_catalog::FollowedSite;
use super::subscriber::SubscriberStart;
use crate::CourierContext;
use crate::cursors::records::{ScanProgress, ScanStage};
use frontdesk_core::cluster::shard::ShardId;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::sessions::ConversationPageStart;
use std::collections::BTreeSet;

/// A commit may land this long after the time of its event.
pub(super) const LATE_COMMIT_MARGIN: Millis = Millis::from_secs(60);
pub(super) const CONVERSATIONS_PER_PAGE: u32 = 200;

/// One page of the conversations that may have events from `from` on, and the progress after it.
pub(super) async fn scan_next_page(
    context: &CourierContext,
    site: &SiteId,
    from: Timestamp,
    progress: ScanProgress,
) -> Result<(Vec<ConversationId>, ScanProgress), ApiError> {
    let ScanProgress { stage, reached, after_id } = progress;
    let lists_changed = stage == ScanStage::ListingChanged;
    // Only all sites together have a list of open conversations in pages.
    let list_of = lists_changed.then(|| site.clone());
    let changed_since = if lists_changed { reached.max(from) } else { reached };
    let start = ConversationPageStart { changed_since, after_id };
    let sessions = &context.sessions;
    let page = sessions
        .list_changed_conversation_summaries(list_of, start, CONVERSATIONS_PER_PAGE)
        .await?;

    // The first stage has listed the live chats whose summary has changed in time.
    let found = page.summaries.iter().filter(|one| {
        lists_changed || (one.site == *site && one.phase.is_live() && one.last_event_at < from)
    });
    let (stage, reached, after_id) = match page.next_page {
        Some(next) => (stage, next.changed_since, next.after_id),
        None if lists_changed && from > Timestamp::ZERO => {
            (ScanStage::ListingLive, Timestamp::ZERO, None)
        }
        None => (ScanStage::Listed, context.clock.now(), None),
    };
    Ok((found.map(|summary| summary.id).collect(), ScanProgress { stage, reached, after_id }))
}

/// Rewinds the site's cursors in these shards to `from`. Returns the number of conversations.
pub(super) async fn rewind_site(
    context: &CourierContext,
    site: &FollowedSite,
    shards: &BTreeSet<ShardId>,
    from: Timestamp,
) -> Result<usize, ApiError> {
    let mut progress = ScanProgress::default();
    let mut count = 0;
    while progress.stage != ScanStage::Listed {
        let (conversations, next) =
            scan_next_page(context, &site.config.id, from, progress).await?;
        let mut rewinds = Vec::new();
        for subscription in &site.subscriptions {
            let from = match subscription.profile.start {
                // An import may have added events with earlier times.
                SubscriberStart::Beginning => Timestamp::ZERO,
                _ => from.max(subscription.starts_at),
            };
            let keys = conversations.iter().map(|id| subscription.cursor_key(*id));
            rewinds.extend(keys.filter(|key| shards.contains(&key.shard)).map(|key| (key, from)));
        }

        context.store.rewind_cursors(rewinds, context.clock.now()).await?;
        count += conversations.len();
        progress = next;
    }
    Ok(count)
}
