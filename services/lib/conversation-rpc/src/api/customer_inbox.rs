//! Reads a customer's inbox, for her apps and for the badge of a push.

use super::sessions::Sessions;
use frontdesk_conversation::ConversationSummary;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::customer_inbox::{InboxPosition, StoredInbox, UnreadTally};
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_rpc::ApiError;
use futures::stream::{StreamExt as _, iter};
use std::cmp::Reverse;

const MAX_PARALLEL_OWNER_CALLS: usize = 16;

#[derive(Default)]
pub struct CustomerInboxPage {
    /// In the inbox's order.
    pub summaries: Vec<ConversationSummary>,
    pub has_more: bool,
    /// Counts all conversations, not only those of the page.
    pub tally: UnreadTally,
}

/// A `limit` of 0 reads only the counts. It needs data format 2.
pub async fn load_customer_inbox(
    sessions: &dyn Sessions,
    site: &SiteId,
    visitor: VisitorId,
    after: Option<InboxPosition>,
    limit: u32,
) -> Result<CustomerInboxPage, ApiError> {
    let StoredInbox { counts, page: mut summaries, has_more, unsettled } =
        sessions.read_stored_inbox(site, visitor, after, limit).await?;
    let mut tally = UnreadTally::default();
    for count in counts {
        tally.update(count);
    }

    let reads = iter(unsettled)
        .map(|id| sessions.read_conversation_summary(id, SystemRight::CheckedCaller.into()));
    let mut reads = reads.buffered(MAX_PARALLEL_OWNER_CALLS);
    while let Some(read) = reads.next().await {
        let summary = match read {
            Ok(summary) => summary,
            Err(error) if error.is_retryable() => return Err(error),
            // One damaged conversation must not hide the others.
            Err(_) => continue,
        };
        // It may have been erased, or have moved to a signed-in customer, since the journal was read.
        if summary.erased || summary.visitor.id != visitor.as_uuid() {
            continue;
        }

        tally.update(summary.inbox_count());
        if summary.inbox_position().follows(after) {
            summaries.push(summary);
        }
    }

    summaries.sort_unstable_by_key(|summary| Reverse(summary.inbox_position()));
    let has_more = has_more || summaries.len() > limit as usize;
    summaries.truncate(limit as usize);
    Ok(CustomerInboxPage { summaries, has_more, tally })
}
