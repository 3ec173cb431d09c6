//! The calls of `AdminService` that search conversations and customers. They are open to all staff,
//! and to API keys with the scope `read`.

use super::{CallingSupervisor, GrpcAdminService, bearer_token_of_request, peer_of_request};
use crate::admission::limiter::LimitPermit;
use crate::api::ApiState;
use crate::api::expensive_queries::begin_expensive_query;
use crate::deps::with_deadline;
use crate::identity::auth;
use crate::live::requests::common::resolve_page_limit;
use frontdesk_core::identity::sign_in_settings::ApiKeyScope;
use frontdesk_core::principal::{Principal, UserRole};
use frontdesk_core::search::{IndexPosition, MAX_FILTER_BYTES, SearchFilter, SearchedState};
use frontdesk_core::tickets::ConversationReference;
use frontdesk_core::time::Timestamp;
use frontdesk_proto::client_errors::error_to_client_grpc_status;
use frontdesk_proto::convert::timestamp_from_proto;
use frontdesk_proto::protobuf_time::ProtoTimestamp;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, SEARCH_DEADLINE, SearchPageRequest};
use std::str::FromStr;
use tonic::{Request, Status};

const DEFAULT_PAGE_LIMIT: u32 = 25;
const MAX_PAGE_LIMIT: u32 = 100;

/// Like `supervisor_calls!`, for the functions of this module that have the name of their method.
macro_rules! search_calls {
    ($($method:ident($Request:ident) -> $Response:ident;)*) => {$(
        fn $method<'service, 'future>(
            &'service self,
            request: Request<v1::$Request>,
        ) -> futures::future::BoxFuture<'future, Result<Response<v1::$Response>, Status>>
        where
            'service: 'future,
            Self: 'future,
        {
            Box::pin(async move {
                let (reader, _permit) = self.authenticate_and_begin_search(&request).await?;
                to_grpc_response(search::$method(&self.shared, &reader, request.into_inner()).await)
            })
        }
    )*};
}

pub(super) use search_calls;

impl GrpcAdminService {
    pub(super) async fn authenticate_and_begin_search<T>(
        &self,
        request: &Request<T>,
    ) -> Result<(Principal, LimitPermit), Status> {
        let (token, peer) = (bearer_token_of_request(request)?, peer_of_request(request));
        let caller = auth::authenticate_token(&self.shared, peer, token, ApiKeyScope::Read).await;
        let (principal, _) = caller.map_err(|e| error_to_client_grpc_status(&e))?;
        if principal.role == UserRole::Visitor {
            return Err(Status::permission_denied("only the staff may do this"));
        }
        let permit = begin_expensive_query(&self.shared, &principal, peer);
        Ok((principal, permit.map_err(|e| error_to_client_grpc_status(&e))?))
    }
}

pub(super) async fn search_conversations(
    shared: &ApiState,
    reader: &Principal,
    request: v1::SearchConversationsRequest,
) -> Result<v1::SearchConversationsResponse, ApiError> {
    let page = parse_page(request.limit, &request.page_token)?;
    let call =
        shared.deps.courier.search.search_conversations(reader, parse_filter(request)?, page);
    with_deadline(SEARCH_DEADLINE, "courier", call).await
}

pub(super) async fn list_customers(
    shared: &ApiState,
    reader: &Principal,
    request: v1::ListCustomersRequest,
) -> Result<v1::ListCustomersResponse, ApiError> {
    let page = parse_page(request.limit, &request.page_token)?;
    let name = check_text("name", request.name)?;
    let call = shared.deps.courier.search.list_customers(reader, name, page);
    with_deadline(SEARCH_DEADLINE, "courier", call).await
}

pub(super) async fn get_customer(
    shared: &ApiState,
    reader: &Principal,
    request: v1::GetCustomerRequest,
) -> Result<v1::GetCustomerResponse, ApiError> {
    let page = parse_page(request.limit, &request.page_token)?;
    let visitor = request.visitor_id.parse()?;
    let conversation = parse_optional("conversation_id", &request.conversation_id)?;
    let call = shared.deps.courier.search.read_customer(reader, visitor, conversation, page);
    with_deadline(SEARCH_DEADLINE, "courier", call).await
}

pub(super) async fn rebuild_search_index(
    shared: &ApiState,
    caller: &CallingSupervisor,
    _: v1::RebuildSearchIndexRequest,
) -> Result<v1::RebuildSearchIndexResponse, ApiError> {
    let caller = &caller.principal;
    let call = shared.deps.courier.search.rebuild_search_index(&caller.site);
    with_deadline(SEARCH_DEADLINE, "courier", call).await?;
    tracing::info!(site = %caller.site, by = %caller.id, "rebuild of the search index requested");
    Ok(v1::RebuildSearchIndexResponse {})
}

fn parse_page(limit: u32, page_token: &str) -> Result<SearchPageRequest, ApiError> {
    Ok(SearchPageRequest {
        limit: resolve_page_limit(limit, DEFAULT_PAGE_LIMIT, MAX_PAGE_LIMIT)?,
        after: parse_optional("page_token", page_token)?.map(IndexPosition),
    })
}

fn parse_filter(request: v1::SearchConversationsRequest) -> Result<SearchFilter, ApiError> {
    let state = match v1::SearchedState::try_from(request.state).map_err(|_| invalid("state"))? {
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
        started_from: parse_time("started_from", request.started_from)?,
        started_before: parse_time("started_before", request.started_before)?,
    })
}

fn check_text(field: &str, text: String) -> Result<String, ApiError> {
    if text.len() > MAX_FILTER_BYTES {
        let reason = format!("{field} has at most {MAX_FILTER_BYTES} bytes");
        return Err(ApiError::InvalidArgument(reason));
    }
    Ok(text)
}

fn parse_optional<T: FromStr>(field: &str, text: &str) -> Result<Option<T>, ApiError> {
    (!text.is_empty()).then(|| text.parse().map_err(|_| invalid(field))).transpose()
}

fn parse_time(field: &str, time: Option<ProtoTimestamp>) -> Result<Option<Timestamp>, ApiError> {
    time.map(|time| timestamp_from_proto(&time).ok_or_else(|| invalid(field))).transpose()
}

fn invalid(field: &str) -> ApiError {
    ApiError::InvalidArgument(format!("{field} is not valid"))
}
