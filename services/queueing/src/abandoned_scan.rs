//! Finds conversations that visitors abandoned while no node owned the site's queues. They are
//! resolved, so lists of open conversations do not contain them. Checking a known conversation
//! again is harmless, because it raises each alarm only once.

use crate::calls::call_with_deadline;
use frontdesk_core::conversation::{ConversationPhase, ConversationSummary};
use frontdesk_core::ids::SiteId;
use frontdesk_core::queue::ABANDONED_ALARM_RETRY_TIME;
use frontdesk_core::time::Timestamp;
use frontdesk_rpc::{ApiError, ConversationPageStart, Sessions};

const CONVERSATIONS_PER_PAGE: u32 = 500;
/// Pages read for one site. If there were more than 50,000 changes in ten minutes, the rest is
/// skipped.
const MAX_PAGES: u32 = 100;

/// Reads the recent changes of a site page by page.
pub(crate) struct AbandonedConversationScan {
    pub(crate) site: SiteId,
    /// Later changes arrive as notifications.
    started_at: Timestamp,
    next_page: Option<ConversationPageStart>,
    pages_read: u32,
}

impl AbandonedConversationScan {
    pub(crate) fn new(site: SiteId, now: Timestamp) -> Self {
        let changed_since = now - ABANDONED_ALARM_RETRY_TIME;
        let first_page = ConversationPageStart { changed_since, after_id: None };
        Self { site, started_at: now, next_page: Some(first_page), pages_read: 0 }
    }

    pub(crate) fn is_finished(&self) -> bool {
        self.next_page.is_none() || self.pages_read >= MAX_PAGES
    }

    /// Reads a page. Returns the abandoned conversations in it.
    pub(crate) async fn read_next_page(
        &mut self,
        sessions: &dyn Sessions,
    ) -> Result<Vec<ConversationSummary>, ApiError> {
        let Some(page_start) = self.next_page else { return Ok(vec![]) };
        let call = sessions.list_changed_conversation_summaries(
            Some(self.site.clone()),
            page_start,
            CONVERSATIONS_PER_PAGE,
        );
        let page = call_with_deadline("sessions.changed", call).await?;
        self.pages_read += 1;
        self.next_page = page.next_page.filter(|next| next.changed_since <= self.started_at);

        let mut abandoned = page.summaries;
        abandoned.retain(|summary| {
            matches!(summary.phase, ConversationPhase::Resolved { .. })
                && summary.alarm_tracker.abandoned_at.is_some()
        });
        Ok(abandoned)
    }
}
