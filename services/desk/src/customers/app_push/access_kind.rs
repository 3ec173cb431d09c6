//! Signed-out phones, for the erasure log. Customers sign out too often for an entry each, so no
//! statement announces it, and the regular comparison logs them together.

use crate::access::removals::{AccessFacts, AccessKind, LoggedFacts};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::SiteId;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::desk::EndedRegistration;
use serde_json::Value;

pub(crate) struct SignedOutDevices;

/// A fact's name says everything, because the log calls it removed when its row has expired.
fn name_of(ending: &EndedRegistration) -> String {
    let [from, until] = [ending.registered_from, ending.registered_until].map(Timestamp::as_millis);
    format!("{from} {until} {}", STANDARD.encode(&ending.token_hash))
}

fn parse_name(name: &str) -> Option<EndedRegistration> {
    let mut parts = name.split(' ');
    Some(EndedRegistration {
        registered_from: Timestamp::from_millis(parts.next()?.parse().ok()?),
        registered_until: Timestamp::from_millis(parts.next()?.parse().ok()?),
        token_hash: STANDARD.decode(parts.next()?).ok()?,
    })
}

#[async_trait]
impl AccessKind for SignedOutDevices {
    fn name(&self) -> &'static str {
        "devices"
    }

    fn needed_format(&self) -> DataFormat {
        DataFormat::SECOND
    }

    fn has_restrictions(&self) -> bool {
        true
    }

    async fn read_facts(
        &self,
        store: &DeskStore,
        site: &SiteConfig,
    ) -> Result<AccessFacts, DeskError> {
        let endings = store.list_ended_registrations(&site.id).await?;
        Ok(endings.iter().map(|ending| (name_of(ending), Value::Null)).collect())
    }

    async fn remove_again(
        &self,
        store: &DeskStore,
        site: &SiteId,
        logged: &LoggedFacts,
    ) -> Result<(), DeskError> {
        for ending in logged.keys().filter_map(|name| parse_name(name)) {
            store.end_registration_again(site, &ending).await?;
        }
        Ok(())
    }
}
