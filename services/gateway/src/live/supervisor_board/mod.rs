//! The supervisors' live board. The gateway collects a site's data once per second for all watchers
//! together. A watcher gets only the agents on its screen, and only when they change.

mod board_loading;
#[cfg(test)]
mod tests;

use super::registry::ReaderConnection;
use super::state::LiveState;
use super::watchers::board_updates::BoardWatcher;
use board_loading::{DayCountsSender, load_board, refresh_day_counts_periodically};
use frontdesk_runtime::with_clone;
use std::sync::Arc;
use std::time::Duration;

/// The first board waits this long for today's counts. Without them it shows zeros.
const FIRST_COUNTS_WAIT: Duration = Duration::from_millis(500);

/// The collecting task ends when nobody watches any more or the gateway stops.
pub(crate) fn start_watching_board(
    live: &Arc<LiveState>,
    reader: &Arc<ReaderConnection>,
    watcher: BoardWatcher,
) {
    if !live.supervisor_boards.add_watcher(reader, watcher) {
        return;
    }

    let state = (live.clone(), reader.principal.site.clone());
    let run = with_clone(&state, |(live, site)| async move {
        let day_counts = DayCountsSender::default();
        let mut first_counts = day_counts.subscribe();
        let updates = async {
            let _ = tokio::time::timeout(FIRST_COUNTS_WAIT, first_counts.changed()).await;
            let load = || load_board(&live, &site, &day_counts);
            live.supervisor_boards.update_until_unwatched(&site, load).await;
        };
        tokio::select! {
            () = live.stopping.cancelled() => {}
            () = updates => {}
            // This branch never completes.
            () = refresh_day_counts_periodically(&live, &site, &day_counts) => {}
        }
    });
    live.tasks.spawn_isolated("gateway.board", run);
}
