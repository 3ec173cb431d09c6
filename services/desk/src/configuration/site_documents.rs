//! The state of this feature. Its methods stand in the files of their subjects, such as `apply` and
//! `history`.

use super::document_worker::DocumentWorker;
use crate::passwords::PasswordChecker;
use crate::site_records::SiteRecords;
use derive_more::Deref;
use std::sync::Arc;

/// Applies and exports the documents of all sites.
#[derive(Deref)]
pub(crate) struct SiteDocuments {
    #[deref(forward)]
    desk: Arc<SiteRecords>,
    pub(super) password_checker: Arc<PasswordChecker>,
    pub(super) document_worker: DocumentWorker,
    pub(super) shared_email_domains: Vec<String>,
}

impl SiteDocuments {
    pub(crate) fn new(
        desk: Arc<SiteRecords>,
        password_checker: Arc<PasswordChecker>,
        shared_email_domains: Vec<String>,
    ) -> Self {
        Self {
            desk,
            password_checker,
            document_worker: DocumentWorker::default(),
            shared_email_domains,
        }
    }
}
