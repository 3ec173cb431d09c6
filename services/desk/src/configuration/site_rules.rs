//! Supplies the owners of conversations with the sites' rules. They ask every few seconds, so an
//! unchanged answer must be small.

use crate::error::DeskError;
use crate::state::DeskState;
use frontdesk_core::tickets::TicketPolicy;
use frontdesk_rpc::{RulesOfSite, SiteRulesUpdate};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

pub(crate) async fn find_changed_site_rules(
    desk: &DeskState,
    known_version: Option<u64>,
) -> Result<Option<SiteRulesUpdate>, DeskError> {
    let stored = desk.store.list_sites().await?;
    let mut hasher = DefaultHasher::new();
    stored.iter().for_each(|site| (&site.value.id, site.version).hash(&mut hasher));
    let version = hasher.finish();
    if known_version == Some(version) {
        return Ok(None);
    }
    let prompt_sites = stored.iter().filter(|site| site.value.has_prompt_subscribers());
    let sites_with_prompt_subscribers = prompt_sites.map(|s| s.value.id.clone()).collect();
    let configs = stored.into_iter().map(|site| site.value);
    let sites = configs.map(|config| RulesOfSite {
        tickets: TicketPolicy::of_site(&config),
        site: config.id,
        rules: config.rules,
        calendars: config.calendars,
    });
    let sites = sites.filter(|site| !site.rules.is_empty() || !site.tickets.is_empty());
    Ok(Some(SiteRulesUpdate { version, sites: sites.collect(), sites_with_prompt_subscribers }))
}
