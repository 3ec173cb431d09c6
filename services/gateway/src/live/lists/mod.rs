//! Pushes lists, counts and alerts.
//!
//! Thousands of agents watch nearly the same lists, so they must not each ask the desk. One task
//! for each watched site keeps a `ListIndex` instead, and runs a round every 400 ms, or earlier for
//! a new request:
//!
//! 1. It reads the changed rows. Every 10 s it also compares 2,000 others, which repairs the index
//!    after a failover. Plain messages write no row, so it compares the journal's heads of the live
//!    chats that shared lists show.
//! 2. It opens a connection's lists again if the account or the site has changed their access.
//! 3. It compares each changed list with the rows that its client has. A client with a full outbox
//!    is skipped, and gets the whole difference in a later round, so it never has a gap.
//! 4. It loads and encodes the missing rows once for all connections, and checks each reader
//!    against the current summary.
//!
//! Shared counts change all the time, and each push is a system call, so a large team gets them
//! only about every 5 s. Nothing here needs to survive a crash, because a new connection begins
//! with a snapshot.
//!
//! A workspace gets the first 500 unresolved rows of a list as pushes, and a hidden tab gets only
//! alerts. It loads other pages itself while they are on the screen. It also corrects the rows with
//! the events of the conversations that it follows, so an agent's own action shows at once
//! (`services/web/src/workspace/inbox/current-rows.ts`).

mod encoded_rows;
mod pushed_alerts;
mod pushed_list;
mod pushed_views;
mod reader_access;
mod round;
mod sent_rows;
mod site_reader;
#[cfg(test)]
mod tests;
mod watcher;

use super::registry::ReaderConnection;
use super::state::LiveState;
use super::watchers::inbox_watches::InboxWatch;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::with_clone;
use site_reader::SiteListReader;
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::sync::Notify;

const MAX_WATCHED_LISTS: usize = 8;
const MAX_WATCHED_ROWS: u32 = 500;

pub(crate) fn start_watching_inbox(
    live: &Arc<LiveState>,
    reader: &Arc<ReaderConnection>,
    request: v1::WatchInbox,
) -> Result<Arc<InboxWatch>, ApiError> {
    check_watched_lists(&request.lists)?;
    let watch = Arc::new(InboxWatch { reader: reader.clone(), request, served: Notify::new() });

    if let Some(has_new_watch) = live.inbox_watches.replace_watch(&watch) {
        let state = (live.clone(), reader.principal.site.clone(), has_new_watch);
        let run = with_clone(&state, |(live, site, has_new_watch)| async move {
            let pushes =
                SiteListReader::new(live.clone(), site).push_until_unwatched(has_new_watch);
            live.stopping.run_until_cancelled(pushes).await;
        });
        live.tasks.spawn_isolated("gateway.inbox", run);
    }
    Ok(watch)
}

fn check_watched_lists(lists: &[v1::WatchedList]) -> Result<(), ApiError> {
    let ids: BTreeSet<_> = lists.iter().map(|list| list.list_id).collect();
    if ids.len() != lists.len() || ids.len() > MAX_WATCHED_LISTS {
        let reason = format!("has at most {MAX_WATCHED_LISTS}, each with its own list_id");
        return Err(ApiError::invalid_field("lists", reason));
    }
    if lists.iter().any(|list| list.size > MAX_WATCHED_ROWS) {
        return Err(ApiError::invalid_field("size", format!("is at most {MAX_WATCHED_ROWS}")));
    }
    Ok(())
}
