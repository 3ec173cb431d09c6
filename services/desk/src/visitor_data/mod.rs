//! Finds the stored data of visitors. Erases it when a supervisor requests it, or when the site's
//! retention time is over. Logs must never contain such data. The audit log may contain only ids.

pub(crate) mod api;
mod erasure;
mod pending_erasures;
pub(crate) mod removal;
mod retention;
#[cfg(test)]
mod tests;
mod visitor_search;

use crate::service::DeskService;
use async_trait::async_trait;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_rpc::{ApiError, Clock, Sessions, VisitorData};
use frontdesk_store::attachments::AttachmentStore;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Failures after which a list of deletions ends early, because the store may be unavailable.
const MAX_FAILURES: u32 = 10;

pub struct VisitorDataService {
    desk: Arc<DeskService>,
    sessions: Arc<dyn Sessions>,
    attachment_store: Arc<dyn AttachmentStore>,
    clock: Arc<dyn Clock>,
}

impl VisitorDataService {
    /// `sessions` owns the conversations of the sites in `desk`. `attachment_store` stores the
    /// contents of attachments.
    pub fn new(
        desk: Arc<DeskService>,
        sessions: Arc<dyn Sessions>,
        attachment_store: Arc<dyn AttachmentStore>,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { desk, sessions, attachment_store, clock }
    }

    /// Erases expired data and continues unfinished erasures. Never returns. The task may be
    /// aborted at any time.
    pub async fn run_background_erasures(self: Arc<Self>) {
        tokio::join!(self.run_retention_checks(), self.resume_erasures_periodically());
    }
}

#[async_trait]
impl VisitorData for VisitorDataService {
    async fn find_visitor_conversations(
        &self,
        site: &SiteId,
        visitor: &str,
    ) -> Result<BTreeMap<VisitorId, Vec<ConversationSummary>>, ApiError> {
        self.find_visitors_with_conversations(site, visitor).await
    }
}
