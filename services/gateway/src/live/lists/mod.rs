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

use crate::live::LiveState;
use crate::live::delivery::registry::ReaderConnection;
use frontdesk_core::ids::{ConnectionId, ConversationId, SiteId};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::with_clone;
use parking_lot::Mutex;
use site_reader::SiteListReader;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

const MAX_WATCHED_LISTS: usize = 8;
const MAX_WATCHED_ROWS: u32 = 500;
const MAX_TOUCHED_ROWS: usize = 1_000;
/// The owner of a conversation stores read marks once a second.
const TOUCH_DELAY: Duration = Duration::from_millis(1_500);
/// A poll over HTTP ends with its last reply, so the reply waits this long for the snapshots.
const MAX_SNAPSHOT_WAIT: Duration = Duration::from_secs(3);

/// Whether the request asks for more than `InboxPush`.
pub(crate) fn asks_for_lists(request: &v1::WatchInbox) -> bool {
    request.enabled && (request.views || request.alerts || !request.lists.is_empty())
}

/// The latest `WatchInbox` of a connection.
pub(crate) struct InboxWatch {
    reader: Arc<ReaderConnection>,
    request: v1::WatchInbox,
    served: Notify,
}

impl InboxWatch {
    pub(crate) async fn wait_for_snapshots(&self) {
        let _ = tokio::time::timeout(MAX_SNAPSHOT_WAIT, self.served.notified()).await;
    }
}

/// The watches of all sites. They outlive a panic of a site's task.
#[derive(Default)]
pub(crate) struct InboxWatches(Mutex<BTreeMap<SiteId, SiteWatches>>);

#[derive(Default)]
struct SiteWatches {
    current: BTreeMap<ConnectionId, Arc<InboxWatch>>,
    /// The site's task has not seen the current watch of these connections.
    changed: BTreeSet<ConnectionId>,
    /// These have stopped watching since then, so a later watch begins with snapshots.
    ended: BTreeSet<ConnectionId>,
    /// With the time at which each is read again.
    touched_rows: BTreeMap<ConversationId, Instant>,
    has_new_watch: Arc<Notify>,
}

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

impl InboxWatches {
    /// Returns a value if the site has no task yet. The caller must then start it.
    fn replace_watch(&self, watch: &Arc<InboxWatch>) -> Option<Arc<Notify>> {
        let ReaderConnection { connection_id, principal, .. } = &*watch.reader;
        let mut sites = self.0.lock();
        let is_first = !sites.contains_key(&principal.site);
        let watches = sites.entry(principal.site.clone()).or_default();

        if let Some(replaced) = watches.current.insert(*connection_id, watch.clone()) {
            replaced.served.notify_one();
        }
        // A watch that the task never sees may have turned off a part, which then needs a snapshot.
        if !watches.changed.insert(*connection_id) {
            watches.ended.insert(*connection_id);
        }
        watches.has_new_watch.notify_one();
        is_first.then(|| watches.has_new_watch.clone())
    }

    pub(crate) fn remove_watcher(&self, reader: &ReaderConnection) {
        self.with_site(&reader.principal.site, |watches| {
            if let Some(removed) = watches.current.remove(&reader.connection_id) {
                removed.served.notify_one();
                watches.ended.insert(reader.connection_id);
            }
        });
    }

    /// The reader may have changed something that a row shows without an event, such as a read mark.
    pub(crate) fn touch_row(&self, reader: &ReaderConnection, id: ConversationId) {
        self.with_site(&reader.principal.site, |watches| {
            let is_watcher = watches.current.contains_key(&reader.connection_id);
            if is_watcher && watches.touched_rows.len() < MAX_TOUCHED_ROWS {
                watches.touched_rows.insert(id, Instant::now() + TOUCH_DELAY);
            }
        });
    }

    fn with_site<T: Default>(&self, site: &SiteId, work: impl FnOnce(&mut SiteWatches) -> T) -> T {
        self.0.lock().get_mut(site).map(work).unwrap_or_default()
    }

    /// After true, the site's task must end.
    fn forget_if_unwatched(&self, site: &SiteId) -> bool {
        let mut sites = self.0.lock();
        let is_unwatched = sites.get(site).is_none_or(|watches| watches.current.is_empty());
        if is_unwatched {
            sites.remove(site);
        }
        is_unwatched
    }
}
