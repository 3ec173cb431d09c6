//! The requests for a visitor's own inbox.

use super::execution::{RequestExecution, RequestResult, finished_with_frame};
use crate::live::client::ConnectedClient;
use crate::live::customer_inbox::{begin_watching, load_page, parse_page_token};
use frontdesk_core::format::DataFormat;
use frontdesk_desk_rpc::desk_api::resolve_page_limit;
use frontdesk_proto::v1::{self, server_frame::Frame};
use frontdesk_rpc::{ApiError, check_format_is_active};
use std::sync::Arc;

const DEFAULT_PAGE_ROWS: u32 = 50;
const MAX_PAGE_ROWS: u32 = 100;

pub(super) fn set_watching(
    client: &Arc<ConnectedClient>,
    r: v1::WatchCustomerInbox,
) -> RequestResult {
    let page_size = admit_request(client, r.page_size)?;
    if !r.enabled {
        client.shared.customer_inboxes.remove_watcher(&client.reader);
        return Ok(finished_with_frame(Some(Frame::Done(v1::Done {}))));
    }

    let client = client.clone();
    // In order, because each load reads all conversations of the visitor.
    Ok(RequestExecution::ordered(async move {
        begin_watching(&client.shared, &client.reader, page_size).await?;
        Ok(Some(Frame::Done(v1::Done {})))
    }))
}

pub(super) fn list_page(client: &Arc<ConnectedClient>, r: &v1::ListCustomerInbox) -> RequestResult {
    let page_size = admit_request(client, r.page_size)?;
    let after = parse_page_token(&r.page_token)?;
    let client = client.clone();
    Ok(RequestExecution::ordered(async move {
        let loaded = load_page(&client.shared, &client.reader, after, page_size).await?;
        Ok(Some(Frame::CustomerInbox(loaded.page)))
    }))
}

/// Returns the size of the page.
fn admit_request(client: &ConnectedClient, page_size: u32) -> Result<u32, ApiError> {
    client.require_visitor()?;
    check_format_is_active(DataFormat::SECOND)?;
    resolve_page_limit(page_size, DEFAULT_PAGE_ROWS, MAX_PAGE_ROWS)
}
