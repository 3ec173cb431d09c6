//! Issues tokens to people who sign in through the operator's links.

use super::table::GatewayHandlers;
use crate::api::calls::{Call, PublicCall};
use crate::identity::session_basis::SessionBasis;
use crate::identity::sign_in::{SignInProof, issue_staff_token};
use frontdesk_core::format::DataFormat;
use frontdesk_core::limits::Resource;
use frontdesk_desk_rpc::api_keys::hash_secret;
use frontdesk_desk_rpc::sign_in::SignInTimeAndAddress;
use frontdesk_proto::v1;
use frontdesk_rpc::{ApiError, is_format_active};

pub(super) fn add_handlers(handlers: &mut GatewayHandlers) {
    handlers.public.add(use_sign_in_link);
    handlers.signed_in.add(list_own_sites);
    handlers.signed_in.add(switch_to_own_site);
}

async fn use_sign_in_link(
    call: PublicCall,
    request: v1::UseSignInLinkRequest,
) -> Result<v1::Token, ApiError> {
    call.limiter.spend(Resource::SignInAttempts, &call.peer.anonymous_requester(), 1)?;
    if !is_format_active(DataFormat::SECOND) {
        return Err(ApiError::NotFound("link".into()));
    }

    let now = call.now();
    let origin = SignInTimeAndAddress { at: now, client_address: call.peer.ip.to_string() };
    let token_hash = hash_secret(request.token.trim());
    let account = call.deps.desk.use_sign_in_link(token_hash, rand::random(), origin).await?;
    issue_staff_token(&call, &call.device, &account, SignInProof::Platform(now)).await
}

fn may_switch(call: &Call) -> bool {
    matches!(call.token.basis, SessionBasis::PlatformSignIn(_))
}

async fn list_own_sites(
    call: Call,
    _: v1::ListOwnSitesRequest,
) -> Result<v1::ListOwnSitesResponse, ApiError> {
    if !may_switch(&call) {
        return Ok(v1::ListOwnSitesResponse::default());
    }
    let sites = call.deps.desk.list_linked_sites(call.site(), call.author.id).await?;
    Ok(v1::ListOwnSitesResponse { sites })
}

async fn switch_to_own_site(
    call: Call,
    request: v1::SwitchToOwnSiteRequest,
) -> Result<v1::Token, ApiError> {
    let target = request.site.parse()?;
    if !may_switch(&call) {
        return Err(ApiError::NotFound("site".into()));
    }

    let origin = SignInTimeAndAddress { at: call.now(), client_address: call.peer.ip.to_string() };
    let desk = &call.deps.desk;
    let account = desk.switch_to_linked_site(call.site(), call.author.id, &target, origin).await?;
    let proof = SignInProof::Platform(call.token.signed_in_at);
    issue_staff_token(&call, &call.device, &account, proof).await
}
