//! Reads long lists page by page. A single call for a whole list would exceed any deadline at some
//! size.
//!
//! The reconcilers of `routing` and `queueing` audit the open conversations again and again
//! (`reconcile_schedule`), and that must not cost more as the backlog grows. So each check reads the
//! conversations that have changed, and only 2,000 of the others. The checks of one pass are 10 s
//! apart, so a pass through 100,000 open conversations takes about 500 s.

use super::sessions::{ConversationPageStart, Sessions};
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::access::SystemRight;
use frontdesk_core::ids::ConversationId;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_rpc::ApiError;
use std::collections::HashSet;

/// Conversations in a page: about 200 KiB. Messages wait while their process decodes and sends it.
const CONVERSATIONS_PER_PAGE: u32 = 200;
/// Paging ends after a million conversations, or it might never end on a busy system. A limit by
/// time would hide conversations that were changed while the clock was ahead.
const MAX_LISTED_CONVERSATIONS: usize = 1_000_000;
/// A check reads so many conversations besides the recently changed ones.
const OLD_CONVERSATIONS_PER_CHECK: usize = 2_000;
/// A change whose commit takes longer may have to wait for the next pass.
const COMMIT_ALLOWANCE: Millis = Millis::from_secs(5);

/// Reads the open conversations of all sites for a reconciler, without their attributes. The first
/// check reads all. Later ones read those that have changed since the last check, and continue a
/// pass through the others. A conversation that changes may appear twice.
#[derive(Debug, Clone, Default)]
pub struct OpenConversationPager {
    next_page: Option<ConversationPageStart>,
    listed_count: usize,
    check_started_at: Timestamp,
    /// Finished checks have read the changes before this time.
    checked_until: Timestamp,
    pass_started_at: Timestamp,
    /// Where the next check continues the pass.
    rest_of_pass: Option<ConversationPageStart>,
    listed_in_pass: HashSet<ConversationId>,
}

impl OpenConversationPager {
    /// Returns whether the check begins a new pass.
    pub fn begin_check(&mut self, now: Timestamp) -> bool {
        (self.check_started_at, self.listed_count) = (now, 0);
        self.checked_until = self.checked_until.min(now);
        let rest = self.rest_of_pass.take();
        if rest.is_none() {
            (self.pass_started_at, self.listed_in_pass) = (now, HashSet::new());
        }
        self.next_page = rest.or(Some(page_start_at(Timestamp::ZERO)));
        rest.is_none()
    }

    /// Returns the next page; `None` after the last. Give each call its own deadline. After a
    /// failure the next call returns the same page.
    pub async fn fetch_next_conversations(
        &mut self,
        sessions: &dyn Sessions,
    ) -> Result<Option<Vec<ConversationSummary>>, ApiError> {
        let Some(from) = self.next_page else {
            self.checked_until = self.check_started_at - COMMIT_ALLOWANCE;
            return Ok(None);
        };
        let page = sessions
            .list_changed_conversation_summaries(
                None,
                from,
                CONVERSATIONS_PER_PAGE,
                SystemRight::Routing,
            )
            .await?;
        self.listed_count += page.summaries.len();
        self.listed_in_pass.extend(page.summaries.iter().map(|summary| summary.id));
        self.next_page = page.next_page.and_then(|next| self.choose_next_page(next));
        Ok(Some(page.summaries))
    }

    fn choose_next_page(&mut self, next: ConversationPageStart) -> Option<ConversationPageStart> {
        if self.listed_count >= MAX_LISTED_CONVERSATIONS {
            self.rest_of_pass.get_or_insert(next);
            return None;
        }
        let is_old = next.changed_since < self.checked_until;
        if is_old && self.listed_count >= OLD_CONVERSATIONS_PER_CHECK {
            // The pass has listed later changes while they were recent.
            self.rest_of_pass = (next.changed_since <= self.pass_started_at).then_some(next);
            return Some(page_start_at(self.checked_until));
        }
        Some(next)
    }

    /// After the last page of a check: whether the check has ended its pass.
    pub fn has_ended_pass(&self) -> bool {
        self.rest_of_pass.is_none()
    }

    /// After the last page of a check: whether a whole pass has ended without this conversation.
    pub fn is_missing(&self, conversation: ConversationId) -> bool {
        self.has_ended_pass() && !self.listed_in_pass.contains(&conversation)
    }
}

fn page_start_at(changed_since: Timestamp) -> ConversationPageStart {
    ConversationPageStart { changed_since, after_id: None }
}
