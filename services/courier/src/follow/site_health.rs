//! Tells Health whether a site's subscribers keep up. For the operator's own sites each report promises
//! the next one, so a site whose task is paused, or which has no courier, shows as broken without any
//! report.

use super::site_catalog::FollowedSite;
use super::stream_link::StreamDeps;
use frontdesk_core::health_kind::HealthKind;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::team::health::{HealthSubject, ScheduledSuccess};
use frontdesk_rpc::ApiError;
use std::time::Duration;

/// The time for a check itself, on top of two intervals.
const CHECK_TIME: Duration = Duration::from_secs(5);
/// A row is read up to a second after it is due, and removed up to a second after its call.
const USUAL_DELAY: Millis = Millis::from_secs(5);
/// These subscribers fail when an outside service does, which has its own entry.
const KINDS_WITH_OWN_ENTRY: [&str; 4] = ["channel", "email", "voice", "webhook"];

/// Fails if the stream or a conversation has waited or failed since before the previous check. Returns
/// whether the site needs another check, because something fails or waits.
pub(super) async fn report_site_health(
    deps: &StreamDeps,
    site: &FollowedSite,
    previous_check: Timestamp,
) -> Result<bool, ApiError> {
    let context = &deps.context;
    let store = &context.store;
    let stream_current_at = deps.link.status.borrow().current_at;
    let is_late = |at: Timestamp| at + USUAL_DELAY <= previous_check;
    let mut problem = is_late(stream_current_at).then(|| "new events cannot be read".to_owned());

    let mut failing = Vec::new();
    for (name, delays) in store.list_subscriber_delays(&site.config.id).await? {
        let Some(subscription) = site.find_subscription(&name) else { continue };
        failing.extend(delays.oldest_failure.map(|_| (subscription.profile.kind, delays)));
        let keeps_failing = delays.oldest_failure.is_some_and(|at| at <= previous_check)
            && !KINDS_WITH_OWN_ENTRY.contains(&subscription.profile.kind);
        if keeps_failing || delays.first_due_at.is_some_and(is_late) {
            problem.get_or_insert_with(|| format!("the subscriber {name} does not keep up"));
        }
    }
    let has_trouble = problem.is_some() || !failing.is_empty();
    deps.gauges.set_failing_subscribers(&site.config.id, failing);

    let subject = HealthSubject::of_site(&site.config.id, HealthKind::Processing, "");
    let now = context.clock.now();
    if let Some(words) = problem {
        store.report_failure(&subject, &words, now).await;
    } else if site.config.is_further_site {
        store.remove_health_entry(&subject).await?;
    } else {
        let next_due_at = now + Millis::from(context.settings.check_interval() * 2 + CHECK_TIME);
        store.report_scheduled_success(&subject, ScheduledSuccess { at: now, next_due_at }).await;
    }
    Ok(has_trouble)
}
