//! Pushes lists, counts and alerts.
//!
//! Thousands of agents watch nearly the same lists, so they must not each ask the desk. One task
//! for each watched site keeps a `ListIndex` instead. It loads the index from the desk once, and
//! from then on the couriers send it each commit of rows over the bus.
//!
//! Several couriers write the rows of a site, but each commit locks and advances the site's clock.
//! A delivery names the clock before and after its commit, so the deliveries form one chain. An
//! index that is at 7 applies "7 to 9" and ignores a late "5 to 7". If it gets "9 to 12" instead, a
//! commit is missing, and it reads the changes after 7 from the desk. A courier that crashes before
//! its publish is found in the same way, because its successor writes the rows again. A lost last
//! delivery leaves no gap in the chain, so the task also asks the desk after the bus has reported a
//! loss. The desk announces its own changes, such as a saved view, through the change feed. Once a
//! minute an audit compares up to 12,000 rows, which repairs the index after a failover.
//!
//! The task runs a round every 400 ms, or earlier for a new request:
//!
//! 1. It applies the deliveries that have arrived. Plain messages write no row, so the couriers
//!    send the heads of their chats once a second. These outdate the rows that shared lists show.
//! 2. It opens a connection's lists again if the account or the site has changed their access.
//! 3. It compares each changed list with the rows that its client has. A client with a full outbox
//!    is skipped, and gets the whole difference in a later round, so it never has a gap.
//! 4. It encodes the missing rows once for all connections, and checks each reader against the
//!    summary that the row shows. A delivery usually brings this content. But a courier may be
//!    late, and the conversation erased by now, so the content counts only for a second after its
//!    last event, and never for a snapshot. The round loads all other content from the desk.
//!
//! A colleague's read mark and a customer's new name change no row, and nobody sends them. The task
//! therefore loads the shown content again, for at most about three connections each second.
//!
//! Shared counts change all the time, and each push is a system call, so a large team gets them
//! only about every 5 s. Nothing here needs to survive a crash, because a new connection begins
//! with a snapshot.
//!
//! A workspace gets the first 500 unresolved rows of a list as pushes, and a hidden tab gets only
//! alerts. It loads other pages itself while they are on the screen. It also corrects the rows with
//! the events of the conversations that it follows, so an agent's own action shows at once
//! (`services/web/src/workspace/conversations/inbox/current-rows.ts`).

mod deliveries;
#[cfg(test)]
mod delivery_tests;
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
