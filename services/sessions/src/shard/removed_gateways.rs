//! Detaches the gateways that have left the cluster, and counts their visitors as absent.

use super::shard_state::Shard;

impl Shard {
    pub(super) fn detach_removed_gateways(&mut self) {
        let removed_gateways = self.deps.removed_gateways.borrow_and_update().0.clone();
        let now = self.deps.clock.now();
        let newly_absent = self.visitor_presence.remove_gateways(&removed_gateways, now);
        self.attached_gateways.retain(|id, gateways| {
            gateways.detach_matching(|gateway| removed_gateways.contains(gateway));
            if gateways.is_empty() {
                self.durable_heads.remove(id);
            }
            !gateways.is_empty()
        });
        newly_absent.into_iter().for_each(|id| self.notify_staff_of_absence(id, now));
    }
}
