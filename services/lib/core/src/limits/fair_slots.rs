//! Counts running work by site, so that one site cannot take every slot.
//!
//! One site alone may use the whole capacity. Beyond it, a reserve of the same size is open only to
//! sites with little running work. No more than twice the capacity is therefore ever in use.

use crate::ids::SiteId;
use std::collections::BTreeMap;

/// When the capacity is used up, a site may still use this fraction of it.
const GUARANTEED_SHARES: usize = 4;

#[derive(Debug, Default)]
pub struct FairSlots {
    used: usize,
    /// Never contains a zero.
    used_by_site: BTreeMap<SiteId, usize>,
}

impl FairSlots {
    /// How many more slots the site may take now.
    pub fn free_slots(&self, site: &SiteId, capacity: usize) -> usize {
        let own = self.used_by_site.get(site).copied().unwrap_or(0);
        let guaranteed = (capacity / GUARANTEED_SHARES).saturating_sub(own);
        let reserve = (2 * capacity).saturating_sub(self.used);
        capacity.saturating_sub(self.used).max(guaranteed.min(reserve))
    }

    pub fn take_slot(&mut self, site: &SiteId) {
        self.used += 1;
        *self.used_by_site.entry(site.clone()).or_default() += 1;
    }

    pub fn release_slot(&mut self, site: &SiteId) {
        let Some(own) = self.used_by_site.get_mut(site) else { return };
        self.used -= 1;
        *own -= 1;
        if *own == 0 {
            self.used_by_site.remove(site);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn busy_site_leaves_a_bounded_reserve_to_the_others() {
        let mut slots = FairSlots::default();
        let sites: Vec<SiteId> = (0..6).map(|n| format!("site{n}").parse().unwrap()).collect();
        let take_all = |site| {
            let free = slots.free_slots(site, 8);
            (0..free).for_each(|_| slots.take_slot(site));
            free
        };
        assert_eq!(sites.iter().map(take_all).collect::<Vec<_>>(), [8, 2, 2, 2, 2, 0]);
        slots.release_slot(&sites[0]);
        assert_eq!((slots.free_slots(&sites[0], 8), slots.free_slots(&sites[5], 8)), (0, 1));
    }
}
