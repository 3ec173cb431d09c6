//! Finds the conversations that a new or replayed subscriber must see, one page at a time. The lane
//! takes a step only when it has room, so new events never wait behind a million old ones.

use super::checks::{CONVERSATIONS_PER_PAGE, LATE_COMMIT_MARGIN};
use super::followed_site::FollowedSite;
use super::lane_handle::LaneHandle;
use crate::cursors::records::{CatchUp, CatchUpStage, SiteSubscription};
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::courier::HeadNotice;
use frontdesk_rpc::api::sessions::ConversationPageStart;
use std::sync::Arc;

/// Takes one step and stores the new position. Returns whether there was progress.
pub(super) async fn advance_catch_up(
    site: &FollowedSite,
    lane: &Arc<LaneHandle>,
    subscription: &SiteSubscription,
) -> Result<bool, ApiError> {
    let Some(position) = subscription.catch_up else { return Ok(false) };
    let store = &site.context.store;
    let catch_up = if position.stage == CatchUpStage::FinishingDueCalls {
        // The clock may have been set back since the lists ended.
        let until = position.reached.min(site.context.clock.now());
        let due = store.list_due_cursors(&site.id, &subscription.name, until, 1).await?;
        if !due.is_empty() {
            return Ok(false);
        }
        if position.conversations > 0 {
            let subscriber = &subscription.name;
            let conversations = position.conversations;
            tracing::info!(site = %site.id, %subscriber, conversations, "subscriber has caught up");
        }
        None
    } else {
        Some(list_next_page(site, lane, subscription.replay_from, position).await?)
    };
    let advanced = SiteSubscription { catch_up, ..subscription.clone() };
    store.save_catch_up(&site.id, &advanced).await?;
    Ok(true)
}

async fn list_next_page(
    site: &FollowedSite,
    lane: &Arc<LaneHandle>,
    replay_from: Timestamp,
    position: CatchUp,
) -> Result<CatchUp, ApiError> {
    let CatchUp { stage, reached, after_id, conversations } = position;
    let lists_changed = stage == CatchUpStage::ListingChanged;
    let (list_of, changed_since) = match lists_changed {
        true => (Some(site.id.clone()), reached.max(replay_from - LATE_COMMIT_MARGIN)),
        // Only all sites together have a list of open conversations in pages.
        false => (None, reached),
    };
    let sessions = &site.context.sessions;
    let from = ConversationPageStart { changed_since, after_id };
    let page =
        sessions.list_changed_conversation_summaries(list_of, from, CONVERSATIONS_PER_PAGE).await?;
    let own = page.summaries.iter().filter(|summary| summary.site == site.id);
    let wanted = own.filter(|summary| lists_changed || summary.phase.is_live());
    let heads: Vec<_> = wanted.map(HeadNotice::of_summary).collect();
    site.raise_heads(std::slice::from_ref(lane), &heads).await?;

    let (stage, reached, after_id) = match page.next_page {
        Some(next) => (stage, next.changed_since, next.after_id),
        None if lists_changed && replay_from > Timestamp::ZERO => {
            (CatchUpStage::ListingLive, Timestamp::ZERO, None)
        }
        None => (CatchUpStage::FinishingDueCalls, site.context.clock.now(), None),
    };
    Ok(CatchUp { stage, reached, after_id, conversations: conversations + heads.len() as u64 })
}
