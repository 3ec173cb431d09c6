//! The state of this feature. Its methods stand in the files of their subjects, such as `apply` and
//! `history`.

use crate::access::passwords::PasswordChecker;
use crate::shared::error::DeskError;
use crate::shared::site_records::SiteRecords;
use crate::sites::configuration::documents::document_worker::DocumentWorker;
use derive_more::Deref;
use frontdesk_desk_core::sites::configuration::SiteConfig;
use frontdesk_desk_core::sites::configuration::domain_grants::DomainGrant;
use std::sync::Arc;

/// Applies and exports the documents of all sites.
#[derive(Deref)]
pub(crate) struct SiteDocuments {
    #[deref(forward)]
    desk: Arc<SiteRecords>,
    pub(super) password_checker: Arc<PasswordChecker>,
    pub(super) document_worker: DocumentWorker,
    pub(super) domain_grants: Vec<DomainGrant>,
}

impl SiteDocuments {
    pub(crate) fn new(
        desk: Arc<SiteRecords>,
        password_checker: Arc<PasswordChecker>,
        domain_grants: Vec<DomainGrant>,
    ) -> Self {
        Self { desk, password_checker, document_worker: DocumentWorker::default(), domain_grants }
    }

    /// The other sites that may list one of this site's addresses.
    pub(super) async fn find_sites_with_addresses_of(
        &self,
        site: &SiteConfig,
    ) -> Result<Vec<SiteConfig>, DeskError> {
        let marks = site.list_address_marks();
        if marks.is_empty() {
            return Ok(Vec::new());
        }

        let mut sites = self.store.list_marked_sites(&marks).await?;
        sites.retain(|other| other.id != site.id);
        Ok(sites)
    }
}
