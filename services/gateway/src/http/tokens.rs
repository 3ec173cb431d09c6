//! `POST /v1/visitor/token`, `POST /v1/visitor/challenge` and `POST /v1/agent/sign-in`.

use super::error::{HttpError, json_response};
use crate::api_keys::site_of_api_key;
use crate::auth;
use crate::gateway_state::{CALL_DEADLINE, GatewayState, with_deadline};
use crate::page_origins::{CallingPage, check_page_origin, page_refused_error};
use crate::peer_address::PeerAddress;
use crate::proof_of_work::issue_challenge;
use axum::Extension;
use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use bytes::Bytes;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use http_body_util::{BodyExt as _, LengthLimitError, Limited};
use serde::de::DeserializeOwned;
use std::sync::Arc;

/// Maximum size of a request body in bytes: enough for two tokens.
const MAX_BODY_BYTES: usize = 32 * 1024;

pub(super) async fn serve_visitor_token(
    State(shared): State<Arc<GatewayState>>,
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

pub(super) async fn serve_visitor_challenge(
    State(shared): State<Arc<GatewayState>>,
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

pub(super) async fn serve_account_sign_in(
    State(shared): State<Arc<GatewayState>>,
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
    shared: &GatewayState,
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

pub(super) async fn read_limited_body(body: Body, max_bytes: usize) -> Result<Bytes, HttpError> {
    let collected = Limited::new(body, max_bytes).collect().await.map_err(|error| {
        let (status, problem) = if error.is::<LengthLimitError>() {
            (StatusCode::PAYLOAD_TOO_LARGE, "the body is too large")
        } else {
            (StatusCode::REQUEST_TIMEOUT, "the body is incomplete")
        };
        HttpError::with_status(status, ApiError::InvalidArgument(problem.into()))
    })?;
    Ok(collected.to_bytes())
}

pub(super) async fn read_json_body<T: DeserializeOwned>(body: Body) -> Result<T, HttpError> {
    serde_json::from_slice(&read_limited_body(body, MAX_BODY_BYTES).await?)
        .map_err(|e| ApiError::InvalidArgument(format!("the body is not valid JSON: {e}")).into())
}
