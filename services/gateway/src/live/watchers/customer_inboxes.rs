//! Remembers which connections watch their customer's inbox, and passes the owners' rows on to them.
//!
//! A watcher first loads a snapshot. Rows that arrive meanwhile wait for it, and `UnreadTally` drops
//! whatever is older than what the client has. So the order of the journal's answer and the bus does
//! not matter, as long as the owners know of the watcher before the journal is read.
//!
//! A buyer watches under her id on the platform, and gets the rows of all her sites. A row of a site that
//! her last snapshot did not know is never passed on. It causes a new snapshot, which shows whether she
//! has begun to write there, or whether a stranger has written to her.

use crate::live::frames::codec;
use crate::live::frames::outbox::FrameDurability;
use crate::live::registry::ReaderConnection;
use frontdesk_conversation::customer_inbox::{InboxCount, InboxWatchList, UnreadTally};
use frontdesk_core::ids::{ConversationId, NodeId, Seq, SiteId, VisitorId};
use frontdesk_core::visitor_ids::buyer_of_visitor;
use frontdesk_desk_rpc::buyer_inbox::BuyersSites;
use frontdesk_desk_rpc::desk::BuyersSite;
use frontdesk_proto::v1::{self, server_frame::Frame};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::Notify;

/// `None` if the conversation has left the inbox.
type ChangedRow = Option<v1::CustomerInboxRow>;

#[derive(Default)]
pub(crate) struct CustomerInboxes {
    table: Mutex<WatcherTable>,
    /// Some watcher needs a new snapshot.
    pub(crate) reload_due: Notify,
}

#[derive(Default)]
struct WatcherTable {
    by_visitor: BTreeMap<VisitorId, Vec<InboxWatcher>>,
    /// Numbers the lists for the owners, and the loads of snapshots.
    last_number: u64,
    /// The next list marks every watcher as stale. A move reports a loss for each of its shards.
    has_lost_rows: bool,
}

type WaitingRows = BTreeMap<ConversationId, (SiteId, ChangedRow)>;

struct InboxWatcher {
    reader: Arc<ReaderConnection>,
    page_size: u32,
    tally: UnreadTally,
    /// Only for a buyer.
    sites: BuyersSites,
    /// The number of the running load, and the rows that wait for it.
    load: Option<(u64, WaitingRows)>,
    /// It may have missed a row since its last load began.
    is_stale: bool,
    /// No reload replaces the first load, because the client's request waits for that snapshot.
    has_snapshot: bool,
    /// A snapshot does not name these, so its tally would let an overtaken row bring one back.
    removed_ids: BTreeSet<ConversationId>,
}

/// One attempt to load a watcher's snapshot. A later one makes it void.
pub(crate) struct SnapshotLoad {
    pub(crate) reader: Arc<ReaderConnection>,
    pub(crate) page_size: u32,
    pub(crate) number: u64,
}

#[derive(Default)]
pub(crate) struct LoadedInbox {
    pub(crate) page: v1::CustomerInbox,
    pub(crate) tally: UnreadTally,
    /// Only for a buyer.
    pub(crate) sites: BuyersSites,
}

pub(crate) fn name_site_in_row(row: &mut v1::CustomerInboxRow, site: &BuyersSite) {
    row.site_key.clone_from(&site.key);
    row.site_title.clone_from(&site.title);
}

pub(crate) fn visitor_of(reader: &ReaderConnection) -> VisitorId {
    VisitorId::from_uuid(reader.principal.id)
}

impl CustomerInboxes {
    /// Replaces an earlier watch of the connection.
    pub(crate) fn add_watcher(
        &self,
        reader: &Arc<ReaderConnection>,
        page_size: u32,
    ) -> SnapshotLoad {
        self.remove_watcher(reader);
        let mut watcher = InboxWatcher {
            reader: reader.clone(),
            page_size,
            tally: UnreadTally::default(),
            sites: BuyersSites::new(),
            load: None,
            is_stale: false,
            has_snapshot: false,
            removed_ids: BTreeSet::new(),
        };

        let mut table = self.table.lock();
        let load = watcher.begin_load(table.next_number());
        table.by_visitor.entry(visitor_of(reader)).or_default().push(watcher);
        load
    }

    pub(crate) fn remove_watcher(&self, reader: &ReaderConnection) {
        let mut table = self.table.lock();
        let Some(watchers) = table.by_visitor.get_mut(&visitor_of(reader)) else { return };
        watchers.retain(|watcher| watcher.reader.connection_id != reader.connection_id);
        if watchers.is_empty() {
            table.by_visitor.remove(&visitor_of(reader));
        }
    }

    pub(crate) fn deliver_row(
        &self,
        site: &SiteId,
        visitor: VisitorId,
        id: ConversationId,
        row: &ChangedRow,
    ) {
        let mut table = self.table.lock();
        let watchers = table.by_visitor.get_mut(&visitor).into_iter().flatten();
        for watcher in watchers.filter(|watcher| watcher.reader.principal.site == *site) {
            watcher.take_row(site, id, row.clone());
        }

        let Some(buyer) = buyer_of_visitor(site, visitor) else { return };
        let watchers = table.by_visitor.get_mut(&buyer).into_iter().flatten();
        for watcher in watchers.filter(|watcher| watcher.reader.principal.site.is_platform()) {
            watcher.take_row(site, id, row.clone());
            if watcher.is_stale {
                self.reload_due.notify_one();
            }
        }
    }

    /// Sends the snapshot, and then the rows that have waited for it.
    pub(crate) fn finish_load(&self, load: &SnapshotLoad, loaded: LoadedInbox) {
        let LoadedInbox { page, tally, sites } = loaded;
        let mut table = self.table.lock();
        let Some(watcher) = table.find_watcher(load) else { return };
        watcher.tally = tally;
        watcher.sites = sites;
        watcher.has_snapshot = true;
        // A key gets its old id again once retention has deleted the erased conversation.
        for id in page.rows.iter().filter_map(|row| row.conversation_id.parse().ok()) {
            watcher.removed_ids.remove::<ConversationId>(&id);
        }
        watcher.push(v1::CustomerInbox { is_snapshot: true, ..page });
        watcher.end_load();

        if watcher.is_stale {
            self.reload_due.notify_one();
        }
    }

    /// The watcher goes on with what it has, until a later load succeeds.
    pub(crate) fn abandon_load(&self, load: &SnapshotLoad) {
        if let Some(watcher) = self.table.lock().find_watcher(load) {
            watcher.is_stale = true;
            watcher.end_load();
        }
        self.reload_due.notify_one();
    }

    /// Some owner may not know of the watcher, so it loads again after this load.
    pub(crate) fn report_unregistered(&self, load: &SnapshotLoad) {
        if let Some(watcher) = self.table.lock().find_watcher(load) {
            watcher.is_stale = true;
        }
    }

    /// Any owner may have had a row for any watcher, so all of them load again.
    pub(crate) fn report_lost_rows(&self) {
        let mut table = self.table.lock();
        if !table.by_visitor.is_empty() {
            table.has_lost_rows = true;
            self.reload_due.notify_one();
        }
    }

    /// The list for the owners, and the connections that must load again once they have it.
    pub(crate) fn build_complete_list(
        &self,
        gateway: &NodeId,
    ) -> (InboxWatchList, Vec<Arc<ReaderConnection>>) {
        let mut table = self.table.lock();
        let list = InboxWatchList {
            gateway: gateway.clone(),
            number: table.next_number(),
            visitors: table.by_visitor.keys().copied().collect(),
            is_complete: true,
        };

        let has_lost_rows = std::mem::take(&mut table.has_lost_rows);
        let mut stale = Vec::new();
        for watcher in table.by_visitor.values_mut().flatten() {
            watcher.is_stale |= has_lost_rows;
            if watcher.is_stale && watcher.has_snapshot {
                watcher.is_stale = false;
                stale.push(watcher.reader.clone());
            }
        }
        (list, stale)
    }

    /// `None` if the connection no longer watches, or has begun a new watch meanwhile.
    pub(crate) fn begin_reload(&self, reader: &ReaderConnection) -> Option<SnapshotLoad> {
        let mut table = self.table.lock();
        let number = table.next_number();
        let mut watchers = table.by_visitor.get_mut(&visitor_of(reader))?.iter_mut();
        let watcher = watchers.find(|watcher| {
            watcher.reader.connection_id == reader.connection_id && watcher.has_snapshot
        })?;
        Some(watcher.begin_load(number))
    }
}

impl WatcherTable {
    fn next_number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }

    fn find_watcher(&mut self, load: &SnapshotLoad) -> Option<&mut InboxWatcher> {
        let mut watchers = self.by_visitor.get_mut(&visitor_of(&load.reader))?.iter_mut();
        watchers
            .find(|watcher| watcher.load.as_ref().is_some_and(|(number, _)| *number == load.number))
    }
}

impl InboxWatcher {
    fn begin_load(&mut self, number: u64) -> SnapshotLoad {
        self.load.get_or_insert_default().0 = number;
        SnapshotLoad { reader: self.reader.clone(), page_size: self.page_size, number }
    }

    fn end_load(&mut self) {
        let (_, waiting_rows) = self.load.take().unwrap_or_default();
        for (id, (site, row)) in waiting_rows {
            self.take_row(&site, id, row);
        }
    }

    fn take_row(&mut self, site: &SiteId, id: ConversationId, mut row: ChangedRow) {
        let count = count_of_row(id, &row);
        if let Some((_, waiting_rows)) = &mut self.load {
            let is_newest = waiting_rows
                .get(&id)
                .is_none_or(|(_, known)| count.is_newer_than(count_of_row(id, known)));
            if is_newest {
                waiting_rows.insert(id, (site.clone(), row));
            }
            return;
        }
        if *site != self.reader.principal.site {
            let Some(site) = self.sites.get(site) else {
                self.is_stale |= row.is_some();
                return;
            };
            row.iter_mut().for_each(|row| name_site_in_row(row, site));
        }

        let is_overtaken = row.is_some() && self.removed_ids.contains(&id);
        if is_overtaken || !self.tally.update(count) {
            return;
        }
        if row.is_none() {
            self.removed_ids.insert(id);
        }

        let removed_ids = Vec::from_iter(row.is_none().then(|| id.to_string()));
        let rows = Vec::from_iter(row);
        self.push(v1::CustomerInbox {
            rows,
            removed_ids,
            unread_total: self.tally.total(),
            ..Default::default()
        });
    }

    /// A client that reads too slowly is disconnected, and gets a snapshot when it returns.
    fn push(&self, inbox: v1::CustomerInbox) {
        let outbox = &self.reader.outbox;
        let frame = codec::build_push_frame(Frame::CustomerInbox(inbox));
        outbox.push_frame(&codec::encode_frame(outbox.format(), &frame), FrameDurability::Durable);
    }
}

fn count_of_row(conversation: ConversationId, row: &ChangedRow) -> InboxCount {
    row.as_ref().map_or(InboxCount::of_removed(conversation), |row| InboxCount {
        conversation,
        head_seq: Seq::new(row.head_seq),
        read_seq: Seq::new(row.read_seq),
        unread: row.unread_count,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::new_reader;
    use frontdesk_core::principal::UserRole;
    use prost::Message as _;
    use uuid::Uuid;

    fn start_watching() -> (CustomerInboxes, SnapshotLoad) {
        let inboxes = CustomerInboxes::default();
        let load = inboxes.add_watcher(&new_reader(UserRole::Visitor, Uuid::from_u128(1)), 50);
        (inboxes, load)
    }

    fn finish_with_empty_inbox(inboxes: &CustomerInboxes, load: &SnapshotLoad) {
        inboxes.finish_load(load, LoadedInbox::default());
    }

    fn begin_due_reloads(inboxes: &CustomerInboxes) -> Vec<SnapshotLoad> {
        let (_, stale) = inboxes.build_complete_list(&"gateway".parse().unwrap());
        stale.iter().filter_map(|reader| inboxes.begin_reload(reader)).collect()
    }

    fn take_pushes(reader: &ReaderConnection) -> Vec<v1::CustomerInbox> {
        let mut batch = Vec::new();
        reader.outbox.take_batch(&mut batch);
        let frames = v1::ServerBatch::decode(&*batch).unwrap().frames;
        let read_push = |frame: v1::ServerFrame| match frame.frame {
            Some(Frame::CustomerInbox(push)) => push,
            other => panic!("unexpected frame: {other:?}"),
        };
        frames.into_iter().map(read_push).collect()
    }

    #[test]
    fn loss_during_the_first_load_waits_for_its_snapshot() {
        let (inboxes, first) = start_watching();
        inboxes.report_lost_rows();
        assert!(begin_due_reloads(&inboxes).is_empty());

        finish_with_empty_inbox(&inboxes, &first);

        assert!(take_pushes(&first.reader)[0].is_snapshot);
        assert_eq!(begin_due_reloads(&inboxes).len(), 1);
    }

    #[test]
    fn overtaken_row_does_not_bring_an_erased_conversation_back() {
        let (inboxes, first) = start_watching();
        finish_with_empty_inbox(&inboxes, &first);
        let reader = &first.reader;
        let id = ConversationId::from_uuid(Uuid::from_u128(2));
        let deliver =
            |row| inboxes.deliver_row(&reader.principal.site, visitor_of(reader), id, &row);

        // The removal reveals the gap, so a snapshot comes between it and the overtaken row.
        deliver(None);
        inboxes.report_lost_rows();
        finish_with_empty_inbox(&inboxes, &begin_due_reloads(&inboxes)[0]);
        assert_eq!(take_pushes(reader).len(), 3);
        deliver(Some(v1::CustomerInboxRow { head_seq: 5, unread_count: 1, ..Default::default() }));

        assert_eq!(take_pushes(reader), []);
    }
}
