//! Tells Health whether a site's subscribers keep up. Each report promises the next one, so a site
//! whose task is paused, or which has no courier, shows as broken without any report.

use super::followed_site::FollowedSite;
use super::lane_handle::LaneHandle;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::health::{HealthSubject, ScheduledSuccess};
use frontdesk_rpc::ApiError;
use std::time::Duration;

/// The time for a check itself, on top of two intervals.
const CHECK_TIME: Duration = Duration::from_secs(5);
/// These subscribers fail when an outside service does, which has its own entry.
const KINDS_WITH_OWN_ENTRY: [&str; 4] = ["channel", "email", "voice", "webhook"];

pub(super) fn check_interval(site: &FollowedSite) -> Duration {
    Duration::from_secs(site.context.settings.check_secs.clamp(1, 3_600))
}

/// The lanes must have the counts of this check.
pub(super) async fn report_site_health(
    site: &FollowedSite,
    previous_check: Timestamp,
) -> Result<(), ApiError> {
    let store = &site.context.store;
    let subject = HealthSubject::of_site(&site.id, HealthKind::Processing, "");
    let now = site.context.clock.now();

    for lane in site.lanes() {
        if is_lane_behind(site, &lane, previous_check).await? {
            let words = format!("the subscriber {} does not keep up", lane.profile.name);
            store.report_failure(&subject, &words, now).await;
            return Ok(());
        }
    }

    let next_due_at = now + Millis::from(check_interval(site) * 2 + CHECK_TIME);
    store.report_scheduled_success(&subject, ScheduledSuccess { at: now, next_due_at }).await;
    Ok(())
}

/// Whether a conversation has waited or failed since before the previous check.
async fn is_lane_behind(
    site: &FollowedSite,
    lane: &LaneHandle,
    previous_check: Timestamp,
) -> Result<bool, ApiError> {
    let counts = lane.backlog().counts;
    if counts.oldest_failure.is_some_and(|at| at <= previous_check)
        && !KINDS_WITH_OWN_ENTRY.contains(&lane.profile.kind)
    {
        return Ok(true);
    }
    if counts.pending == 0 {
        return Ok(false);
    }

    let waiting = site
        .context
        .store
        .list_due_cursors(&site.id, &lane.profile.name, previous_check, 1)
        .await?;
    Ok(!waiting.is_empty())
}
