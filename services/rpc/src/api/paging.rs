//! Reads long lists page by page. A single call for a whole list would exceed any deadline at some
//! size.

use super::{ConversationPageStart, Sessions};
use crate::ApiError;
use frontdesk_core::conversation::ConversationSummary;
use frontdesk_core::time::Timestamp;

/// Conversations in a page: about 500 KiB, read and sent in about 20 ms.
const CONVERSATIONS_PER_PAGE: u32 = 500;
/// Paging ends after a million conversations, or it might never end on a busy system. A limit by
/// time would hide conversations that were changed while the clock was ahead.
const MAX_LISTED_CONVERSATIONS: usize = 1_000_000;

/// Reads all open conversations of all sites, longest unchanged first, without their attributes. It
/// returns every conversation that stays open throughout. One that changes may appear twice.
#[derive(Debug)]
pub struct OpenConversationPager {
    next_page: Option<ConversationPageStart>,
    listed_count: usize,
    is_complete: bool,
}

impl OpenConversationPager {
    pub fn start_paging() -> Self {
        let first = ConversationPageStart { changed_since: Timestamp::ZERO, after_id: None };
        Self { next_page: Some(first), listed_count: 0, is_complete: false }
    }

    /// Returns the next page; `None` after the last. Give each call its own deadline. After a
    /// failure the next call returns the same page.
    pub async fn fetch_next_conversations(
        &mut self,
        sessions: &dyn Sessions,
    ) -> Result<Option<Vec<ConversationSummary>>, ApiError> {
        let Some(from) = self.next_page else { return Ok(None) };
        let page = sessions
            .list_changed_conversation_summaries(None, from, CONVERSATIONS_PER_PAGE)
            .await?;
        self.is_complete = page.next_page.is_none();
        self.listed_count += page.summaries.len();
        self.next_page = page.next_page.filter(|_| self.listed_count < MAX_LISTED_CONVERSATIONS);
        Ok(Some(page.summaries))
    }

    /// Whether the list was read to its end, so that no open conversation is missing.
    pub fn is_complete(&self) -> bool {
        self.is_complete
    }
}
