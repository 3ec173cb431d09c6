//! Checks searches for conversations and customers. The courier's index answers them.

use crate::api::parse_optional;
use crate::api::{Call, Handlers};
use crate::error::DeskError;
use frontdesk_core::search::{IndexPosition, MAX_FILTER_BYTES, SearchFilter, SearchedState};
use frontdesk_core::tickets::ConversationReference;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, SearchPageRequest, resolve_page_limit};

const DEFAULT_PAGE_LIMIT: u32 = 25;
const MAX_PAGE_LIMIT: u32 = 100;

pub(crate) fn add_handlers(handlers: &mut Handlers) {
    handlers.add(search_conversations);
    handlers.add(list_customers);
    handlers.add(get_customer);
    handlers.add(rebuild_search_index);
}

async fn search_conversations(
    call: Call,
    request: v1::SearchConversationsRequest,
) -> Result<v1::SearchConversationsResponse, DeskError> {
    let page = parse_page(request.page_size, &request.page_token)?;
    Ok(call.courier.search.search_conversations(&call.caller, parse_filter(request)?, page).await?)
}

async fn list_customers(
    call: Call,
    request: v1::ListCustomersRequest,
) -> Result<v1::ListCustomersResponse, DeskError> {
    let page = parse_page(request.page_size, &request.page_token)?;
    let name = check_text("name", request.name)?;
    Ok(call.courier.search.list_customers(&call.caller, name, page).await?)
}

async fn get_customer(
    call: Call,
    request: v1::GetCustomerRequest,
) -> Result<v1::GetCustomerResponse, DeskError> {
    let page = parse_page(request.page_size, &request.page_token)?;
    let visitor = request.visitor_id.parse()?;
    let conversation = parse_optional("conversation_id", &request.conversation_id)?;
    Ok(call.courier.search.read_customer(&call.caller, visitor, conversation, page).await?)
}

async fn rebuild_search_index(
    call: Call,
    _: v1::RebuildSearchIndexRequest,
) -> Result<v1::RebuildSearchIndexResponse, DeskError> {
    call.courier.search.rebuild_search_index(call.site()).await?;
    tracing::info!(site = %call.site(), by = %call.caller.id, "rebuild of the search index requested");
    Ok(v1::RebuildSearchIndexResponse {})
}

fn parse_page(limit: u32, page_token: &str) -> Result<SearchPageRequest, ApiError> {
    Ok(SearchPageRequest {
        limit: resolve_page_limit(limit, DEFAULT_PAGE_LIMIT, MAX_PAGE_LIMIT)?,
        after: parse_optional("page_token", page_token)?.map(IndexPosition),
    })
}

fn parse_filter(request: v1::SearchConversationsRequest) -> Result<SearchFilter, ApiError> {
    let state = match request.state() {
        v1::SearchedState::Unspecified => None,
        v1::SearchedState::Open => Some(SearchedState::Open),
        v1::SearchedState::Waiting => Some(SearchedState::Waiting),
        v1::SearchedState::Assigned => Some(SearchedState::Assigned),
        v1::SearchedState::Parked => Some(SearchedState::Parked),
        v1::SearchedState::Closed => Some(SearchedState::Closed),
    };
    let reference: Option<ConversationReference> = parse_optional("reference", &request.reference)?;
    Ok(SearchFilter {
        text: check_text("text", request.text)?,
        name: check_text("name", request.name)?,
        address: check_text("address", request.address)?,
        tag: check_text("tag", request.tag)?,
        reference: reference.map(|reference| reference.to_string()).unwrap_or_default(),
        agent: parse_optional("agent_id", &request.agent_id)?,
        queue: parse_optional("queue", &request.queue)?,
        state,
        started_from: request.started_from.as_ref().and_then(timestamp_from_proto),
        started_before: request.started_before.as_ref().and_then(timestamp_from_proto),
    })
}

fn check_text(field: &str, text: String) -> Result<String, ApiError> {
    if text.len() > MAX_FILTER_BYTES {
        return Err(ApiError::invalid_field(
            field,
            format!("has at most {MAX_FILTER_BYTES} bytes"),
        ));
    }
    Ok(text)
}
