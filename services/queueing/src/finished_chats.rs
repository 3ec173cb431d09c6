//! Reads the durations of earlier chats from the records, so that the first visitors after a
//! restart get an estimate. This is optional: without it, estimates start with the first finished
//! chats.

use frontdesk_conversation::conversation_record::ConversationRecord;
use frontdesk_conversation_rpc::api::sessions::{ConversationPageStart, Sessions};
use frontdesk_core::ids::{QueueId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::ApiError;
use std::collections::HashSet;

/// How far back to read: two weeks contain each hour of the week twice.
const HISTORY_PERIOD: Millis = Millis::from_mins(14 * 24 * 60);
const RECORDS_PER_PAGE: u32 = 500;
/// Pages read for one site. At 100 ms each, this takes ten seconds. For larger sites only the
/// newest chats are used.
const MAX_PAGES: u32 = 100;
/// Days are read one by one, starting with the latest, so that large sites get their newest chats.
const ONE_DAY: Millis = Millis::from_mins(24 * 60);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct FinishedChat {
    pub(crate) ended_at: Timestamp,
    pub(crate) queue: QueueId,
    /// How long an agent had the chat.
    pub(crate) handling_time: Millis,
}

/// Reads the records of a site page by page, one day after the other, backwards.
pub(crate) struct FinishedChatReader {
    pub(crate) site: SiteId,
    /// Chats that end later arrive as notifications.
    started_at: Timestamp,
    /// Days before this one have not been read yet.
    day_end: Timestamp,
    next_page: Option<ConversationPageStart>,
    pages_read: u32,
    read_conversations: HashSet<frontdesk_core::ids::ConversationId>,
    finished_chats: Vec<FinishedChat>,
}

impl FinishedChatReader {
    pub(crate) fn new(site: SiteId, now: Timestamp) -> Self {
        let read_conversations = HashSet::new();
        let finished_chats = Vec::new();
        Self {
            site,
            started_at: now,
            day_end: now,
            next_page: None,
            pages_read: 0,
            read_conversations,
            finished_chats,
        }
    }

    /// Reads a page. After the last page, returns all chats, oldest first.
    pub(crate) async fn collect_next_page(
        &mut self,
        sessions: &dyn Sessions,
    ) -> Result<Option<Vec<FinishedChat>>, ApiError> {
        let first_page =
            || ConversationPageStart { changed_since: self.day_end - ONE_DAY, after_id: None };
        let page_start = self.next_page.unwrap_or_else(first_page);
        // A page can run into later days. The first one has a single record, so that a day without
        // chats does not load those days again.
        let limit = if self.next_page.is_some() { RECORDS_PER_PAGE } else { 1 };
        // A chat that still runs has no duration yet, and a busy site has thousands of them.
        let page = sessions.list_statistics_records(&self.site, page_start, limit, true).await?;
        self.pages_read += 1;
        page.records.iter().for_each(|record| self.add_chats_of_record(record));
        self.next_page = page.next_page.filter(|next| next.changed_since < self.day_end);
        if self.next_page.is_none() {
            self.day_end = self.day_end - ONE_DAY;
        }

        let is_finished =
            self.pages_read >= MAX_PAGES || self.day_end <= self.started_at - HISTORY_PERIOD;
        Ok(is_finished.then(|| {
            let mut finished_chats = std::mem::take(&mut self.finished_chats);
            finished_chats.sort_by_key(|chat| chat.ended_at);
            finished_chats
        }))
    }

    fn add_chats_of_record(&mut self, record: &ConversationRecord) {
        if !self.read_conversations.insert(record.conversation) {
            return;
        }

        let history_start = self.started_at - HISTORY_PERIOD;
        for period in record.episodes.iter().flat_map(|episode| &episode.assignments) {
            let Some(ended_at) =
                period.to.filter(|ended_at| (history_start..self.started_at).contains(ended_at))
            else {
                continue;
            };
            let handling_time = ended_at.since(period.from);
            self.finished_chats.push(FinishedChat {
                ended_at,
                queue: period.queue.clone(),
                handling_time,
            });
        }
    }
}
