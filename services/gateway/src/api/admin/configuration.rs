//! The calls of `AdminService` about a site's configuration, its history and its setup. The caller
//! has already been authenticated.

use crate::admission::peer_address::PeerAddress;
use crate::api::ApiState;
use crate::deps::{CALL_DEADLINE, with_deadline};
use crate::identity::audit;
use crate::identity::page_origins::is_origin_allowed;
use crate::live::requests::common::resolve_page_limit;
use frontdesk_core::identity::page_origins::PageOrigin;
use frontdesk_core::ids::SiteId;
use frontdesk_core::principal::Principal;
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_proto::convert::timestamp_to_proto;
use frontdesk_proto::v1;
use frontdesk_rpc::convert::site_config_result_to_proto;
use frontdesk_rpc::{ApiError, ApplyOptions, ConversationFilter};
use std::time::Duration;

/// Long, because each new account's password is hashed, which takes about 50 ms.
const APPLY_DEADLINE: Duration = Duration::from_secs(300);
const DEFAULT_HISTORY_PAGE: u32 = 20;
const MAX_HISTORY_PAGE: u32 = 50;
/// An origin that has not loaded the widget for this long is no longer listed.
const SEEN_ORIGIN_LIFETIME: Millis = Millis::from_mins(7 * 24 * 60);

pub(super) async fn apply_configuration(
    shared: &ApiState,
    principal: &Principal,
    peer: PeerAddress,
    request: v1::ApplyConfigurationRequest,
) -> Result<v1::ApplyConfigurationResponse, ApiError> {
    let v1::ApplyConfigurationRequest { document, dry_run, prune, expected_version } = request;
    let author = audit::audit_author(shared, principal, peer).filter(|_| !dry_run);
    let options =
        ApplyOptions { prune, expected_version: Some(expected_version).filter(|n| *n > 0) };
    let call = shared.deps.desk.apply_site_config(&principal.site, &document, options, author);
    let applied = with_deadline(APPLY_DEADLINE, "desk", call).await?;
    if !dry_run && applied.problems.is_empty() {
        let changes = applied.change_lines.len();
        tracing::info!(
            site = %principal.site,
            by = %principal.id,
            changes,
            "site configuration applied"
        );
    }
    Ok(site_config_result_to_proto(applied))
}

pub(super) async fn list_history(
    shared: &ApiState,
    site: &SiteId,
    request: v1::ListConfigurationVersionsRequest,
) -> Result<v1::ListConfigurationVersionsResponse, ApiError> {
    let limit = resolve_page_limit(request.limit, DEFAULT_HISTORY_PAGE, MAX_HISTORY_PAGE)?;
    let before = if request.before_version == 0 { u32::MAX } else { request.before_version };
    let call = shared.deps.desk.list_site_document_versions(site, before, limit);
    let versions = with_deadline(CALL_DEADLINE, "desk", call).await?;
    Ok(v1::ListConfigurationVersionsResponse { versions })
}

pub(super) async fn upload_image(
    shared: &ApiState,
    site: &SiteId,
    content: Vec<u8>,
) -> Result<v1::UploadImageResponse, ApiError> {
    let call = shared.deps.desk.add_site_image(site, content);
    let id = with_deadline(CALL_DEADLINE, "desk", call).await?;
    Ok(v1::UploadImageResponse { image_id: id.to_string() })
}

pub(super) async fn load_setup_status(
    shared: &ApiState,
    id: &SiteId,
) -> Result<v1::SetupStatus, ApiError> {
    let (desk, sessions) = (&shared.deps.desk, &shared.deps.sessions);
    let site = with_deadline(CALL_DEADLINE, "desk", desk.find_site_config(id)).await?;
    let site = site.ok_or_else(|| ApiError::NotFound("site".into()))?;
    let mut origins = with_deadline(CALL_DEADLINE, "desk", desk.list_seen_origins(id)).await?;
    origins.retain(|(_, seen_at)| shared.now().since(*seen_at) < SEEN_ORIGIN_LIFETIME);
    let to_seen_origin = |(origin, seen_at): (String, Timestamp)| v1::SeenOrigin {
        allowed: is_origin_allowed(shared, &site, &PageOrigin::from_header(&origin)),
        last_seen_at: Some(timestamp_to_proto(seen_at)),
        origin,
    };
    let seen_origins = origins.into_iter().map(to_seen_origin).collect();
    let call =
        sessions.list_conversation_summaries(Some(id.clone()), ConversationFilter::AllOfSite, 1);
    let conversations = with_deadline(CALL_DEADLINE, "sessions", call).await?;
    Ok(v1::SetupStatus {
        site: id.to_string(),
        widget_key: site.widget_key.clone(),
        seen_origins,
        has_conversations: !conversations.is_empty(),
    })
}
