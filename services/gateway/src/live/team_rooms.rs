//! Loads the changes of a site's rooms while somebody watches them. A bot gets none of them.

use super::registry::ReaderConnection;
use super::state::LiveState;
use super::watchers::room_updates::{RoomWatcher, SiteRooms};
use frontdesk_core::ids::SiteId;
use frontdesk_rpc::ApiError;
use frontdesk_runtime::with_clone;
use std::sync::Arc;
use std::sync::atomic::Ordering;

pub(crate) fn start_watching_rooms(live: &Arc<LiveState>, reader: &Arc<ReaderConnection>) {
    let Some(agent) = reader.principal.agent_id() else { return };
    let watcher = RoomWatcher::new(agent, reader.principal.role);
    if reader.principal.is_bot || !live.rooms.add_watcher(reader, watcher) {
        return;
    }

    let state = (live.clone(), reader.principal.site.clone());
    let run = with_clone(&state, |(live, site)| async move {
        let updates = live.rooms.update_until_unwatched(&site, || load_rooms(&live, &site));
        live.stopping.run_until_cancelled(updates).await;
    });
    live.tasks.spawn_isolated("gateway.rooms", run);
}

async fn load_rooms(live: &LiveState, site: &SiteId) -> Result<Arc<SiteRooms>, ApiError> {
    let known = match live.rooms.latest_state(site) {
        Some(known) if !known.is_outdated.load(Ordering::Relaxed) => return Ok(known),
        known => known.unwrap_or_default(),
    };

    let changes = live.deps.desk.read_room_changes(site, known.revision).await?;
    Ok(Arc::new(known.with_changes(changes)))
}
