//! Finds the events of which no notice has arrived. Changed summaries are listed from a stored time
//! on. Only live conversations get events without a summary, so only their heads are compared.

use super::followed_site::{FollowedSite, LaneGroup};
use super::lane_handle::LaneHandle;
use super::pauses::{FailureStreak, with_jitter};
use super::site_health::{check_interval, report_site_health};
use crate::cursors::records::{CursorCounts, RaisedHead};
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::ApiError;
use frontdesk_rpc::api::courier::HeadNotice;
use frontdesk_rpc::api::sessions::ConversationPageStart;
use frontdesk_telemetry::WorkCause;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// A commit may land this long after the time of its event.
pub(super) const LATE_COMMIT_MARGIN: Millis = Millis::from_secs(60);
/// The margin of a deep check. It covers clocks that were set back while no courier ran.
const DEEP_MARGIN: Millis = Millis::from_mins(25 * 60);
/// Each deep check lists all conversations of a day again.
const DEEP_CHECK_INTERVAL: Duration = Duration::from_secs(12 * 60 * 60);
/// Delay of the first deep check, which must not hold up the start.
const FIRST_DEEP_CHECK_DELAY: Duration = Duration::from_secs(5 * 60);
/// Owners of conversations need up to 2 s to learn that a site wants all notices.
const REQUESTED_CHECK_DELAY: Duration = Duration::from_secs(3);
pub(super) const CONVERSATIONS_PER_PAGE: u32 = 200;
/// Limits a check to 2,000 conversations a second, so that it does not delay messages.
const PAUSE_BETWEEN_PAGES: Duration = Duration::from_millis(100);
/// A deep check has many more pages.
const PAUSE_BETWEEN_DEEP_PAGES: Duration = Duration::from_millis(40);
/// Lists and search take the new messages of up to 100 live chats a second, in small steps.
const BACKGROUND_PAUSE_PER_CHAT: Duration = Duration::from_millis(10);
const BACKGROUND_CHATS_PER_PAGE: u32 = 64;
const MAX_PAUSE_FOR_LATE_LANES: Duration = Duration::from_secs(5);

/// Checks at once and then regularly. Never returns.
pub(super) async fn run_checks(site: &FollowedSite) {
    let interval = check_interval(site);
    let mut failures = FailureStreak::default();
    let mut last_check = Instant::now();
    let mut next_deep_check = last_check + FIRST_DEEP_CHECK_DELAY;
    loop {
        let started = Instant::now();
        let is_deep = started >= next_deep_check;
        let check = check_site(site, started - last_check, is_deep);
        if let Err(error) = WorkCause::Periodic.apply_to(check).await {
            sleep(failures.record_failure("check", &error)).await;
            continue;
        }
        failures.reset();
        last_check = started;
        if is_deep {
            next_deep_check = started + with_jitter(DEEP_CHECK_INTERVAL);
        }
        if timeout(with_jitter(interval), site.check_request.notified()).await.is_ok() {
            sleep(REQUESTED_CHECK_DELAY.min(interval)).await;
        }
    }
}

async fn check_site(
    site: &FollowedSite,
    since_last_check: Duration,
    is_deep: bool,
) -> Result<(), ApiError> {
    site.pages.forget_pages();
    let lanes = site.lanes();
    let store = &site.context.store;
    let now = site.context.clock.now();
    let stored = store.list_subscriptions(&site.id).await?;
    let Some(checked_at) = stored.iter().map(|s| s.checked_at).min() else { return Ok(()) };
    // The stored time is too late if the clock was set back since.
    let from = checked_at.min(now - Millis::from(since_last_check));
    let margin = if is_deep { DEEP_MARGIN } else { LATE_COMMIT_MARGIN };
    let pause = if is_deep { PAUSE_BETWEEN_DEEP_PAGES } else { PAUSE_BETWEEN_PAGES };
    let has_changes = raise_changed_heads(site, &lanes, from - margin, pause).await?;

    // An idle site costs three reads and its report. Its next check lists the same empty period.
    let busy = store.list_busy_subscribers(&site.id).await?;
    if has_changes || !busy.is_empty() {
        site.groups.iter().for_each(|group| group.live_check_request.notify_one());
        let names = Vec::from_iter(lanes.iter().map(|lane| lane.profile.name.clone()));
        store.save_check_time(&site.id, &names, now).await?;
    }

    for lane in &lanes {
        if busy.contains(&lane.profile.name) {
            lane.set_counts(site.context.cursors.count(&site.id, &lane.profile.name).await?);
            // It also finds the cursors that another process has changed.
            lane.wake_and_settle_cursors();
        } else {
            lane.set_counts(CursorCounts::default());
        }
    }
    report_site_health(site, from).await
}

/// Returns whether any conversation has changed.
async fn raise_changed_heads(
    site: &FollowedSite,
    lanes: &[Arc<LaneHandle>],
    changed_since: Timestamp,
    pause: Duration,
) -> Result<bool, ApiError> {
    let mut from = ConversationPageStart { changed_since, after_id: None };
    loop {
        let sessions = &site.context.sessions;
        let id = Some(site.id.clone());
        let page =
            sessions.list_changed_conversation_summaries(id, from, CONVERSATIONS_PER_PAGE).await?;
        let heads: Vec<_> = page.summaries.iter().map(HeadNotice::of_summary).collect();
        site.raise_heads(lanes, &heads).await?;
        let Some(next_page) = page.next_page else {
            return Ok(from.after_id.is_some() || !heads.is_empty());
        };
        from = next_page;
        sleep(pause).await;
    }
}

/// Never returns.
pub(super) async fn run_live_checks(site: &FollowedSite, group: &LaneGroup) {
    let mut failures = FailureStreak::default();
    let mut after = None;
    loop {
        match WorkCause::Periodic.apply_to(raise_live_heads(site, group, after)).await {
            Ok(next_page) => after = next_page,
            Err(error) => {
                sleep(failures.record_failure("check", &error)).await;
                continue;
            }
        }
        failures.reset();
        if after.is_none() {
            group.live_check_request.notified().await;
        }
    }
}

/// Compares one page. Unless it is the last one, pauses and returns its last conversation.
async fn raise_live_heads(
    site: &FollowedSite,
    group: &LaneGroup,
    after: Option<ConversationId>,
) -> Result<Option<ConversationId>, ApiError> {
    let limit =
        if group.is_background { BACKGROUND_CHATS_PER_PAGE } else { CONVERSATIONS_PER_PAGE };
    let lanes = site.lanes_of_group(group);
    let mut known = BTreeMap::<_, Vec<_>>::new();
    for lane in &lanes {
        let name = lane.profile.name.as_str();
        let page = site.context.store.list_live_cursor_heads(&site.id, name, after, limit).await?;
        for (conversation, head) in page {
            known.entry(conversation).or_default().push((name, head));
        }
    }

    if known.is_empty() {
        return Ok(None);
    }

    let ids: Vec<_> = known.keys().take(limit as usize).copied().collect();
    let next_page = ids.get(limit as usize - 1).copied();
    let heads = site.context.sessions.read_stored_heads(ids).await?;
    let due_at = site.context.clock.now();
    let mut risen = Vec::new();
    let mut pause = PAUSE_BETWEEN_PAGES;
    for ((conversation, mut cursors), head) in known.into_iter().zip(heads) {
        cursors.retain(|(_, known_head)| *known_head < head);
        if group.is_background && !cursors.is_empty() {
            pause += BACKGROUND_PAUSE_PER_CHAT;
        }
        for (subscriber, _) in cursors {
            risen.push(RaisedHead { subscriber, conversation, head, due_at });
        }
    }

    site.store_heads(risen).await?;
    if next_page.is_some() {
        sleep(pause).await;
        if group.is_background {
            yield_to_late_lanes(site, &lanes).await;
        }
    }
    Ok(next_page)
}

/// A lane works in order, so new changes would wait behind further plain messages.
async fn yield_to_late_lanes(site: &FollowedSite, lanes: &[Arc<LaneHandle>]) {
    if let Some(oldest) = lanes.iter().filter_map(|lane| lane.backlog().oldest_due).min() {
        let lag = site.context.clock.now().as_millis().saturating_sub(oldest.as_millis());
        sleep(MAX_PAUSE_FOR_LATE_LANES.min(Duration::from_millis(lag) * 2)).await;
    }
}
