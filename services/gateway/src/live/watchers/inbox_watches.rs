//! Holds the latest `WatchInbox` of each connection and the deliveries of the couriers, until the
//! task of their site picks them up.

use crate::live::registry::ReaderConnection;
use frontdesk_core::ids::{ConnectionId, ConversationId, SiteId};
use frontdesk_proto::internal::ListDelivery;
use frontdesk_proto::v1;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::Instant;

const MAX_TOUCHED_ROWS: usize = 1_000;
/// A busy courier sends about 30 in a round. Further ones count as lost.
const MAX_WAITING_DELIVERIES: usize = 500;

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
    pub(crate) reader: Arc<ReaderConnection>,
    pub(crate) request: v1::WatchInbox,
    pub(crate) served: Notify,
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
pub(crate) struct SiteWatches {
    pub(crate) current: BTreeMap<ConnectionId, Arc<InboxWatch>>,
    /// The site's task has not seen the current watch of these connections.
    pub(crate) changed: BTreeSet<ConnectionId>,
    /// These have stopped watching since then, so a later watch begins with snapshots.
    pub(crate) ended: BTreeSet<ConnectionId>,
    /// With the time at which each is read again.
    pub(crate) touched_rows: BTreeMap<ConversationId, Instant>,
    pub(crate) deliveries: Vec<ListDelivery>,
    pub(crate) may_have_lost_delivery: bool,
    has_new_watch: Arc<Notify>,
}

impl InboxWatches {
    /// Returns a value if the site has no task yet. The caller must then start it.
    pub(crate) fn replace_watch(&self, watch: &Arc<InboxWatch>) -> Option<Arc<Notify>> {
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

    /// Drops the delivery if the site has no task, because a new one begins by reading the desk.
    pub(crate) fn add_delivery(&self, site: &SiteId, delivery: ListDelivery) {
        self.with_site(site, |watches| {
            if watches.deliveries.len() < MAX_WAITING_DELIVERIES {
                watches.deliveries.push(delivery);
            } else {
                watches.may_have_lost_delivery = true;
            }
        });
    }

    /// Makes the task of each site ask the desk whether it has missed a change.
    pub(crate) fn report_lost_deliveries(&self) {
        self.0.lock().values_mut().for_each(|watches| watches.may_have_lost_delivery = true);
    }

    pub(crate) fn with_site<T: Default>(
        &self,
        site: &SiteId,
        work: impl FnOnce(&mut SiteWatches) -> T,
    ) -> T {
        self.0.lock().get_mut(site).map(work).unwrap_or_default()
    }

    /// After true, the site's task must end.
    pub(crate) fn forget_if_unwatched(&self, site: &SiteId) -> bool {
        let mut sites = self.0.lock();
        let is_unwatched = sites.get(site).is_none_or(|watches| watches.current.is_empty());
        if is_unwatched {
            sites.remove(site);
        }
        is_unwatched
    }
}
