//! Loads a customer's inbox for her connections, and loads it again whenever a row may have been lost.
//!
//! The inbox is one subscription, however many conversations it has. The gateway names its watched
//! visitors to every process of `sessions`, whose shards then publish each changed row to it. A row can
//! get lost on the bus, or with an owner that dies after its commit. Both cases already start a
//! recovery for events, and that also asks for new snapshots here.

use super::registry::ReaderConnection;
use super::state::LiveState;
use super::watchers::customer_inboxes::{LoadedInbox, SnapshotLoad, name_site_in_row, visitor_of};
use frontdesk_conversation::customer_inbox::{InboxPosition, InboxWatchList};
use frontdesk_conversation_proto::summary_to_inbox_row;
use frontdesk_conversation_rpc::api::customer_inbox::load_customer_inbox;
use frontdesk_core::time::Timestamp;
use frontdesk_desk_rpc::buyer_inbox::{BuyersSites, load_buyer_inbox};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_telemetry::WorkCause;
use futures::stream::{StreamExt as _, iter};
use prost::Message as _;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// JSON can take six times as much, and must still fit the outbox.
const MAX_PAGE_BYTES: usize = 256 * 1024;
/// The owners publish for a customer who has left until the next complete list.
const LIST_INTERVAL: Duration = Duration::from_secs(30);
/// Overload is a common cause of a loss, so the reloads are few at a time, and their rounds pause.
const MAX_PARALLEL_RELOADS: usize = 8;
const ROUND_PAUSE: Duration = Duration::from_secs(1);

pub(super) async fn load_page(
    shared: &LiveState,
    reader: &ReaderConnection,
    after: Option<InboxPosition>,
    page_size: u32,
) -> Result<LoadedInbox, ApiError> {
    let site = &reader.principal.site;
    let visitor = visitor_of(reader);
    let sessions = &*shared.deps.sessions;
    let (inbox, sites) = if site.is_platform() {
        load_buyer_inbox((&*shared.deps.desk, sessions), visitor, after, page_size).await?
    } else {
        (load_customer_inbox(sessions, site, visitor, after, page_size).await?, BuyersSites::new())
    };

    let mut rows = Vec::new();
    let mut bytes = 0;
    for summary in &inbox.summaries {
        if bytes > MAX_PAGE_BYTES {
            break;
        }
        let mut row = summary_to_inbox_row(summary);
        if let Some(site) = sites.get(&summary.site) {
            name_site_in_row(&mut row, site);
        }
        bytes += row.encoded_len();
        rows.push(row);
    }

    let has_more = inbox.has_more || rows.len() < inbox.summaries.len();
    let last = if has_more { inbox.summaries[..rows.len()].last() } else { None };
    let page = v1::CustomerInbox {
        rows,
        unread_total: inbox.tally.total(),
        next_page_token: last
            .map(|last| write_page_token(last.inbox_position()))
            .unwrap_or_default(),
        ..Default::default()
    };
    Ok(LoadedInbox { page, tally: inbox.tally, sites })
}

fn write_page_token(position: InboxPosition) -> String {
    format!("{}_{}", position.sorted_at.as_millis(), position.conversation)
}

/// `None` for the first page.
pub(super) fn parse_page_token(token: &str) -> Result<Option<InboxPosition>, ApiError> {
    let parse = || {
        let (millis, id) = token.split_once('_')?;
        let sorted_at = Timestamp::from_millis(millis.parse::<i64>().ok()?.try_into().ok()?);
        Some(InboxPosition { sorted_at, conversation: id.parse().ok()? })
    };
    if token.is_empty() {
        return Ok(None);
    }
    parse().map(Some).ok_or_else(|| ApiError::invalid_field("page_token", "is not valid"))
}

/// Returns once the connection has its first snapshot. After an error it does not watch.
pub(super) async fn begin_watching(
    shared: &LiveState,
    reader: &Arc<ReaderConnection>,
    page_size: u32,
) -> Result<(), ApiError> {
    let inboxes = &shared.customer_inboxes;
    let load = inboxes.add_watcher(reader, page_size);
    let list = InboxWatchList {
        gateway: shared.deps.node_id.clone(),
        number: load.number,
        visitors: vec![visitor_of(reader)],
        is_complete: false,
    };
    // One dead process must not keep everybody's inbox from opening.
    if shared.deps.sessions.watch_customer_inboxes(&list).await.is_err() {
        inboxes.report_unregistered(&load);
    }

    send_snapshot(shared, &load).await.inspect_err(|_| inboxes.remove_watcher(reader))
}

async fn send_snapshot(shared: &LiveState, load: &SnapshotLoad) -> Result<(), ApiError> {
    let loaded = load_page(shared, &load.reader, None, load.page_size).await?;
    shared.customer_inboxes.finish_load(load, loaded);
    Ok(())
}

/// Runs until the gateway stops, and makes no call while nobody has watched since its last list.
pub(super) async fn keep_inboxes_current(shared: Arc<LiveState>) {
    let inboxes = &shared.customer_inboxes;
    let rounds = async {
        // A restart may have interrupted a round.
        inboxes.report_lost_rows();
        let mut expected_number = 1;
        loop {
            let woken = tokio::time::timeout(LIST_INTERVAL, inboxes.reload_due.notified()).await;
            let cause = if woken.is_ok() { WorkCause::current() } else { WorkCause::Periodic };
            let (list, stale) = inboxes.build_complete_list(&shared.deps.node_id);
            let is_known_as_empty = list.visitors.is_empty() && list.number == expected_number;
            if is_known_as_empty {
                expected_number = list.number + 1;
                continue;
            }

            let registration = shared.deps.sessions.watch_customer_inboxes(&list);
            let is_registered = cause.apply_to(registration).await.is_ok();
            if is_registered && list.visitors.is_empty() {
                expected_number = list.number + 1;
            }
            let reloads = iter(stale).map(|reader| reload_inbox(&shared, reader, is_registered));
            reloads.buffer_unordered(MAX_PARALLEL_RELOADS).count().await;
            sleep(ROUND_PAUSE).await;
        }
    };
    shared.stopping.run_until_cancelled(rounds).await;
}

async fn reload_inbox(shared: &LiveState, reader: Arc<ReaderConnection>, is_registered: bool) {
    let inboxes = &shared.customer_inboxes;
    let Some(load) = inboxes.begin_reload(&reader) else { return };
    if !is_registered || send_snapshot(shared, &load).await.is_err() {
        inboxes.abandon_load(&load);
    }
}
