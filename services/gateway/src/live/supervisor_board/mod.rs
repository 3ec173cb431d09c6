//! The supervisors' live board. The gateway collects a site's data once per second for all watchers
//! together, and not at all without watchers. A slow watcher only misses boards: a board is sent to
//! a connection only when its outbox is nearly empty. `InboxPush` is sent in the same way.

mod board_content;
mod board_loading;
mod board_updates;
#[cfg(test)]
mod tests;

use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::live::LiveState;
use crate::live::delivery::registry::ReaderConnection;
use board_loading::DayCountsSender;
use board_updates::BoardUpdater;
use frontdesk_core::ids::{ConnectionId, SiteId};
use frontdesk_proto::v1::server_frame::Frame;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::with_clone;
use futures::TryFutureExt as _;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::hash::{DefaultHasher, Hasher as _};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Notify;

/// The first board waits this long for today's counts. Without them it shows zeros.
const FIRST_COUNTS_WAIT: Duration = Duration::from_millis(500);

/// The watchers of each site's board. Bounded by the number of connections.
#[derive(Default)]
pub(crate) struct BoardWatchers {
    sites: Mutex<HashMap<SiteId, SiteWatchers>>,
}

/// A site with at least one watcher.
#[derive(Default)]
struct SiteWatchers {
    watchers: Vec<BoardWatcher>,
    /// Notified when a watcher joins and when the last one leaves.
    watchers_changed: Arc<Notify>,
}

struct BoardWatcher {
    reader: Arc<ReaderConnection>,
    /// The number of the last board that the watcher was sent.
    last_sent_board: u64,
}

pub(crate) fn start_watching_inbox(shared: &Arc<LiveState>, reader: &Arc<ReaderConnection>) {
    let is_bot = reader.principal.is_bot;
    let watchers = if is_bot { &shared.bot_inbox_watchers } else { &shared.inbox_watchers };
    let Some(watchers_changed) = watchers.add_watcher(reader) else { return };

    let state = (shared.clone(), reader.principal.site.clone(), watchers_changed);
    let run = with_clone(&state, move |(live, site, watchers_changed)| async move {
        let load = || load_inbox_push(&live, &site, is_bot);
        let watchers = if is_bot { &live.bot_inbox_watchers } else { &live.inbox_watchers };
        let updater = BoardUpdater::new(watchers, &site, &watchers_changed);
        let updates = updater.update_until_unwatched(load, &live.metrics);
        live.stopping.run_until_cancelled(updates).await;
    });
    shared.tasks.spawn_isolated("gateway.inbox", run);
}

async fn load_inbox_push(live: &LiveState, site: &SiteId, is_bot: bool) -> Result<Frame, ApiError> {
    let change = live.deps.desk.read_last_inbox_change(site);
    let mut push = with_deadline(CALL_DEADLINE, "desk", change).await?;
    if is_bot {
        push.feature_revisions.clear();
    }

    let site = live.deps.load_site(site).await?;
    let titles: Vec<_> = site.queues.iter().map(|queue| (&queue.id, &queue.title)).collect();
    let cards: Vec<_> = site.active_customer_cards().map(|card| (&card.id, &card.title)).collect();
    let mut hasher = DefaultHasher::new();
    hasher.write(
        format!("{:?}", (titles, cards, &site.tickets.priorities, &site.tickets.fields)).as_bytes(),
    );
    hasher.write_usize(site.scorecards.len());
    push.definitions_tag = format!("{:x}", hasher.finish());
    Ok(Frame::Inbox(push))
}

impl BoardWatchers {
    /// Adds a watcher of its site's board. The collecting task ends when nobody watches any more or
    /// the gateway stops.
    pub(crate) fn start_watching(&self, shared: &Arc<LiveState>, reader: &Arc<ReaderConnection>) {
        let site = &reader.principal.site;
        if let Some(watchers_changed) = self.add_watcher(reader) {
            let state = (shared.clone(), site.clone(), watchers_changed);
            let run = with_clone(&state, |(gateway_state, site, watchers_changed)| async move {
                let day_counts = DayCountsSender::default();
                let load_board = || {
                    board_loading::load_board(&gateway_state, &site, &day_counts)
                        .map_ok(Frame::Board)
                };
                let updater =
                    BoardUpdater::new(&gateway_state.supervisor_boards, &site, &watchers_changed);
                let mut first_counts = day_counts.subscribe();
                let updates = async {
                    let _ = tokio::time::timeout(FIRST_COUNTS_WAIT, first_counts.changed()).await;
                    updater.update_until_unwatched(load_board, &gateway_state.metrics).await;
                };
                tokio::select! {
                    () = gateway_state.stopping.cancelled() => {}
                    () = updates => {}
                    // This branch never completes.
                    () = board_loading::refresh_day_counts_periodically(&gateway_state, &site, &day_counts) => {}
                }
            });
            shared.tasks.spawn_isolated("gateway.board", run);
        }
    }

    /// Adds a watcher. Returns a value when it is the first one; the caller must then start the
    /// collecting task.
    fn add_watcher(&self, reader: &Arc<ReaderConnection>) -> Option<Arc<Notify>> {
        let mut sites = self.sites.lock();
        let is_first = !sites.contains_key(&reader.principal.site);
        let watched = sites.entry(reader.principal.site.clone()).or_default();
        if watched.watchers.iter().all(|w| w.reader.connection_id != reader.connection_id) {
            watched.watchers.push(BoardWatcher { reader: reader.clone(), last_sent_board: 0 });
        }
        watched.watchers_changed.notify_one();
        is_first.then(|| watched.watchers_changed.clone())
    }

    /// Removes a watcher. Does nothing when the reader does not watch.
    pub(crate) fn remove_watcher(&self, reader: &ReaderConnection) {
        let mut sites = self.sites.lock();
        if let Some(watched) = sites.get_mut(&reader.principal.site) {
            watched.watchers.retain(|w| w.reader.connection_id != reader.connection_id);
            watched.watchers_changed.notify_one();
        }
    }

    /// Whether anybody still watches. If not, the collecting task must end.
    fn has_watchers(&self, site: &SiteId) -> bool {
        let mut sites = self.sites.lock();
        let watched = sites.get(site).is_some_and(|watched| !watched.watchers.is_empty());
        if !watched {
            sites.remove(site);
        }
        watched
    }

    /// The watchers that have not been sent this board.
    fn watchers_without_board(
        &self,
        site: &SiteId,
        board_number: u64,
    ) -> Vec<Arc<ReaderConnection>> {
        let sites = self.sites.lock();
        let watchers = sites.get(site).into_iter().flat_map(|watched| &watched.watchers);
        watchers.filter(|w| w.last_sent_board < board_number).map(|w| w.reader.clone()).collect()
    }

    /// Records that a watcher was sent this board.
    fn mark_board_sent(&self, site: &SiteId, connection_id: ConnectionId, board_number: u64) {
        let mut sites = self.sites.lock();
        let mut watchers = sites.get_mut(site).into_iter().flat_map(|w| &mut w.watchers);
        if let Some(watcher) = watchers.find(|w| w.reader.connection_id == connection_id) {
            watcher.last_sent_board = watcher.last_sent_board.max(board_number);
        }
    }
}
