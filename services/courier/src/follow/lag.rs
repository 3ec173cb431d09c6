//! Finds the conversations in which a subscriber has not yet seen the latest summary.
//!
//! An event is either handled, or its conversation has a row in `cursors`, or its commit lies after the
//! stored position of its subscriber. Work only moves from the last of these towards the first, so reading
//! them in that order misses nothing, and needs no clock.

use crate::CourierContext;
use crate::cursors::positions::HeldWorkKind;
use frontdesk_conversation::commit_log::{CommitKind, LogCoverage};
use frontdesk_core::ids::{ConversationId, SiteId};
use frontdesk_rpc::ApiError;
use std::collections::BTreeSet;

/// A courier that works is some seconds behind the log, which is far less than this.
const MAX_LOG_PAGES: u32 = 20;

/// May include further conversations of the site. `None` if there are more than `limit`, or if a position
/// is far behind.
pub(crate) async fn list_conversations_behind(
    context: &CourierContext,
    site: &SiteId,
    (subscriber, kind): (&str, HeldWorkKind),
    limit: u32,
) -> Result<Option<BTreeSet<ConversationId>>, ApiError> {
    let mut behind = BTreeSet::new();
    for mut position in context.store.list_handled_positions(kind).await? {
        for pages_read in 1.. {
            let page = context.sessions.read_commit_log(&position).await?;
            for entry in page.entries {
                if entry.site == *site && entry.kind != CommitKind::PlainMessages {
                    behind.insert(entry.conversation);
                }
            }
            match page.coverage {
                LogCoverage::ReachesEnd => break,
                LogCoverage::HasMore if pages_read < MAX_LOG_PAGES => position = page.end,
                LogCoverage::HasMore | LogCoverage::Outside => return Ok(None),
            }
        }
    }

    behind.extend(context.store.list_conversations_with_cursor(site, subscriber, limit).await?);
    if behind.len() >= limit as usize {
        return Ok(None);
    }
    Ok(Some(behind))
}
