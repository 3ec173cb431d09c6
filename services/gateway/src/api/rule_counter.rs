//! Adds up counts of goals, invitations and canned replies, and passes them to `desk` regularly.
//! Counts may be lost when `desk` is away, but they are never stored twice.

use crate::admission::AdmissionState;
use frontdesk_conversation::automation::rules::counts::{RuleCount, RuleCountKey};
use frontdesk_core::ids::SiteId;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::sleep;

const FLUSH_INTERVAL: Duration = Duration::from_secs(5);
/// An entry takes about 250 bytes, so all take 5 MB.
const MAX_PENDING_KEYS: usize = 20_000;

#[derive(Default)]
pub(crate) struct RuleCounter {
    pending: Mutex<BTreeMap<(SiteId, RuleCountKey), u64>>,
}

impl RuleCounter {
    /// The caller has checked that the site has this rule and variant.
    pub(crate) fn add_count(&self, site: SiteId, RuleCount { key, count }: RuleCount) {
        let mut pending = self.pending.lock();
        let key = (site, key);
        if pending.len() < MAX_PENDING_KEYS || pending.contains_key(&key) {
            *pending.entry(key).or_default() += count;
        }
    }

    fn take_counts_by_site(&self) -> BTreeMap<SiteId, Vec<RuleCount>> {
        let pending = std::mem::take(&mut *self.pending.lock());
        let mut sites: BTreeMap<SiteId, Vec<RuleCount>> = BTreeMap::new();
        for ((site, key), count) in pending {
            sites.entry(site).or_default().push(RuleCount { key, count });
        }
        sites
    }

    /// Runs until the gateway stops, and then passes on the last counts.
    pub(crate) async fn flush_regularly(&self, shared: &AdmissionState) {
        while shared.stopping.run_until_cancelled(sleep(FLUSH_INTERVAL)).await.is_some() {
            self.flush_counts(shared).await;
        }
        self.flush_counts(shared).await;
    }

    async fn flush_counts(&self, shared: &AdmissionState) {
        for (site, counts) in self.take_counts_by_site() {
            if let Err(error) = shared.deps.statistics.add_rule_counts(&site, counts).await {
                tracing::warn!(
                    event = "gateway.rule_counts_lost",
                    %site,
                    %error,
                    "failed to store counts of invitations and canned replies, dropping the last 5 s"
                );
                // The other sites would each wait for the same deadline.
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use frontdesk_conversation::automation::rules::counts::CountedStep;

    fn shown_key(number: usize) -> RuleCountKey {
        RuleCountKey::new(&number.to_string(), "a", CountedStep::Shown, "")
    }

    #[test]
    fn full_counter_still_counts_known_keys() {
        let counter = RuleCounter::default();
        let site = "demo".parse::<SiteId>().unwrap();
        for number in (0..MAX_PENDING_KEYS + 5).chain([0, 0]) {
            counter.add_count(site.clone(), RuleCount { key: shown_key(number), count: 1 });
        }
        let sites = counter.take_counts_by_site();
        assert_eq!(sites[&site].len(), MAX_PENDING_KEYS);
        assert_eq!(sites[&site][0], RuleCount { key: shown_key(0), count: 3 });
        assert!(counter.take_counts_by_site().is_empty());
    }
}
