//! The live board of a site, which only supervisors may follow, and the changes of its lists.

use super::agent_lookup::parse_name_query;
use super::execution::{RequestExecution, RequestResult, finished_with_frame};
use crate::live::client::ConnectedClient;
use crate::live::lists::start_watching_inbox;
use crate::live::supervisor_board::start_watching_board;
use crate::live::team_rooms::start_watching_rooms;
use crate::live::watchers::board_updates::BoardWatcher;
use frontdesk_proto::v1::{self, server_frame::Frame};
use std::sync::Arc;

/// Starts or stops following the board.
pub(super) fn set_board_watching(
    client: &Arc<ConnectedClient>,
    r: &v1::WatchBoard,
) -> RequestResult {
    client.require_supervisor()?;
    if r.enabled {
        let watcher = BoardWatcher::new(parse_name_query(&r.query)?, r.agent_limit);
        start_watching_board(&client.shared, &client.reader, watcher);
    } else {
        client.shared.supervisor_boards.remove_watcher(&client.reader);
    }
    Ok(finished_with_frame(Some(Frame::Done(v1::Done {}))))
}

pub(super) fn set_inbox_watching(
    client: &Arc<ConnectedClient>,
    r: v1::WatchInbox,
) -> RequestResult {
    client.require_agent_or_supervisor()?;
    if !r.enabled {
        client.shared.inbox_watches.remove_watcher(&client.reader);
        client.shared.rooms.remove_watcher(&client.reader);
        return Ok(finished_with_frame(Some(Frame::Done(v1::Done {}))));
    }

    let watch = start_watching_inbox(&client.shared, &client.reader, r)?;
    start_watching_rooms(&client.shared, &client.reader);
    Ok(RequestExecution::Concurrent(Box::pin(async move {
        watch.wait_for_snapshots().await;
        Ok(Some(Frame::Done(v1::Done {})))
    })))
}
