//! Tells Health about a conversation that is damaged or set aside, without delaying the shards.

use frontdesk_conversation_rpc::api::sites::SiteDirectory;
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_core::time::Timestamp;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

const PAUSE_BETWEEN_REPORTS: Duration = Duration::from_secs(1);

/// Keeps only the latest rejected command. The next rejection replaces a lost report.
#[derive(Clone)]
pub(crate) struct BugReports(watch::Sender<Option<(SiteId, ConversationId, Timestamp)>>);

impl BugReports {
    pub(crate) fn new() -> Self {
        Self(watch::Sender::new(None))
    }

    pub(crate) fn queue_report(&self, site: &SiteId, conversation: ConversationId, now: Timestamp) {
        self.0.send_replace(Some((site.clone(), conversation, now)));
    }

    /// Never returns.
    pub(crate) async fn send_reports(self, sites: Arc<dyn SiteDirectory>) {
        let mut reports = self.0.subscribe();
        while reports.changed().await.is_ok() {
            let latest = reports.borrow_and_update().clone();
            let Some((site, conversation, at)) = latest else { continue };

            let report = sites.report_bug(&site, Some(conversation), at);
            let _again_with_the_next_rejection = report.await;
            tokio::time::sleep(PAUSE_BETWEEN_REPORTS).await;
        }
    }
}
