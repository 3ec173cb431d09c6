//! The layer below all features: the store, cached sites and accounts, the audit log and the virus
//! scanner.

mod audit_log;
mod cached_reads;
mod site_changes;
mod staff_gate;

pub(crate) use audit_log::site_change_audit_entry;

use crate::conversations::virus_scanner::{ClamdAddress, VirusScanner};
use crate::shared::error::DeskError;
use crate::shared::store::DeskStore;
use cached_reads::CachedReads;
use frontdesk_core::format::DataFormat;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_desk_store::desk::DeskDatabase;
use frontdesk_rpc::ApiError;
use staff_gate::StaffGate;
use std::sync::Arc;

pub struct SiteRecords {
    pub(crate) store: DeskStore,
    pub(crate) cached: CachedReads,
    pub(crate) virus_scanner: Option<VirusScanner>,
    pub(crate) staff_gate: StaffGate,
}

impl SiteRecords {
    pub(crate) fn new(database: DeskDatabase) -> Self {
        Self {
            cached: CachedReads::new(database.clone().into()),
            store: database.into(),
            virus_scanner: None,
            staff_gate: StaffGate::new(),
        }
    }

    pub(crate) fn with_virus_scanner(mut self, address: Option<ClamdAddress>) -> Self {
        self.virus_scanner = address.map(|address| VirusScanner::new(address, self.store.clone()));
        self
    }

    pub(crate) async fn masks_card_numbers(&self, site: &SiteId) -> Result<bool, ApiError> {
        let config = self.find_site_config(site).await?;
        Ok(config.is_none_or(|config| !config.privacy.keep_card_numbers))
    }

    pub(crate) async fn find_site_config(
        &self,
        site: &SiteId,
    ) -> Result<Option<Arc<SiteConfig>>, ApiError> {
        Ok(self.cached.find_site(site).await?)
    }

    pub(crate) async fn load_site_config(
        &self,
        site: &SiteId,
    ) -> Result<Arc<SiteConfig>, ApiError> {
        self.find_site_config(site).await?.ok_or_else(|| ApiError::NotFound("site".into()))
    }

    pub(crate) async fn list_site_configs(&self) -> Result<Vec<Arc<SiteConfig>>, ApiError> {
        // Version 0.1 takes this list for complete, however long it is.
        let stored = if frontdesk_rpc::is_format_active(DataFormat::SECOND) {
            self.store.list_first_sites().await?
        } else {
            self.store.list_sites().await?
        };
        Ok(stored.into_iter().map(|site| Arc::new(site.value)).collect())
    }

    pub(crate) async fn find_agent_account(
        &self,
        site: &SiteId,
        agent: AgentId,
    ) -> Result<Option<Arc<AgentAccount>>, ApiError> {
        // Gateways ask here before they accept a token of the staff.
        self.staff_gate.wait_until_open().await;
        Ok(self.cached.find_account(site, agent).await?)
    }

    /// The accounts of a site, sorted by address.
    pub async fn list_accounts(&self, site: &SiteId) -> Result<Vec<AgentAccount>, DeskError> {
        Ok(self.store.list_accounts(site).await?)
    }
}
