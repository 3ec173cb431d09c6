//! The metrics of following. Sites and names of webhooks must not be labels, because their number
//! is unlimited.

use crate::cursors::records::SubscriberDelays;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_telemetry::metric_catalog;
use parking_lot::Mutex;
use std::collections::BTreeMap;

/// The log is read once a second, so a younger read is no lag.
const USUAL_READ_AGE: Millis = Millis::from_secs(2);

pub(super) fn count_batch(kind: &'static str, outcome: &'static str) {
    metric_catalog::COURIER_BATCHES.with_labels([kind, outcome]).increment(1);
}

/// The kind of a subscriber that has a failed cursor, and its delays at the last check of its site.
type FailingSubscriber = (&'static str, SubscriberDelays);

/// The gauges are set every second, so this holds only the sites that have a failure.
#[derive(Default)]
pub(super) struct BacklogGauges {
    failing: Mutex<BTreeMap<SiteId, Vec<FailingSubscriber>>>,
}

impl BacklogGauges {
    pub(super) fn set_failing_subscribers(&self, site: &SiteId, failing: Vec<FailingSubscriber>) {
        self.failing.lock().insert(site.clone(), failing);
    }

    /// Forgets the sites that have no failure, or that this courier no longer checks.
    pub(super) fn keep_failing_sites(&self, is_checked: impl Fn(&SiteId) -> bool) {
        self.failing.lock().retain(|site, failing| !failing.is_empty() && is_checked(site));
    }

    /// The first two arguments are those of `StreamStatus`.
    pub(super) fn publish_gauges(
        &self,
        current_at: Timestamp,
        oldest_due: &BTreeMap<&'static str, Timestamp>,
        now: Timestamp,
    ) {
        let age =
            |time: Option<Timestamp>| now.since(time.unwrap_or(now)).to_duration().as_secs_f64();
        let stream_lag = age(Some(current_at + USUAL_READ_AGE));
        let failing = self.failing.lock();
        for &kind in metric_catalog::SUBSCRIBER_KIND.values {
            let of_kind =
                failing.values().flatten().filter(|(failing_kind, _)| *failing_kind == kind);
            let delays = Vec::from_iter(of_kind.map(|(_, delays)| delays));
            let oldest_failure = delays.iter().filter_map(|one| one.oldest_failure).min();
            let stuck: u64 = delays.iter().map(|one| one.stuck).sum();
            let lag = age(oldest_due.get(kind).copied()).max(stream_lag);

            metric_catalog::COURIER_LAG_SECONDS.with_labels([kind]).set(lag);
            metric_catalog::COURIER_FAILING_SECONDS.with_labels([kind]).set(age(oldest_failure));
            metric_catalog::COURIER_STUCK_CONVERSATIONS.with_labels([kind]).set(stuck as f64);
        }
    }
}
