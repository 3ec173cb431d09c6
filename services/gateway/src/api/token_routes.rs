//! `POST /v1/visitor/token`, `POST /v1/visitor/challenge` and `POST /v1/agent/sign-in`.

use crate::admission::http_error::{HttpError, json_response};
use crate::admission::peer_address::PeerAddress;
use crate::admission::small_bodies::read_json_body;
use crate::api::ApiState;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::api_keys::site_of_api_key;
use crate::identity::auth;
use crate::identity::page_origins::{CallingPage, check_page_origin, page_refused_error};
use crate::identity::proof_of_work::issue_challenge;
use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::sync::Arc;

pub(crate) async fn serve_visitor_token(
    State(shared): State<Arc<ApiState>>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    let request: v1::IssueVisitorTokenRequest = read_json_body(body).await?;
    let page = CallingPage::from_headers(&headers);
    let site =
        auth::find_widget_site_checking_origin(&shared, &request.site_key, page.as_ref()).await?;
    let token = auth::issue_visitor_token(&shared, peer, &site, &request).await?;
    Ok(json_response(StatusCode::OK, &token))
}

pub(crate) async fn serve_visitor_challenge(
    State(shared): State<Arc<ApiState>>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    let request: v1::IssueVisitorChallengeRequest = read_json_body(body).await?;
    let page = CallingPage::from_headers(&headers);
    let site =
        auth::find_widget_site_checking_origin(&shared, &request.site_key, page.as_ref()).await?;
    let challenge = issue_challenge(&shared.token_issuer, &site, shared.now())?;
    Ok(json_response(StatusCode::OK, &challenge))
}

pub(crate) async fn serve_account_sign_in(
    State(shared): State<Arc<ApiState>>,
    Extension(PeerAddress(address)): Extension<PeerAddress>,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, HttpError> {
    let request: v1::SignInRequest = read_json_body(body).await?;
    let site = match request.api_key.as_str() {
        "" => request.site.as_str(),
        key => site_of_api_key(key),
    };
    check_sign_in_origin(&shared, &headers, site).await?;
    let token = auth::sign_in_to_account(&shared, address, &request).await?;
    Ok(json_response(StatusCode::OK, &token))
}

/// Refuses pages of other sites before any password is checked. Otherwise such a page could use its
/// visitors' browsers to guess passwords, or to use up their network's sign-in attempts. An unknown
/// site allows no page.
async fn check_sign_in_origin(
    shared: &ApiState,
    headers: &HeaderMap,
    site: &str,
) -> Result<(), ApiError> {
    let Some(page) = CallingPage::from_headers(headers).filter(|page| !page.is_served_by_gateway())
    else {
        return Ok(());
    };
    let site = match site.parse() {
        Ok(id) => {
            with_deadline(CALL_DEADLINE, "desk", shared.deps.desk.find_site_config(&id)).await?
        }
        Err(_) => None,
    };
    match site {
        Some(site) => check_page_origin(shared, &site, Some(&page)),
        None => Err(page_refused_error(&page.origin)),
    }
}
