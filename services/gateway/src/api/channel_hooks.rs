//! The routes of messengers. The courier checks a platform's signature, so the gateway only limits
//! the request and passes it on unchanged.

use super::state::ApiState;
use crate::admission::http_error::{HttpError, json_response};
use crate::admission::peer_address::PeerAddress;
use crate::admission::route_list::RouteList;
use crate::admission::small_bodies::read_limited_body;
use crate::identity::http_callers::authenticate_request;
use crate::identity::postpone_if_suspended;
use crate::pages::files::attachments::serve_linked_file;
use axum::Extension;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderMap, Method, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use frontdesk_core::ids::{SiteId, VisitorId};
use frontdesk_core::limits::Resource;
use frontdesk_core::visitor_ids::derive_visitor_id;
use frontdesk_desk_core::customers::records::CustomerFacts;
use frontdesk_desk_rpc::channels::HookRequest;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

const HOOK_PATH: &str = "/v1/hooks/{site}/{channel}";
const MAX_HOOK_BYTES: usize = 1024 * 1024;
/// A stranger can make a platform send from its own addresses. That must not keep usual messages out.
const MAX_UNCOUNTED_HOOK_BYTES: usize = 16 * 1024;

pub(super) fn routes() -> RouteList<Arc<ApiState>> {
    RouteList::traced()
        .add_post_route("/v1/customerLinks/{code}", use_customer_link)
        .allow_other_origins()
        .add_get_route(HOOK_PATH, serve_hook)
        .add_post_route(HOOK_PATH, serve_hook)
}

async fn serve_hook(
    State(shared): State<Arc<ApiState>>,
    Extension(peer): Extension<PeerAddress>,
    Path((site, channel)): Path<(String, String)>,
    request: Request,
) -> Result<Response, HttpError> {
    let site: SiteId = site.parse()?;
    let (head, body) = request.into_parts();
    let found = shared.find_open_site(&site).await.map_err(postpone_if_suspended)?;
    found.ok_or_else(|| ApiError::NotFound("channel".into()))?;
    let request = HookRequest {
        body: read_limited_body(body, MAX_HOOK_BYTES).await?.into(),
        is_get: head.method != Method::POST,
        query: head.uri.query().unwrap_or_default().into(),
        headers: (head.headers.iter())
            .filter_map(|(name, value)| Some((name.to_string(), value.to_str().ok()?.into())))
            .collect(),
    };

    // Each channel counts as a person, so that a slow one leaves room for the others.
    let as_person = derive_visitor_id(&format!("{site}/{channel}"));
    let requester = peer.anonymous_requester().with_site(site.clone());
    let of_channel = requester.clone().with_person(as_person.as_uuid());
    let _place = shared.limiter.hold(Resource::ChannelRequests, &of_channel, 1)?;
    let counted_bytes = size_of_large_request(&request);
    if let Some(bytes) = counted_bytes {
        shared.limiter.spend(Resource::UnsignedHookBytes, &requester, bytes)?;
    }

    let answer = shared.deps.courier.channels.answer_hook(&site, &channel, request).await?;
    if answer.has_signed_items {
        shared.limiter.refund_signed_request(&requester);
        if let Some(bytes) = counted_bytes {
            shared.limiter.correct_spending(Resource::UnsignedHookBytes, &requester, bytes, 0);
        }
    }

    match answer.file {
        Some(file) => serve_linked_file(&shared.pages, requester, &site, file).await,
        None if answer.body.is_empty() => Ok(StatusCode::OK.into_response()),
        None => Ok(([(header::CONTENT_TYPE, answer.media_type)], answer.body).into_response()),
    }
}

fn size_of_large_request(request: &HookRequest) -> Option<u64> {
    let headers = request.headers.iter().map(|(name, value)| name.len() + value.len());
    let bytes = request.body.len() + request.query.len() + headers.sum::<usize>();
    (bytes > MAX_UNCOUNTED_HOOK_BYTES).then_some(bytes as u64)
}

async fn use_customer_link(
    State(shared): State<Arc<ApiState>>,
    Extension(peer): Extension<PeerAddress>,
    Path(code): Path<String>,
    headers: HeaderMap,
) -> Result<Response, HttpError> {
    let token = authenticate_request(&shared, peer, &headers).await?;
    let Some(customer) = token.basis.customer() else {
        return Err(ApiError::Forbidden("only a signed-in customer may do this".into()).into());
    };

    let site = &token.principal.site;
    let visitor = VisitorId::from_uuid(token.principal.id);
    // The customer may never have chatted, and then has no record yet.
    let facts = CustomerFacts {
        name: customer.name.to_string(),
        external_id: customer.id.to_string(),
        addresses: Vec::from_iter(customer.address()),
        ..CustomerFacts::nothing_about(visitor, shared.deps.clock.now())
    };
    shared.deps.visitor_data.learn_customer_facts(site, facts).await?;
    shared.deps.courier.channels.use_customer_code(site, &code, visitor).await?;
    Ok(json_response(StatusCode::OK, &serde_json::json!({})))
}
