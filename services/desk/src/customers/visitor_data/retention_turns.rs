//! Chooses the sites that one check of retention visits.
//!
//! A visit takes some fifteen statements, so ten thousand sites cannot all have one every hour. In a
//! large installation, a seller's site therefore has its turn at every 24th check, and none before
//! anybody has used it. A site with a short period would keep its data noticeably longer that way, so
//! it is visited every time, as the operator's own sites are.

use crate::shared::store::DeskStore;
use frontdesk_core::ids::SiteId;
use frontdesk_core::visitor_ids::derive_uuid;
use frontdesk_desk_core::sites::configuration::site_marks::SiteMark;
use frontdesk_desk_store::desk::{Row, StoreResult};
use frontdesk_desk_store::sql;
use frontdesk_runtime::changes::MAX_PRELOADED_SITES;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

const CHECKS_PER_TURN: u64 = 24;

/// `checks` counts intervals since 1970, and has more than one if a check was late.
fn has_turn(site: &SiteId, checks: &RangeInclusive<u64>) -> bool {
    let (hash, _) = derive_uuid(site.as_str()).as_u64_pair();
    let turn = (hash >> 32) % CHECKS_PER_TURN;
    checks.clone().take(CHECKS_PER_TURN as usize).any(|check| check % CHECKS_PER_TURN == turn)
}

impl DeskStore {
    pub(super) async fn list_sites_for_retention(
        &self,
        checks: RangeInclusive<u64>,
    ) -> StoreResult<BTreeSet<SiteId>> {
        let first_sites = self.list_first_sites().await?;
        if first_sites.len() < MAX_PRELOADED_SITES {
            return Ok(first_sites.into_iter().map(|site| site.value.id).collect());
        }

        let select = sql!(
            "SELECT id FROM sites AS s WHERE id NOT IN (SELECT id FROM deleted_sites) AND (
                id IN (SELECT site FROM inbox_clocks)
                OR (SELECT 1 FROM audit WHERE site = s.id AND action <> 'set_up_site' LIMIT 1) = 1)"
        );
        let used: Vec<SiteId> = self.fetch_all(select.long_read(), Row::read).await?;
        let short = self.list_marked_site_ids(&SiteMark::ShortRetention).await?;

        let mut sites = self.list_marked_site_ids(&SiteMark::Own).await?;
        sites.extend(
            used.into_iter().filter(|site| short.contains(site) || has_turn(site, &checks)),
        );
        Ok(sites)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_site_has_one_turn_a_day_also_if_checks_are_late() {
        for number in 0..100 {
            let site = format!("shop-{number}").parse().unwrap();
            let on_time = (100..124).filter(|check| has_turn(&site, &(*check..=*check)));
            let late = [100..=110, 111..=123].into_iter().filter(|checks| has_turn(&site, checks));

            assert_eq!((on_time.count(), late.count()), (1, 1), "{site}");
        }
    }
}
