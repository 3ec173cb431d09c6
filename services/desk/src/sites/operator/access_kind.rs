//! A site's suspension and its domains, for the erasure log.

use crate::access::removals::{
    AccessFacts, AccessKind, LoggedFact, LoggedFacts, change_site_again, digest_of,
};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use async_trait::async_trait;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use serde_json::{Value, json};

const SUSPENSION: &str = "suspended";

/// A site that was suspended in the backup stays so, because a replay gives no access.
pub(crate) struct SuspendedSite;

#[async_trait]
impl AccessKind for SuspendedSite {
    fn name(&self) -> &'static str {
        "suspension"
    }

    fn needed_format(&self) -> DataFormat {
        DataFormat::SECOND
    }

    fn has_restrictions(&self) -> bool {
        true
    }

    async fn read_facts(&self, _: &DeskStore, site: &SiteConfig) -> Result<AccessFacts, DeskError> {
        let mut facts = AccessFacts::new();
        if site.terms.is_suspended {
            facts.insert(SUSPENSION.to_owned(), Value::Null);
        }
        Ok(facts)
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        let is_suspended = logged.get(SUSPENSION).is_some_and(|fact| *fact != LoggedFact::Removed);
        change_site_again(store, site, |config| {
            config.terms.is_suspended |= is_suspended;
            Ok(Vec::new())
        })
        .await
    }
}

pub(crate) struct GrantedDomains;

#[async_trait]
impl AccessKind for GrantedDomains {
    fn name(&self) -> &'static str {
        "granted_domains"
    }

    fn needed_format(&self) -> DataFormat {
        DataFormat::SECOND
    }

    async fn read_facts(&self, _: &DeskStore, site: &SiteConfig) -> Result<AccessFacts, DeskError> {
        let domains = site.terms.granted_domains.iter();
        Ok(domains.map(|domain| (digest_of(&json!(domain)), Value::Null)).collect())
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        let is_kept =
            |domain: &String| logged.get(&digest_of(&json!(domain))) != Some(&LoggedFact::Removed);
        change_site_again(store, site, |config| {
            config.terms.granted_domains.retain(is_kept);
            Ok(Vec::new())
        })
        .await
    }
}
