//! Lets a search or a report reach the unsaved results of its subscriber. Only the cursors own those,
//! so a result vanishes from here when its shard moves or its work gets a row.

use frontdesk_core::ids::{ConversationId, SiteId};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

const MIN_INSERTS_BETWEEN_SWEEPS: usize = 1_000;

/// `S` is a summary of a value, which is quicker to read than the value itself.
pub(crate) struct KeptValues<T, S = ()>(Mutex<ValuesBySite<T, S>>);

struct ValuesBySite<T, S> {
    values: BTreeMap<SiteId, BTreeMap<ConversationId, (Weak<T>, S)>>,
    inserts_until_sweep: usize,
}

impl<T, S> KeptValues<T, S> {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(ValuesBySite { values: BTreeMap::new(), inserts_until_sweep: 0 }))
    }

    pub(crate) fn insert(&self, site: &SiteId, id: ConversationId, value: &Arc<T>, summary: S) {
        let mut all = self.0.lock();
        if all.inserts_until_sweep == 0 {
            all.values.retain(|_, of_site| {
                of_site.retain(|_, (value, _)| value.strong_count() > 0);
                !of_site.is_empty()
            });
            let count = all.values.values().map(BTreeMap::len).sum();
            all.inserts_until_sweep = MIN_INSERTS_BETWEEN_SWEEPS.max(count);
        }

        all.inserts_until_sweep -= 1;
        all.values.entry(site.clone()).or_default().insert(id, (Arc::downgrade(value), summary));
    }

    pub(crate) fn list_of_site(
        &self,
        site: &SiteId,
        is_wanted: impl Fn(&S) -> bool,
    ) -> Vec<Arc<T>> {
        let all = self.0.lock();
        let values = all.values.get(site).into_iter().flat_map(BTreeMap::values);
        let wanted = values.filter(|(_, summary)| is_wanted(summary));
        wanted.filter_map(|(value, _)| value.upgrade()).collect()
    }
}
