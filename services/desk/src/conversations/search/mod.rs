//! Checks searches for conversations. The courier's index answers them. The audit log
//! gets the ids of the results. It must never get the searched words, which may be personal data.

use crate::customers::records::{DEFAULT_PAGE_LIMIT, MAX_PAGE_LIMIT, load_customer_view};
use crate::shared::api::{ApiCall, FeatureHandlers, parse_optional};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::shared::validate::check_filter_text;
use frontdesk_conversation::tickets::ConversationReference;
use frontdesk_desk_core::conversations::search::{IndexPosition, SearchFilter, SearchedState};
use frontdesk_desk_rpc::desk_api::resolve_page_limit;
use frontdesk_desk_rpc::search::SearchPageRequest;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use serde_json::{Value, json};

pub(crate) const FEATURE: Feature =
    Feature { tables: FeatureTables::NONE, handlers: &[add_handlers], jobs: &[] };

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(search_conversations);
    handlers.add(rebuild_indexes);
}

async fn search_conversations(
    call: ApiCall,
    request: v1::SearchConversationsRequest,
) -> Result<v1::SearchConversationsResponse, DeskError> {
    let page = parse_page(request.page_size, &request.page_token)?;
    let customer_id = request.customer_id.clone();
    let mut filter = parse_filter(request)?;
    if !customer_id.is_empty() {
        let view = load_customer_view(&call, &customer_id).await?;
        let record = view.shown_record();
        // A claimed or reassigned address would list the conversations of another person.
        let site = call.site();
        let never_released = record
            .verified_addresses()
            .filter(|own| record.visitor_of_address(site, own) == own.visitor_id(site));
        let addresses = never_released.map(|own| own.as_str().to_owned()).collect();
        filter.customer = Some((record.visitors.iter().copied().collect(), addresses));
    }

    let found = call.courier.search.search_conversations(&call.caller, filter, page).await?;
    // The workspace asks for the customer of each chat that an agent accepts.
    let caller = call.caller.id.to_string();
    let is_own =
        |hit: &v1::SearchHit| hit.last_agent.as_ref().is_some_and(|agent| agent.id == caller);
    if customer_id.is_empty() || !found.hits.iter().all(is_own) {
        call.audit(call.site(), audit_details_of_hits(&found.hits)).await?;
    }
    Ok(found)
}

fn audit_details_of_hits(hits: &[v1::SearchHit]) -> Value {
    let conversations = hits.iter().flat_map(|hit| &hit.conversation);
    json!({ "conversations": conversations.map(|c| &c.conversation_id).collect::<Vec<_>>() })
}

async fn rebuild_indexes(
    call: ApiCall,
    _: v1::RebuildIndexesRequest,
) -> Result<v1::RebuildIndexesResponse, DeskError> {
    call.courier.search.rebuild_indexes(call.site()).await?;
    tracing::info!(site = %call.site(), by = %call.caller.id, "rebuild of the indexes requested");
    Ok(v1::RebuildIndexesResponse {})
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
        v1::SearchedState::Snoozed => Some(SearchedState::Snoozed),
        v1::SearchedState::Resolved => Some(SearchedState::Resolved),
    };

    let reference: Option<ConversationReference> = parse_optional("reference", &request.reference)?;
    Ok(SearchFilter {
        text: check_filter_text("text", request.text)?,
        name: check_filter_text("name", request.name)?,
        address: check_filter_text("address", request.address)?,
        tag: check_filter_text("tag", request.tag)?,
        reference: reference.map(|reference| reference.to_string()).unwrap_or_default(),
        agent: parse_optional("agent_id", &request.agent_id)?,
        queue: parse_optional("queue", &request.queue)?,
        state,
        customer: None,
        started_from: request.started_from.as_ref().and_then(timestamp_from_proto),
        started_before: request.started_before.as_ref().and_then(timestamp_from_proto),
    })
}
