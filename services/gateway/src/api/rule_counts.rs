//! `POST /v1/widget/{key}/counts` and `/v1/canned-replies/uses`. They count only rules and variants
//! that exist, and never store who called.

use crate::admission::http_error::{HttpError, json_response};
use crate::admission::peer_address::PeerAddress;
use crate::admission::small_bodies::read_limited_body;
use crate::api::ApiState;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::auth::find_widget_site_checking_origin;
use crate::identity::http_callers::authenticate_request;
use crate::identity::page_origins::CallingPage;
use axum::Extension;
use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse, Response};
use frontdesk_core::identity::sign_in_settings::ApiKeyScope;
use frontdesk_core::ids::SiteId;
use frontdesk_core::limits::Resource;
use frontdesk_core::principal::UserRole;
use frontdesk_core::rules::counts::{CountedStep, RuleCountKey};
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, SiteConfig};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::sync::Arc;

const MAX_COUNT_BODY_BYTES: usize = 512;

#[derive(Deserialize)]
struct CannedReplyUse {
    rule: String,
}

pub(crate) async fn serve_invitation_count(
    State(shared): State<Arc<ApiState>>,
    Extension(peer): Extension<PeerAddress>,
    Path(site_key): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> impl IntoResponse {
    let counted = count_invitation(&shared, peer, &site_key, &headers, body).await;
    // A beacon does not use CORS. Without this header the browser logs each answer as blocked.
    ([("cross-origin-resource-policy", "cross-origin")], counted)
}

async fn count_invitation(
    shared: &ApiState,
    peer: PeerAddress,
    site_key: &str,
    headers: &HeaderMap,
    body: Body,
) -> Result<StatusCode, HttpError> {
    shared.limiter.spend(Resource::InvitationCounts, &peer.anonymous_requester(), 1)?;
    let page = CallingPage::from_headers(headers);
    let site = find_widget_site_checking_origin(shared, site_key, page.as_ref()).await?;
    let key: RuleCountKey = read_count_body(body).await?;
    if key.step == CountedStep::Used {
        return Err(
            ApiError::InvalidArgument("step must be shown, clicked or started".into()).into()
        );
    }
    count_existing_rule(shared, &site, key)
}

pub(crate) async fn serve_canned_reply_use(
    State(shared): State<Arc<ApiState>>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
    body: Body,
) -> Result<StatusCode, HttpError> {
    let site = authenticate_staff(&shared, peer, &headers, ApiKeyScope::Send).await?;
    let CannedReplyUse { rule } = read_count_body(body).await?;
    let site = with_deadline(CALL_DEADLINE, "desk", shared.deps.desk.find_site_config(&site))
        .await?
        .ok_or_else(|| ApiError::NotFound("site".into()))?;
    let key = RuleCountKey { rule, variant: String::new(), step: CountedStep::Used };
    count_existing_rule(&shared, &site, key)
}

pub(crate) async fn serve_canned_reply_uses(
    State(shared): State<Arc<ApiState>>,
    Extension(peer): Extension<PeerAddress>,
    headers: HeaderMap,
) -> Result<Response, HttpError> {
    let site = authenticate_staff(&shared, peer, &headers, ApiKeyScope::Read).await?;
    let call = shared.deps.statistics.read_rule_counts(&site, v1::GetRuleCountsRequest::default());
    let uses = with_deadline(CALL_DEADLINE, "desk", call).await?.canned_reply_uses;
    Ok(json_response(StatusCode::OK, &serde_json::json!({ "uses": uses })))
}

/// The site of the calling agent or supervisor.
async fn authenticate_staff(
    shared: &ApiState,
    peer: PeerAddress,
    headers: &HeaderMap,
    scope: ApiKeyScope,
) -> Result<SiteId, HttpError> {
    let principal = authenticate_request(shared, peer, headers, scope).await?;
    if principal.role == UserRole::Visitor {
        return Err(ApiError::Forbidden("only staff may do this".into()).into());
    }
    Ok(principal.site)
}

async fn read_count_body<T: DeserializeOwned>(body: Body) -> Result<T, HttpError> {
    serde_json::from_slice(&read_limited_body(body, MAX_COUNT_BODY_BYTES).await?)
        .map_err(|e| ApiError::InvalidArgument(format!("the body is not valid: {e}")).into())
}

fn count_existing_rule(
    shared: &ApiState,
    site: &SiteConfig,
    key: RuleCountKey,
) -> Result<StatusCode, HttpError> {
    if !key.exists_in(&site.rules) {
        return Err(ApiError::NotFound("rule or variant".into()).into());
    }
    shared.rule_counter.count_once(site.id.clone(), key);
    Ok(StatusCode::NO_CONTENT)
}
