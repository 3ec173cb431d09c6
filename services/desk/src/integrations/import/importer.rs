//! The state of one batch of records. Each kind of record adds its methods in a file of its own.

use crate::customers::records::{EMAIL_PREFIX, resolve_customer_id};
use crate::knowledge::articles::ArticleCache;
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use crate::sites::configuration::SiteDocuments;
use async_trait::async_trait;
use bytes::Bytes;
use frontdesk_conversation::content::email_address::EmailAddress;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::visitor_ids::customer_visitor_id;
use frontdesk_desk_core::access::audit::AuditAuthor;
use frontdesk_desk_core::sites::configuration::{AgentAccount, SiteConfig};
use frontdesk_proto::v1;
use frontdesk_proto::v1::ImportOutcome;
use frontdesk_rpc::ApiError;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// Each is in memory as a whole.
const CONCURRENT_FILES: usize = 2;

/// The features that keep canned replies and articles.
pub(crate) struct ImportTargets {
    pub(crate) documents: Arc<SiteDocuments>,
    pub(crate) articles: Arc<ArticleCache>,
    /// One table is read at a time, which limits both CPU and memory.
    pub(super) table_turns: Arc<Semaphore>,
}

impl ImportTargets {
    pub(crate) fn new(documents: Arc<SiteDocuments>, articles: Arc<ArticleCache>) -> Self {
        Self { documents, articles, table_turns: Arc::new(Semaphore::new(1)) }
    }
}

/// Lives for one batch of records.
pub(crate) struct Importer<'a> {
    pub(super) context: &'a FeatureDeps,
    pub(super) site: Arc<SiteConfig>,
    pub(super) author: AuditAuthor,
    /// Names the other system, for `take_back_page`.
    pub(super) source: &'a str,
    pub(super) files: &'a dyn FileSource,
    pub(super) targets: &'a ImportTargets,
    pub(super) file_turns: Semaphore,
    pub(super) accounts: Vec<AgentAccount>,
    /// Customers, companies and canned replies get their results, but are not stored.
    pub(super) is_preview: bool,
}

impl<'a> Importer<'a> {
    pub(crate) async fn open(
        context: &'a FeatureDeps,
        site: &SiteId,
        author: AuditAuthor,
        source: &'a str,
        files: &'a dyn FileSource,
        targets: &'a ImportTargets,
    ) -> Result<Self, ApiError> {
        let accounts = context.desk.store.list_accounts(site).await?;
        let site = context.desk.find_site_config(site).await?.ok_or(DeskError::NotFound("site"))?;
        let file_turns = Semaphore::new(CONCURRENT_FILES);
        Ok(Self {
            context,
            site,
            author,
            source,
            files,
            targets,
            file_turns,
            accounts,
            is_preview: false,
        })
    }

    /// Also by an address that the record only claims.
    pub(super) async fn is_customer_erased(
        &self,
        customer: &v1::CustomerReference,
    ) -> Result<bool, ApiError> {
        let store = &self.context.desk.store;
        let site = &self.site.id;
        let mut visitors = Vec::from_iter(customer.customer_id.parse::<VisitorId>().ok());
        if !customer.external_id.is_empty() {
            visitors.push(customer_visitor_id(site, &customer.external_id));
        }
        if let Ok(address) = customer.email.trim().parse::<EmailAddress>() {
            let name = format!("{EMAIL_PREFIX}{}", address.as_str());
            visitors.push(resolve_customer_id(store, site, &name).await?);
        }
        Ok(store.is_any_visitor_erased(site, &visitors).await?)
    }
}

pub(super) fn import_result(outcome: ImportOutcome, id: impl ToString) -> v1::ImportResult {
    v1::ImportResult { outcome: outcome.into(), id: id.to_string(), ..Default::default() }
}

/// An error that is not the record's fault stays an error.
pub(super) fn reject_record(error: ApiError) -> Result<v1::ImportResult, ApiError> {
    if error.is_retryable() || matches!(error, ApiError::Internal(_)) {
        return Err(error);
    }
    Ok(v1::ImportResult {
        problem: error.to_string(),
        ..import_result(ImportOutcome::Rejected, "")
    })
}

#[async_trait]
pub(crate) trait FileSource: Send + Sync {
    /// A retryable error ends the batch. Any other one leaves the file out, with a warning.
    async fn read_file(&self, file: &v1::ImportedFile) -> Result<Bytes, ApiError>;
}
