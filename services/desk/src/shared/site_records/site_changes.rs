//! Changes API keys and secrets, which are stored with the site's configuration. Each
//! change is written to the audit log first.

use super::SiteRecords;
use crate::shared::error::DeskError;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::access::audit::AuditEntry;
use frontdesk_desk_core::access::identity::sign_in_settings::SignInSettings;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_store::desk::{ChangeAttempts, DeskStoreError};

impl SiteRecords {
    /// Reads the settings from the store, not from a cache.
    pub(crate) async fn load_sign_in_settings(
        &self,
        site: &SiteId,
    ) -> Result<SignInSettings, DeskError> {
        let stored = self.store.find_site(site).await?.ok_or(DeskError::NotFound("site"))?;
        Ok(stored.value.sign_in)
    }

    pub(crate) async fn change_sign_in_settings<T: Send>(
        &self,
        site: &SiteId,
        change: impl Fn(&mut SignInSettings) -> Result<(T, AuditEntry), DeskError> + Send,
    ) -> Result<T, DeskError> {
        self.change_site_outside_document(site, move |config| change(&mut config.sign_in)).await
    }

    /// `change` returns its result and its audit entry. It runs again if the site changes
    /// meanwhile.
    pub(crate) async fn change_site_outside_document<T: Send>(
        &self,
        site: &SiteId,
        change: impl Fn(&mut SiteConfig) -> Result<(T, AuditEntry), DeskError> + Send,
    ) -> Result<T, DeskError> {
        let mut attempts = ChangeAttempts::default();
        while attempts.wait_for_next().await {
            let stored = self.store.find_site(site).await?.ok_or(DeskError::NotFound("site"))?;
            let mut config = stored.value.clone();
            let (result, entry) = change(&mut config)?;
            if config == stored.value {
                return Ok(result);
            }
            frontdesk_rpc::check_format_is_active(config.needed_format())?;
            self.write_audit_entry(entry).await?;
            match self.store.put_site_if_unchanged(config, stored.version).await {
                Ok(_) => return Ok(result),
                Err(DeskStoreError::VersionConflict { .. }) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Err(DeskError::Unavailable("other calls keep changing the site".into()))
    }
}
