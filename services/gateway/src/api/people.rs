//! The routes with which the staff manages their own accounts, counts waiting visitors and blocks
//! a visitor.

use crate::admission::http_error::{HttpError, json_response};
use crate::admission::peer_address::PeerAddress;
use crate::admission::small_bodies::{read_json_body, read_limited_body};
use crate::api::ApiState;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::http_callers::authenticate_request;
use crate::identity::page_origins::{CallingPage, page_refused_error};
use crate::identity::{passwords, visitor_blocks};
use axum::Extension;
use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use frontdesk_core::audit::AuditAuthor;
use frontdesk_core::identity::sign_in_settings::ApiKeyScope;
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::{Participant, Principal};
use frontdesk_core::site::images::ImageKey;
use frontdesk_proto::convert::{participant_to_proto, timestamp_to_proto};
use frontdesk_proto::v1;
use frontdesk_rpc::{AgentAccount, ApiError};
use std::sync::Arc;

/// The largest picture in Base64, and a name.
const MAX_PROFILE_BODY_BYTES: usize = 384 * 1024;

pub(crate) async fn serve_waiting_count(
    State(shared): State<Arc<ApiState>>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
) -> Result<Response, HttpError> {
    let principal = authenticate_request(&shared, peer, &headers, ApiKeyScope::Read).await?;
    let account = load_own_account(&shared, &principal).await?;
    let call = shared.deps.queueing.list_site_queues(&principal.site);
    let mut queues = with_deadline(CALL_DEADLINE, "queueing", call).await?;
    let own_queues = &account.profile.queues;
    queues.retain(|view| own_queues.is_empty() || own_queues.contains(&view.queue.queue));
    let longest_wait_since = queues.iter().filter_map(|view| view.longest_wait_since).min();
    let count = v1::WaitingCount {
        waiting: queues.iter().map(|view| view.waiting).sum(),
        longest_wait_since: longest_wait_since.map(timestamp_to_proto),
    };
    Ok(json_response(StatusCode::OK, &count))
}

pub(crate) async fn serve_profile_change(
    State(shared): State<Arc<ApiState>>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    let (principal, author) = authenticate_person(&shared, peer, &headers).await?;
    shared.limiter.spend(Resource::ProfileChanges, &peer.signed_in_requester(&principal), 1)?;
    let body = read_limited_body(body, MAX_PROFILE_BODY_BYTES).await?;
    let request: v1::ChangeOwnProfileRequest = serde_json::from_slice(&body)
        .map_err(|e| ApiError::InvalidArgument(format!("the body is not valid JSON: {e}")))?;
    // This call also writes the audit entry for the picture, so it comes first.
    let call = shared.deps.desk.change_own_name(&principal.site, &request.name, author);
    let account = with_deadline(CALL_DEADLINE, "desk", call).await?;
    if let Some(picture) = request.picture {
        let picture = Some(picture).filter(|content| !content.is_empty());
        let call = shared.deps.desk.set_agent_picture(&account.site, account.id, picture);
        with_deadline(CALL_DEADLINE, "desk", call).await?;
        shared.images.remove_image(ImageKey::AgentPicture(account.id));
    }
    let caller = Participant::from_agent_profile(account.id, &account.profile);
    Ok(json_response(StatusCode::OK, &participant_to_proto(&caller)))
}

pub(crate) async fn serve_password_change(
    State(shared): State<Arc<ApiState>>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    let (principal, author) = authenticate_person(&shared, peer, &headers).await?;
    let account = load_own_account(&shared, &principal).await?;
    let request = read_json_body(body).await?;
    let token =
        passwords::change_own_password(&shared, peer.0, (&account, author), request).await?;
    Ok(json_response(StatusCode::OK, &token))
}

pub(crate) async fn serve_password_link(
    State(shared): State<Arc<ApiState>>,
    Extension(PeerAddress(address)): Extension<PeerAddress>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    refuse_pages_of_other_origins(&headers)?;
    let request: v1::ReadPasswordLinkRequest = read_json_body(body).await?;
    let link = passwords::describe_password_link(&shared, address, &request.token).await?;
    Ok(json_response(StatusCode::OK, &link))
}

pub(crate) async fn serve_password_link_use(
    State(shared): State<Arc<ApiState>>,
    Extension(PeerAddress(address)): Extension<PeerAddress>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    refuse_pages_of_other_origins(&headers)?;
    let token = passwords::use_password_link(&shared, address, read_json_body(body).await?).await?;
    Ok(json_response(StatusCode::OK, &token))
}

pub(crate) async fn serve_password_reset_request(
    State(shared): State<Arc<ApiState>>,
    Extension(PeerAddress(address)): Extension<PeerAddress>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    refuse_pages_of_other_origins(&headers)?;
    let request: v1::RequestPasswordResetRequest = read_json_body(body).await?;
    passwords::request_password_reset(&shared, address, &request).await?;
    Ok(json_response(StatusCode::OK, &v1::Done {}))
}

pub(crate) async fn serve_visitor_block(
    State(shared): State<Arc<ApiState>>,
    Path(conversation_id): Path<String>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    let principal = authenticate_request(&shared, peer, &headers, ApiKeyScope::Send).await?;
    let request = v1::BlockVisitorRequest { conversation_id, ..read_json_body(body).await? };
    let block = visitor_blocks::block_visitor(&shared, (&principal, peer), &request).await?;
    Ok(json_response(StatusCode::OK, &block))
}

/// Otherwise such a page could use up the sign-in attempts of its visitors' networks.
pub(crate) fn refuse_pages_of_other_origins(headers: &HeaderMap) -> Result<(), ApiError> {
    match CallingPage::from_headers(headers) {
        Some(page) if !page.is_served_by_gateway() => Err(page_refused_error(&page.origin)),
        _ => Ok(()),
    }
}

/// Refuses visitors and bots.
async fn authenticate_person(
    shared: &ApiState,
    peer: PeerAddress,
    headers: &HeaderMap,
) -> Result<(Principal, AuditAuthor), HttpError> {
    let principal = authenticate_request(shared, peer, headers, ApiKeyScope::Read).await?;
    let author = AuditAuthor::from_principal(&principal, shared.now(), peer.0.to_string())
        .filter(|_| !principal.is_bot)
        .ok_or_else(|| ApiError::Forbidden("only a person of the staff may do this".into()))?;
    Ok((principal, author))
}

async fn load_own_account(
    shared: &ApiState,
    principal: &Principal,
) -> Result<Arc<AgentAccount>, ApiError> {
    let agent = principal.agent_id();
    let agent = agent.ok_or_else(|| ApiError::Forbidden("only an agent may do this".into()))?;
    let call = shared.deps.desk.find_agent_account(&principal.site, agent);
    let account = with_deadline(CALL_DEADLINE, "desk", call).await?;
    account.ok_or_else(|| ApiError::NotFound("account".into()))
}
