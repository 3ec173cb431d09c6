//! Knows at which gateways a customer's inbox is watched.
//!
//! Her conversations lie in any shard, so each gateway tells every process of this role. A commit then
//! costs one look-up in memory, and nothing more while she is away. The table belongs to the process,
//! so a shard that arrives needs no hand-over.

use frontdesk_conversation::customer_inbox::InboxWatchList;
use frontdesk_core::ids::{NodeId, SiteId, VisitorId};
use frontdesk_core::visitor_ids::buyer_of_visitor;
use parking_lot::RwLock;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};

/// Commits wait for the lock, and a gateway's list may have a hundred thousand visitors.
const VISITORS_PER_LOCK: usize = 1_000;

/// Shared by all shards of a process.
#[derive(Default)]
pub(crate) struct InboxWatchers {
    /// Each gateway has the number of its last list that named the visitor.
    by_visitor: RwLock<BTreeMap<VisitorId, Vec<(NodeId, u64)>>>,
    /// Changes only under the lock, and lets a commit skip it.
    has_any: AtomicBool,
    /// All that have sent a list, and have not left the cluster.
    gateways: RwLock<BTreeSet<NodeId>>,
}

impl InboxWatchers {
    pub(crate) fn apply_list(&self, list: &InboxWatchList) {
        self.gateways.write().insert(list.gateway.clone());
        for visitors in list.visitors.chunks(VISITORS_PER_LOCK) {
            let mut by_visitor = self.by_visitor.write();
            for visitor in visitors {
                let gateways = by_visitor.entry(*visitor).or_default();
                match gateways.iter_mut().find(|(gateway, _)| *gateway == list.gateway) {
                    Some((_, number)) => *number = list.number.max(*number),
                    None => gateways.push((list.gateway.clone(), list.number)),
                }
            }
            self.has_any.store(true, Ordering::SeqCst);
        }

        if list.is_complete {
            self.forget_where(|gateway, number| *gateway == list.gateway && number < list.number);
        }
    }

    pub(crate) fn forget_gateways(&self, removed: &BTreeSet<NodeId>) {
        self.gateways.write().retain(|gateway| !removed.contains(gateway));
        self.forget_where(|gateway, _| removed.contains(gateway));
    }

    fn forget_where(&self, is_gone: impl Fn(&NodeId, u64) -> bool) {
        let mut by_visitor = self.by_visitor.write();
        by_visitor.retain(|_, gateways| {
            gateways.retain(|(gateway, number)| !is_gone(gateway, *number));
            !gateways.is_empty()
        });
        self.has_any.store(!by_visitor.is_empty(), Ordering::SeqCst);
    }

    pub(crate) fn has_any(&self) -> bool {
        self.has_any.load(Ordering::SeqCst)
    }

    pub(crate) fn all_gateways(&self) -> BTreeSet<NodeId> {
        self.gateways.read().clone()
    }

    /// A buyer watches her inbox across sites under her id on the platform.
    pub(crate) fn gateways_for_row(&self, site: &SiteId, visitor: VisitorId) -> Vec<NodeId> {
        let mut gateways = self.gateways_of(visitor);
        if let Some(buyer) = buyer_of_visitor(site, visitor) {
            gateways.extend(self.gateways_of(buyer));
            gateways.sort_unstable();
            gateways.dedup();
        }
        gateways
    }

    fn gateways_of(&self, visitor: VisitorId) -> Vec<NodeId> {
        let by_visitor = self.by_visitor.read();
        by_visitor.get(&visitor).into_iter().flatten().map(|(gateway, _)| gateway.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use uuid::Uuid;

    fn visitor(number: u128) -> VisitorId {
        VisitorId::from_uuid(Uuid::from_u128(number))
    }

    fn list(gateway: &str, number: u64, visitors: &[u128], is_complete: bool) -> InboxWatchList {
        let visitors = visitors.iter().copied().map(visitor).collect();
        InboxWatchList { gateway: gateway.parse().unwrap(), number, visitors, is_complete }
    }

    #[test]
    fn complete_list_forgets_only_what_its_gateway_has_named_before_it() {
        let watchers = InboxWatchers::default();
        watchers.apply_list(&list("a", 1, &[1], false));
        watchers.apply_list(&list("b", 1, &[1], false));
        watchers.apply_list(&list("a", 3, &[2], false));

        watchers.apply_list(&list("a", 2, &[], true));

        assert_eq!(watchers.gateways_of(visitor(1)), ["b".parse().unwrap()]);
        assert_eq!(watchers.gateways_of(visitor(2)), ["a".parse().unwrap()]);

        let both = ["a", "b"].map(|id| id.parse().unwrap()).into();
        assert_eq!(watchers.all_gateways(), both);
        watchers.forget_gateways(&both);
        assert!(!watchers.has_any());
        assert!(watchers.all_gateways().is_empty());
    }
}
