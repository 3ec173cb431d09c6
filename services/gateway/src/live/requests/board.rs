//! The live board of a site, which only supervisors may follow, and the changes of its lists.

use super::agent_lookup::parse_name_query;
use super::{RequestResult, finished_with_frame};
use crate::live::connection::ConnectedClient;
use crate::live::supervisor_board::start_watching_inbox;
use crate::live::supervisor_board::{BoardWatcher, start_watching_board};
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
    r: &v1::WatchInbox,
) -> RequestResult {
    client.require_agent_or_supervisor()?;
    if r.enabled {
        start_watching_inbox(&client.shared, &client.reader);
    } else {
        client.shared.inbox_watchers.remove_watcher(&client.reader);
        client.shared.bot_inbox_watchers.remove_watcher(&client.reader);
    }
    Ok(finished_with_frame(Some(Frame::Done(v1::Done {}))))
}
